package io.pekkoraft.internal.store.client;

import java.time.Instant;
import java.util.Optional;

/** A serialized durable state, as operator tools read it from the event store. */
public interface StoredState extends StoredPayload {
  /**
   * Returns the revision of the state, which is the number of its latest change. Revisions start at
   * 1.
   */
  long revision();

  /** Returns the time of the state's latest change, with millisecond precision. */
  Instant timestamp();

  /**
   * Returns the tag under which the {@code changes} query finds the state, or empty if the state
   * has no tag.
   */
  Optional<String> tag();
}
