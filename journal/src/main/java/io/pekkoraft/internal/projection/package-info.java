/**
 * Implements projections that keep their offsets in the event store, and views, which are read
 * models whose rows a projection also keeps in the event store. The event store is the library's
 * replicated storage for Pekko Persistence, and consists of one or more Raft groups.
 *
 * <p>Each subpackage uses only the subpackages that precede it in this list: {@code state} (the
 * stored state of a projection, and the requests that read and change it), {@code rules} (how a
 * group's writer, the actor that validates requests on the leader, handles each request), {@code
 * protocol} (how the requests are sent between nodes), {@code view} (reading and changing rows and
 * offsets), and finally {@code runtime} (running a projection instance) and {@code admin} (status
 * and inspection).
 *
 * <p>The event store does not depend on this layer. Instead, a node passes two interfaces to the
 * store: {@link io.pekkoraft.internal.store.schema.ProjectionDecider} for the writers, and {@link
 * io.pekkoraft.internal.store.client.ProjectionProtocol} for the clients. The store itself is
 * responsible for the persistence ids that are reserved for projections ({@code ProjectionIds}),
 * for retaining deleted events for projections ({@code DeletionHolds}, {@code Sweeper}), and for
 * telling a projection which events it still has to read ({@code FeedRequests}).
 *
 * <p>Some code that concerns projections is in higher layers, with the feature that it belongs to:
 * the HTTP route ({@code ProjectionsRoute}), the gauges ({@code ClusterGauges}), the lines of an
 * export file ({@code ExportLines}), and {@code ProjectionWait}. That class is the step in which a
 * requested erasure (the removal of already deleted data from the files on disk) waits for
 * projections.
 */
package io.pekkoraft.internal.projection;
