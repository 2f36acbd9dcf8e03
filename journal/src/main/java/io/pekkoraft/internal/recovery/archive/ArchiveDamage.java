package io.pekkoraft.internal.recovery.archive;

/**
 * A report that an operator's command, such as {@code ctl archive --verify}, has found a corrupt or
 * missing object in the archive (the continuous backup). The report is passed to the {@link
 * Archiver}. The archiving node reads the object again before it records the damage in the {@link
 * ArchiveCatalog} (the archive's table of contents), because the fault may be on the machine that
 * ran the command.
 *
 * @param isBase true if the object belongs to a base backup (a full backup), or false if it is a
 *     segment (an upload with the subsequent writes)
 * @param segment the number of the segment, or the {@link BaseBackup#startSegment} that identifies
 *     the base backup
 * @param reason the message for the operator
 */
public record ArchiveDamage(boolean isBase, long segment, String reason) {
  /**
   * Returns true if the reported object is the base backup of {@code chain} or one of the chain's
   * segments.
   */
  boolean affects(BackupChain chain) {
    var start = chain.base().startSegment();
    return isBase ? segment == start : start <= segment && segment <= chain.last().segment();
  }

  boolean affectsAnyChainOf(ArchiveCatalog catalog) {
    return catalog.chains().stream().anyMatch(this::affects);
  }
}
