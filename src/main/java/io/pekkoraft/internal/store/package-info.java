/**
 * The requests and values of the replicated event store: events, snapshots and durable states, by
 * persistence id. Payloads are already serialized, so no application code runs in writers or
 * replicas. The plugins for Pekko Persistence share these requests, and thus one data format.
 */
package io.pekkoraft.internal.store;
