/**
 * Applies the placement table, which assigns the replicas of all groups to data directories (the
 * storage of one node each), to a single node. The classes here save the table, open the node's
 * data directory, and start, stop and delete the node's replicas. {@code PlacementActor}
 * coordinates this work.
 */
package io.pekkoraft.internal.cluster.placement.node;
