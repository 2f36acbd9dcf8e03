package io.pekkoraft.internal.store.client;

import java.time.Instant;
import java.util.Optional;

/** A durable state as the event store holds it. */
public interface StoredState extends StoredPayload {
  /** The number of its last change, from 1. */
  long revision();

  /** The time of that change, in whole milliseconds. */
  Instant timestamp();

  /** The tag by which {@code changes} finds the state, if it has one. */
  Optional<String> tag();
}
