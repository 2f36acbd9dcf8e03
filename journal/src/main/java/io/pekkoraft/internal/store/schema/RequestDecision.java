package io.pekkoraft.internal.store.schema;

/**
 * The second phase of a request to the event store. Normally, {@link RequestRules} creates the
 * decision after reading all stored data that the request needs. The group's writer (the actor that
 * proposes the writes of the Raft group that stores the data) then applies the decision. This
 * produces the request's result, and any offsets and mutations, without reading from disk.
 *
 * @param <R> the type of the request's result
 */
@FunctionalInterface
public interface RequestDecision<R> {
  /**
   * Adds the request's mutations to {@code change}, and returns the request's result.
   *
   * @throws RuntimeException to reject the request, in which case the caller discards {@code
   *     change}
   */
  R applyTo(MutationBuilder change);
}
