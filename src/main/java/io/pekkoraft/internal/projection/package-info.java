/**
 * Projections and views, which read the events of the store and keep their offsets and rows in it.
 * Each package uses only those before it in this list: {@code state} (the stored values and the
 * requests), {@code rules} (what a writer does with each request), {@code protocol} (the requests
 * between nodes), {@code view} (reading and changing rows and offsets), and then {@code runtime}
 * (running an instance) and {@code admin} (status and inspection).
 *
 * <p>The store does not depend on this layer. A node passes it two interfaces: {@link
 * io.pekkoraft.internal.store.schema.ProjectionDecider} for the writers, and {@link
 * io.pekkoraft.internal.store.client.ProjectionProtocol} for the clients. The store itself owns the
 * reserved ids ({@code ProjectionIds}), the holding back of deleted events ({@code Holds}, {@code
 * Sweeper}), and the reads of its own indexes ({@code FeedRequests}).
 *
 * <p>Higher layers have the parts that belong to their own task: the HTTP route ({@code
 * ProjectionsRoute}), the gauges ({@code ClusterGauges}), the lines of an export ({@code Lines}),
 * and the step in which an erasure waits for projections ({@code ProjectionWait}).
 */
package io.pekkoraft.internal.projection;
