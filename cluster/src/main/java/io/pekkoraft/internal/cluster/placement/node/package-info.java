/**
 * Carries out on one node what the placement table prescribes. That table assigns the replicas of
 * Raft groups to data directories (the storage of one node each). The classes here save the table,
 * open the node's data directory, and start, stop and delete the node's replicas. {@code
 * PlacementActor} coordinates this work.
 */
package io.pekkoraft.internal.cluster.placement.node;
