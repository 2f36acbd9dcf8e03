package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * The state of an entity after the event with {@code sequenceNr}.
 *
 * @param timestamp in milliseconds since 1970. In a request, 0 stands for the time of the write
 */
public record SnapshotRecord(
    long sequenceNr, long timestamp, Payload payload, Optional<Payload> metadata) {
  public SnapshotRecord(long sequenceNr, long timestamp, Payload payload) {
    this(sequenceNr, timestamp, payload, Optional.empty());
  }
}
