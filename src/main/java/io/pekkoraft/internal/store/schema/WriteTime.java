package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.store.replica.ReplicaSerializer;
import java.util.ArrayList;
import java.util.Optional;

/** Dates a log entry, which has no time of its own. */
public final class WriteTime {
  private WriteTime() {}

  /** The newest timestamp of the events and durable states in an entry, if it has any. */
  public static Optional<Long> of(LogEntry entry) {
    var times = new ArrayList<Long>();
    ReplicaSerializer.batchIn(entry)
        .ifPresent(
            batch ->
                batch
                    .mutations()
                    .forEach(
                        (key, value) -> timestampOf(key, value).ifPresent(times::add), key -> {}));
    return times.stream().max(Long::compare);
  }

  private static Optional<Long> timestampOf(byte[] key, byte[] value) {
    return switch (key[0]) {
      case 'e' -> Optional.of(Events.Stored.decode(value).event().timestamp());
      case 'd' -> Optional.of(States.Stored.decode(value).timestamp());
      default -> Optional.empty();
    };
  }
}
