/**
 * The gossip protocol with which the nodes find each other, exchange reports about themselves, and
 * distribute the placement table (the record of which nodes hold the replicas of each Raft group).
 * The protocol runs over the library's own transport, and does not depend on Pekko Cluster.
 *
 * <p>The package also contains the conclusions that a node draws from the reports, such as which
 * data directories (the storage of one node each) are reachable, and whether the node may use its
 * own data directory. For example, a node must not use a copy of a directory that another node is
 * using.
 */
package io.pekkoraft.internal.cluster.placement.gossip;
