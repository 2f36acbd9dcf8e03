package io.pekkoraft.internal.recovery.archive;

/**
 * Reports an object that an operator's read, such as {@code ctl archive --verify}, has found
 * damaged or missing. The archiver reads it again before it changes the catalog, because the fault
 * may be that of the reading node.
 *
 * @param isBase whether the object belongs to a base backup, or is a segment
 * @param segment the number of the segment, or the {@link BaseBackup#startSegment} of the backup
 * @param reason the message for the operator
 */
public record ArchiveDamage(boolean isBase, long segment, String reason) {
  /** Whether the object is part of a chain. */
  boolean affects(BackupChain chain) {
    var start = chain.base().startSegment();
    return isBase ? segment == start : start <= segment && segment <= chain.last().segment();
  }

  boolean affectsAnyChainOf(ArchiveCatalog catalog) {
    return catalog.chains().stream().anyMatch(this::affects);
  }
}
