/**
 * Contains the placement group and the placement driver. The placement group is the Raft group that
 * replicates the placement table. For each Raft group whose nodes the library chooses, this table
 * assigns the replicas to the nodes' data directories. The driver runs on the node that leads the
 * placement group. It moves replicas with membership changes (§6), and leaders with leadership
 * transfers (thesis §3.10).
 */
package io.pekkoraft.internal.cluster.placement.driver;
