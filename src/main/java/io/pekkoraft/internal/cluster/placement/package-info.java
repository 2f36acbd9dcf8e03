/**
 * Decides on which nodes the replicas of the library-managed Raft groups run, and runs them there.
 * These groups are the event groups, each of which stores a share of the event store's entities,
 * and the machine groups, which run state machines of the application.
 *
 * <p>{@code LocalPlacement} runs all replicas in one actor system. {@code ClusterPlacement}
 * distributes them over the nodes of a Pekko Cluster, as TiKV's placement driver does. See
 * docs/internals/placement.md.
 */
package io.pekkoraft.internal.cluster.placement;
