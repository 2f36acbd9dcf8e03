/**
 * Distributes the replicas of entity groups over the stores (data directories) of the nodes, like
 * TiKV's placement driver. The placement table is the state of a Raft group of its own. The
 * placement driver runs on the node that leads this group, and moves replicas and leaders. Every
 * node runs the peers that the table assigns to its store. Pekko Cluster Sharding starts the peers.
 *
 * <p>The rules ({@code PlacementTable}, {@code PlacementRules}, {@code MovePlanner}, {@code
 * LeaderPlanner}) are pure functions.
 *
 * <p>May depend on Pekko Cluster Sharding, {@code internal.files}, {@code internal.runtime}, {@code
 * internal.transport}, {@code internal.util}, {@code io.pekkoraft.health}, {@code
 * io.pekkoraft.javadsl} and {@code io.pekkoraft.sharding}.
 */
package io.pekkoraft.internal.sharding.placement;
