package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Tracks the <em>erasure mark</em> of a database: the time of the oldest deletion whose data may
 * still be in the database's files. Deleting a key only hides its value, but deleted data must be
 * gone from the files by a deadline ({@code event-store.erase-within} after the deletion). The node
 * uses the mark to schedule an <em>erasure</em>, which rewrites the files, before that deadline.
 *
 * <p>The mark is stored in the {@link StoredReplica} record, atomically with the deletion. It
 * therefore survives a crash, and a copy of the files inherits it. This class is not thread-safe.
 */
final class ErasureMark {
  /**
   * The placeholder for the time of a deletion whose timestamp was not trusted, for example because
   * the clocks of a majority of the nodes did not agree with that timestamp (see {@code
   * ClusterClock}). If the mark is in the future, as can happen when a clock was ahead, the age of
   * the deletion is unknown, so the erasure starts without waiting for the usual deadline. This
   * placeholder is in the far future in order to have the same effect.
   */
  private static final Instant UNKNOWN = Instant.ofEpochMilli(Long.MAX_VALUE);

  private final SystemClock clock;
  private Optional<Instant> oldest;

  /**
   * The mark for only those deletions that were recorded since the latest erasure started (or since
   * the database was opened). It is normally the time of the oldest of these deletions. The latest
   * erasure does not cover them, so this value becomes the database's mark when that erasure
   * completes.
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
   * Records that a batch of database changes deletes a key. The first deletion sets the mark, and
   * later deletions normally leave it unchanged.
   *
   * <p>A <em>backdated</em> deletion can move the mark to an earlier time. The keys of deleted
   * events may be kept for a while, for example until a projection has processed the events, but
   * the deadline counts from the original deletion. The batch that finally removes these keys
   * therefore also deletes a special key that encodes the age of the original deletion (see {@link
   * EarlierDeletion}).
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
   * Returns the time at which a batch was written, according to its first write marker. A batch can
   * contain several writes, and a write marker records the end and the time of one of them. The
   * result can be long ago if the batch is replayed after a restart. Returns {@link #UNKNOWN} if
   * the marker's time is not trusted, and the current time if the batch has no write marker.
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
