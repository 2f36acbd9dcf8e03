/**
 * The requests and values of the replicated event store, which stores events, snapshots and durable
 * states by persistence id. Payloads are already serialized, so no application code runs in the
 * replicas or in the writer (the actor on a group's leader node that validates requests and
 * proposes their changes). All Pekko Persistence plugins of this library use these requests, and
 * therefore share one data format.
 *
 * <p>Projections also keep their state in the store, but they are a layer above it. For them, the
 * store defines only the interface {@code EventRequest.ProjectionRequest} and a few subinterfaces.
 * The individual kinds of projection requests are handled by {@code ProjectionDecider} and {@code
 * ProjectionProtocol}.
 */
package io.pekkoraft.internal.store;
