package io.pekkoraft.internal.store;

import java.util.Optional;

/**
 * A serialized snapshot, which contains the state of an entity after the event with the number
 * {@code sequenceNr}.
 *
 * @param timestamp the time of the snapshot, in milliseconds since 1970. In a request, 0 means that
 *     the store uses the time of the write
 */
public record SnapshotRecord(
    long sequenceNr, long timestamp, Payload payload, Optional<Payload> metadata) {
  public SnapshotRecord(long sequenceNr, long timestamp, Payload payload) {
    this(sequenceNr, timestamp, payload, Optional.empty());
  }
}
