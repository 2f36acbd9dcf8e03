package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Remembers since when the files of a database may hold deleted data, so that an erasure rewrites
 * them in time. The mark is part of the {@link StoredReplica}, so no crash forgets it, and a copy
 * of the files inherits it. Not thread-safe.
 */
final class ErasureMark {
  /**
   * Stands for the time of a deletion whose timestamp was not trusted. The erasure treats it like
   * any other time in the future, which a clock that was ahead may have left.
   */
  private static final Instant UNKNOWN = Instant.ofEpochMilli(Long.MAX_VALUE);

  private final SystemClock clock;
  private Optional<Instant> oldest;

  /** The mark that remains when the erasure that began last ends. */
  private Optional<Instant> later = Optional.empty();

  ErasureMark(Optional<Instant> stored, SystemClock clock) {
    this.oldest = stored;
    this.clock = clock;
  }

  Optional<Instant> oldest() {
    return oldest;
  }

  /**
   * Notes that a batch deletes a key. Only the first deletion counts, and an {@link
   * EarlierDeletion}, which moves the mark back.
   */
  void deleting(byte[] key, Mutations batch) {
    var age = EarlierDeletion.ageIn(key);
    if (later.isPresent() && age.isZero()) {
      return;
    }
    var time = timeOf(batch);
    var deletedAt = time.equals(UNKNOWN) ? UNKNOWN : time.minus(age);
    later = moved(later, deletedAt, age);
    oldest = moved(oldest, deletedAt, age);
  }

  /** A mark of unknown age stays, because it is due within minutes. */
  private static Optional<Instant> moved(Optional<Instant> mark, Instant deletedAt, Duration age) {
    return mark.filter(it -> age.isZero() || it.equals(UNKNOWN) || it.isBefore(deletedAt))
        .or(() -> Optional.of(deletedAt));
  }

  /** After a restart, that may be long ago. Without a stamp, it is now. */
  private Instant timeOf(Mutations batch) {
    return batch.writeMarkers().stream()
        .findFirst()
        .map(Mutations.WriteMarker::time)
        .map(time -> time.isTrusted() ? Instant.ofEpochMilli(time.millis()) : UNKNOWN)
        .orElseGet(() -> Instant.ofEpochMilli(clock.wallMicros() / 1000));
  }

  void beginErasure() {
    later = Optional.empty();
  }

  void endErasure() {
    oldest = later;
  }
}
