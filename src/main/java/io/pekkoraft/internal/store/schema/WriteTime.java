package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.Optional;

/** Dates a batch by the timestamps of the data that it writes. */
public final class WriteTime {
  private WriteTime() {}

  /** The newest timestamp of the events and durable states in a batch, if it has any. */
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
