package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import java.util.Arrays;

/**
 * An event or a durable state of a {@link ModelEntity}. It says where it belongs, so that a
 * recovery or a query can tell whether anything is missing before it. The state of an event-sourced
 * actor, and its snapshot, is its last event.
 *
 * @param number the sequence number or the revision
 * @param previous the number of the event before it; 0 for the first
 * @param value differs between all writes; 0 for an empty or deleted state
 * @param endsWrite whether it is the last event of its atomic write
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
