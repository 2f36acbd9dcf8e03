package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.RestorableRange;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A part of the backup archive for which the cluster's clock readings are regarded as reliable, so
 * that each time from {@code first} to {@code last}, inclusive, identifies a position in the
 * archive. {@link TrustedTimes} records these ranges, and decides which parts of them a restore may
 * rely on. Invariant: {@code first.millis() <= last.millis()}.
 */
record TrustedTimeRange(ArchivePosition first, ArchivePosition last) {
  long lengthMillis() {
    return last.millis() - first.millis();
  }

  boolean contains(Instant time) {
    return instants().contains(time);
  }

  RestorableRange instants() {
    return new RestorableRange(
        Instant.ofEpochMilli(first.millis()), Instant.ofEpochMilli(last.millis()));
  }

  /**
   * Returns the length of the period that both ranges contain, in milliseconds. The result is
   * negative if the ranges do not overlap.
   */
  long overlapMillis(TrustedTimeRange other) {
    return Math.min(last.millis(), other.last.millis())
        - Math.max(first.millis(), other.first.millis());
  }

  /** Returns the parts of this range whose times are before or after the times of {@code other}. */
  Stream<TrustedTimeRange> without(TrustedTimeRange other) {
    return Stream.concat(
        between(Long.MIN_VALUE, other.first.millis() - 1).stream(),
        between(other.last.millis() + 1, Long.MAX_VALUE).stream());
  }

  /**
   * Returns the part of this range between two times, inclusive, or empty if there is no such part.
   * Only the times are narrowed. The segment numbers and offsets of the two {@link
   * ArchivePosition}s stay unchanged, and tell a restore in which part of the archive to search for
   * a time.
   */
  Optional<TrustedTimeRange> between(long fromMillis, long toMillis) {
    var from = Math.max(fromMillis, first.millis());
    var to = Math.min(toMillis, last.millis());
    return from > to
        ? Optional.empty()
        : Optional.of(
            new TrustedTimeRange(
                new ArchivePosition(first.segment(), first.offset(), from),
                new ArchivePosition(last.segment(), last.offset(), to)));
  }
}
