/**
 * Decides on which nodes the replicas of the library-managed Raft groups run, and runs them there.
 * There are three kinds of such groups. An event group stores a share of the Pekko Persistence
 * entities, a machine group runs a state machine of the application, and the placement group stores
 * the assignment of replicas to nodes.
 *
 * <p>{@code LocalPlacement} runs all replicas in one actor system. {@code ClusterPlacement}
 * distributes them over the nodes of a Pekko Cluster, as TiKV's placement driver does. See
 * docs/internals/architecture.md.
 */
package io.pekkoraft.internal.cluster.placement;
