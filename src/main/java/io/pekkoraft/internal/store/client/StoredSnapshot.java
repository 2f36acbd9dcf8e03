package io.pekkoraft.internal.store.client;

import java.time.Instant;

/** A snapshot of a persistent actor, as the event store holds it. */
public interface StoredSnapshot extends StoredPayload {
  /** The number of the last event that the snapshot includes. */
  long sequenceNr();

  /** The time at which it was saved, in whole milliseconds. */
  Instant timestamp();
}
