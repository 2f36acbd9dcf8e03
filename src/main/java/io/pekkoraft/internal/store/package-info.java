/**
 * The requests and values of the replicated event store: events, snapshots and durable states, by
 * persistence id. Payloads are already serialized, so no application code runs in writers or
 * replicas. The plugins for Pekko Persistence share these requests, and thus one data format.
 *
 * <p>Projections also keep their state in the store, but they are a layer above it. The store only
 * knows the family {@code EventRequest.ProjectionRequest}, and leaves its kinds to {@code
 * ProjectionDecider} and {@code ProjectionProtocol}.
 */
package io.pekkoraft.internal.store;
