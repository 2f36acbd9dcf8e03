package io.pekkoraft.internal.store;

import java.util.List;
import java.util.function.Predicate;

/**
 * Decides which deleted events are <em>held back</em>: their entity no longer sees them, but their
 * keys stay until each projection has processed them.
 *
 * <p>A deletion is known by the offset of its write. For example, with {@code expiredTo} 100 and
 * {@code knownTo} 200, the events of deletion 90 may go, those of deletion 150 may go unless a hold
 * covers them, and those of deletion 210 stay.
 *
 * @param knownTo the projections were read after the deletions up to this offset. A later deletion
 *     may concern a projection that has started since
 * @param expiredTo the deletions up to this offset wait no longer
 */
public record DeletionHolds(List<Hold> holds, long knownTo, long expiredTo) {
  /** Keeps all events, until the projections can be read. */
  public static final DeletionHolds UNKNOWN = new DeletionHolds(List.of(), 0, 0);

  /** Keeps no event. */
  public static final DeletionHolds EXPIRED = new DeletionHolds(List.of(), 0, Long.MAX_VALUE);

  /** A projection needs the entries of a feed above an offset. */
  public record Hold(String projection, Feed feed, long processedTo) {}

  public DeletionHolds within(long newKnownTo, long newExpiredTo) {
    return new DeletionHolds(holds, newKnownTo, newExpiredTo);
  }

  /**
   * Whether an entry must stay.
   *
   * @param deletion the offset of its deletion
   * @param isIn tells the feeds that have the entry
   */
  public boolean keeps(long deletion, long offset, Predicate<Feed> isIn) {
    return deletion > expiredTo && (deletion > knownTo || !holdersOf(offset, isIn).isEmpty());
  }

  /** The names of the projections that have yet to process an entry. */
  public List<String> holdersOf(long offset, Predicate<Feed> isIn) {
    return holds.stream()
        .filter(hold -> hold.processedTo() < offset && isIn.test(hold.feed()))
        .map(Hold::projection)
        .distinct()
        .toList();
  }
}
