/**
 * The requests and values of the replicated event store, which stores events, snapshots and durable
 * states by persistence id. Payloads are already serialized, so no application code runs in the
 * replicas or in the writer (the actor on a Raft group's leader node that validates requests and
 * proposes their changes). The store's Pekko Persistence plugins all use these requests, and
 * therefore share one data format.
 *
 * <p>Projections also keep their state in the store, but they are a layer above it. That layer
 * declares its own requests to read or change this state, as subtypes of {@code
 * EventRequest.ProjectionRequest}. The store handles them through the interfaces {@code
 * ProjectionDecider} and {@code ProjectionProtocol}.
 */
package io.pekkoraft.internal.store;
