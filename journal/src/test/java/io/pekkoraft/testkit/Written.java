package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import java.util.Arrays;

/**
 * An event or a durable state that a {@link ModelEntity} writes. Each value records its position in
 * the entity's history, so a test can detect whether a recovery or a query has omitted anything
 * before it. An event-sourced actor uses its last event as its state and as its snapshot.
 *
 * @param number the sequence number of the event, or the revision of the durable state
 * @param previous the sequence number of the preceding event, or 0 for the first event
 * @param value a number that is unique among all writes, or 0 for an empty or deleted state
 * @param endsWrite true if this is the last event of its atomic write
 */
record Written(long number, long previous, int value, boolean endsWrite, byte[] padding)
    implements CborSerializable {
  static final Written NOTHING = empty(0);

  static Written empty(long revision) {
    return new Written(revision, 0, 0, true, new byte[0]);
  }

  boolean isEmpty() {
    return value == 0;
  }

  Written withPadding(int bytes) {
    var content = new byte[bytes];
    Arrays.fill(content, (byte) value);
    return new Written(number, previous, value, endsWrite, content);
  }

  boolean isIntact() {
    return Arrays.equals(padding, withPadding(padding.length).padding);
  }
}
