package io.pekkoraft.admin;

import java.time.Instant;
import org.apache.pekko.annotation.DoNotInherit;

/** A snapshot of a persistent actor, as the event store holds it. */
@DoNotInherit
public interface StoredSnapshot extends StoredPayload {
  /** The number of the last event that the snapshot includes. */
  long sequenceNr();

  /** The time at which it was saved, in whole milliseconds. */
  Instant timestamp();
}
