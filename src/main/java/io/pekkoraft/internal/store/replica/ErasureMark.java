package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Tracks the <em>erasure mark</em> of a database: the time of the oldest deletion whose data may
 * still be in the database's files. Deleting a key only hides its value, so the node uses the mark
 * to schedule an erasure, which rewrites the files, before the deadline for that deletion.
 *
 * <p>The mark is stored in the {@link StoredReplica} record, atomically with the deletion. It
 * therefore survives a crash, and a copy of the files inherits it. This class is not thread-safe.
 */
final class ErasureMark {
  /**
   * The placeholder for the time of a deletion whose timestamp was not trusted (not confirmed by a
   * majority of the nodes). The value is in the far future. The erasure treats it like any other
   * time in the future, such as a timestamp from a clock that was ahead: the age of the deletion is
   * unknown, so the erasure does not wait for the usual deadline.
   */
  private static final Instant UNKNOWN = Instant.ofEpochMilli(Long.MAX_VALUE);

  private final SystemClock clock;
  private Optional<Instant> oldest;

  /**
   * The time of the oldest deletion since the latest erasure started (or since the database was
   * opened). That erasure does not cover these deletions, so this time becomes the mark when the
   * erasure completes.
   */
  private Optional<Instant> later = Optional.empty();

  ErasureMark(Optional<Instant> stored, SystemClock clock) {
    this.oldest = stored;
    this.clock = clock;
  }

  Optional<Instant> oldest() {
    return oldest;
  }

  /**
   * Records that a batch deletes a key. The first deletion sets the mark. Later deletions leave the
   * mark unchanged, except that the key of an {@link EarlierDeletion} can move it to an earlier
   * time.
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

  /**
   * Returns the mark that results from a deletion. An existing mark is replaced only if the
   * deletion is backdated ({@code age} is not zero) to a time that is not later than the mark. An
   * {@link #UNKNOWN} mark is kept, because with that mark the erasure already starts without
   * waiting for the usual deadline.
   */
  private static Optional<Instant> moved(Optional<Instant> mark, Instant deletedAt, Duration age) {
    return mark.filter(it -> age.isZero() || it.equals(UNKNOWN) || it.isBefore(deletedAt))
        .or(() -> Optional.of(deletedAt));
  }

  /**
   * Returns the time at which a batch was written, according to its first write marker (the record
   * that ends one write in a batch and holds the write's time). This time can be long ago if the
   * batch is replayed after a restart. Returns {@link #UNKNOWN} if the marker's time is not
   * trusted, and the current time if the batch has no write marker.
   */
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
