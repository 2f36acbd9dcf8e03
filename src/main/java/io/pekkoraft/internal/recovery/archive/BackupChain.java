package io.pekkoraft.internal.recovery.archive;

import java.util.Optional;

/**
 * A base backup and the unbroken sequence of segments after it: all that can be restored from that
 * backup.
 *
 * <p>Example: base backups were complete at segments 10 and 500. If the archive ends at 900, their
 * chains are 10 to 900, and 500 to 900. If segment 300 is lost, the first chain ends at 299, and
 * the times from 300 to 499 can't be restored.
 *
 * @param first see {@link BaseBackup#first}
 * @param last the position before the next gap, or else the end of the archive. Never before {@code
 *     first}
 */
record BackupChain(BaseBackup base, ArchivePosition first, ArchivePosition last) {

  boolean hasOffset(long offset) {
    return base.offset() <= offset && offset <= last.offset();
  }

  /** The part of a trusted range that this chain can restore. */
  Optional<TrustedTimeRange> partOf(TrustedTimeRange range) {
    if (range.last().isBefore(first) || last.isBefore(range.first())) {
      return Optional.empty();
    }
    return range.between(
        range.first().isBefore(first) ? first.millis() : Long.MIN_VALUE,
        last.isBefore(range.last()) ? last.millis() : Long.MAX_VALUE);
  }
}
