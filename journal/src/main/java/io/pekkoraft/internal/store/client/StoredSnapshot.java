package io.pekkoraft.internal.store.client;

import java.time.Instant;

/** A serialized snapshot of a persistent actor, as operator tools read it from the event store. */
public interface StoredSnapshot extends StoredPayload {
  /** Returns the sequence number of the last event that the snapshot includes. */
  long sequenceNr();

  /** Returns the time at which the snapshot was saved, with millisecond precision. */
  Instant timestamp();
}
