package io.pekkoraft.internal.store.schema;

/** What a request does, once everything that it needs has been read. */
@FunctionalInterface
public interface RequestDecision<R> {
  /**
   * Adds the request's mutations to {@code change}, and returns its result.
   *
   * @throws RuntimeException to refuse the request; the change is then discarded
   */
  R applyTo(MutationBuilder change);
}
