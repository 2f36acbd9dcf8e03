package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Derives the time of a batch of {@link Mutations} (key-value changes to the event store) from the
 * timestamps of the events and durable states that the batch writes. {@code LastCommittedWrite}
 * uses this class to report how recent the data in a peer's Raft log is.
 */
public final class WriteTime {
  private WriteTime() {}

  /**
   * Returns the newest timestamp of the events and durable states in a batch, in milliseconds since
   * 1970, or empty if the batch writes neither.
   */
  public static Optional<Long> of(Mutations batch) {
    var times = new ArrayList<Long>();
    batch.forEach((key, value) -> timestampOf(key, value).ifPresent(times::add), key -> {});
    return times.stream().max(Long::compare);
  }

  private static Optional<Long> timestampOf(byte[] key, byte[] value) {
    return switch (key[0]) {
      case 'e' -> Optional.of(EventRules.Stored.decode(value).event().timestamp());
      case 'd' -> Optional.of(DurableStateRules.Stored.decode(value).timestamp());
      default -> Optional.empty();
    };
  }
}
