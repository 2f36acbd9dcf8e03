package io.pekkoraft.internal.recovery.archive;

import java.util.Optional;

/**
 * A base backup (a full backup) in the archive (the cluster's continuous backup), together with the
 * unbroken sequence of archive segments after it, which contain the subsequent writes. A chain
 * describes everything that can be restored from that base backup.
 *
 * <p>For example, suppose that base backups were completed at segments 10 and 500. If the archive
 * ends at segment 900, their chains cover segments 10 to 900 and 500 to 900. If segment 300 is then
 * lost, the first chain ends at segment 299. No chain can then restore the data to a point in time
 * within segments 300 to 499.
 *
 * @param first the earliest position whose time can be restored; see {@link BaseBackup#first}
 * @param last the position before the next gap (a place where writes are missing), or the end of
 *     the archive if no gap follows. It is never before {@code first}
 */
record BackupChain(BaseBackup base, ArchivePosition first, ArchivePosition last) {

  boolean hasOffset(long offset) {
    return base.offset() <= offset && offset <= last.offset();
  }

  /**
   * Returns the part of {@code range} that this chain can restore, or empty if there is no such
   * part.
   */
  Optional<TrustedTimeRange> partOf(TrustedTimeRange range) {
    if (range.last().isBefore(first) || last.isBefore(range.first())) {
      return Optional.empty();
    }
    return range.between(
        range.first().isBefore(first) ? first.millis() : Long.MIN_VALUE,
        last.isBefore(range.last()) ? last.millis() : Long.MAX_VALUE);
  }
}
