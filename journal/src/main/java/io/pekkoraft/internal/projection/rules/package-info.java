/**
 * Defines how the writer of an event group handles each projection request. An event group is a
 * Raft group of the event store, and its writer is the actor on the leader's node that validates
 * requests and proposes the resulting changes.
 *
 * <p>{@code ProjectionRules} is the entry point, and passes each request to the rules class that is
 * responsible for it. {@code StoredBuild} gives the rules access to a projection's stored state.
 * {@code CommitRules} handles a projection's <em>commit</em>, the request that stores the
 * projection's new offsets together with the changed rows of its read model. {@code ProjectionKeys}
 * and {@code ProjectionRecords} define the storage format.
 *
 * <p>The rules are deterministic. From a request and a read-only handle to the data, they compute a
 * result and a set of changes.
 */
package io.pekkoraft.internal.projection.rules;
