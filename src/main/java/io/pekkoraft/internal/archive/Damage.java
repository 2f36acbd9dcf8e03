package io.pekkoraft.internal.archive;

/**
 * An object of the archive that an operator's read has found damaged or missing. The archiver reads
 * it again before it withdraws anything, because the fault may be that of the reading node.
 *
 * @param segment the number of the segment, or for a base its {@link Base#startSegment}
 * @param reason as sentences
 */
record Damage(boolean isBase, long segment, String reason) {
  /** Whether the restores of a reach depend on the object. */
  boolean affects(Reach reach) {
    var start = reach.base().startSegment();
    return isBase ? segment == start : start <= segment && segment <= reach.last().segment();
  }

  boolean isOfferedBy(Index index) {
    return index.reaches().stream().anyMatch(this::affects);
  }
}
