/**
 * The implementation, which may change in any release. Each package is a layer that uses only the
 * layers before it in this list:
 *
 * <ol>
 *   <li>{@code core} is the Raft library. To read how Raft is implemented, start at {@code
 *       core.raft}.
 *   <li>{@code cluster} places Raft groups on the nodes of a Pekko Cluster.
 *   <li>{@code store} is the replicated event store, with its plugins for Pekko Persistence.
 *   <li>{@code projection} has the projections and views.
 *   <li>{@code recovery} has backups, the archive and the standby cluster.
 *   <li>{@code ops} has the status, metrics, erasure and repairs.
 *   <li>{@code node} assembles a node from all of these, and serves its admin routes.
 * </ol>
 */
package io.pekkoraft.internal;
