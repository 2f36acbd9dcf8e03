package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.RestorableRange;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A part of the archive in which the clocks ran normally, so that each time from {@code first} to
 * {@code last}, inclusive, identifies a position. {@link TrustedTimes} records these ranges. Always
 * {@code first.millis() <= last.millis()}.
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

  /** The length of the time that both ranges contain; negative if they lie apart. */
  long overlapMillis(TrustedTimeRange other) {
    return Math.min(last.millis(), other.last.millis())
        - Math.max(first.millis(), other.first.millis());
  }

  /** The parts of this range before and after the times of another. */
  Stream<TrustedTimeRange> without(TrustedTimeRange other) {
    return Stream.concat(
        between(Long.MIN_VALUE, other.first.millis() - 1).stream(),
        between(other.last.millis() + 1, Long.MAX_VALUE).stream());
  }

  /**
   * The part between two times, inclusive. Only its times are narrowed. Its segments and offsets
   * stay, and tell a restore where to search.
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
