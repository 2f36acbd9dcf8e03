/**
 * The implementation of the library, which may change in any release. Each package is a layer that
 * uses only the layers before it in this list:
 *
 * <ol>
 *   <li>{@code core} is the Raft library. To learn how Raft is implemented, start at {@code
 *       core.raft}.
 *   <li>{@code cluster} places Raft groups on the nodes of a Pekko Cluster.
 *   <li>{@code store} is the replicated event store, with its plugins for Pekko Persistence.
 *   <li>{@code projection} implements projections and views (read models in the event store).
 *   <li>{@code recovery} implements backups, the archive (the continuous backup) and the standby
 *       cluster (a copy that is kept up to date from the archive).
 *   <li>{@code ops} implements the status, metrics, the erasure of deleted data from the disks, and
 *       repairs of stored data.
 *   <li>{@code node} assembles a node from all of these layers, and serves its admin routes.
 * </ol>
 */
package io.pekkoraft.internal;
