package io.pekkoraft.internal.store;

import java.util.List;
import java.util.function.Predicate;

/**
 * Decides which deleted events must be retained for projections. Without this rule, an entity that
 * deletes its events, for example after a snapshot, could remove them before a slow projection has
 * read them. A retained event is no longer visible to its entity, but its keys normally stay in the
 * database until every projection that needs the event has processed it, or until the deletion has
 * reached a maximum age. The code calls such events <em>held back</em>. Both the deleting write and
 * the sweep (the background removal of the remaining keys) use {@link #keeps} to check whether an
 * event must be retained.
 *
 * <p>A deletion is identified by the offset of the write that performed it. An offset is the
 * position of a write in the order of all writes to the event store. For example, suppose that
 * {@code expiredTo} is 100 and {@code knownTo} is 200. The events deleted at offset 90 may be
 * removed. The events deleted at offset 150 may be removed unless a {@link Hold} covers them. The
 * events deleted at offset 210 are retained.
 *
 * @param holds how far each projection has processed each {@link Feed} (such as the events with one
 *     tag) that it reads
 * @param knownTo the offset up to which {@code holds} is valid: the projections' positions were
 *     read after all deletions up to this offset. A later deletion may affect a projection that has
 *     started since, so its events are retained unless {@code expiredTo} covers the deletion
 * @param expiredTo the offset up to which deletions no longer wait for projections, for example
 *     because they have reached the maximum age
 */
public record DeletionHolds(List<Hold> holds, long knownTo, long expiredTo) {
  /**
   * Retains all deleted events. This value is used while the positions of the projections are not
   * known.
   */
  public static final DeletionHolds UNKNOWN = new DeletionHolds(List.of(), 0, 0);

  /** Retains no deleted events, regardless of the positions of the projections. */
  public static final DeletionHolds EXPIRED = new DeletionHolds(List.of(), 0, Long.MAX_VALUE);

  /**
   * States that a projection still needs the entries of {@code feed} whose offsets are above {@code
   * processedTo}. A feed is the ordered sequence of entries that one query reads, such as the
   * events with one tag. An entry is usually an event, but can also be, for example, the latest
   * change of a durable state.
   */
  public record Hold(String projection, Feed feed, long processedTo) {}

  public DeletionHolds within(long newKnownTo, long newExpiredTo) {
    return new DeletionHolds(holds, newKnownTo, newExpiredTo);
  }

  /**
   * Returns true if the keys of a deleted entry must be retained.
   *
   * @param deletion the offset that is recorded for the deletion of the entry, or {@code
   *     Long.MAX_VALUE} if the current write is deleting the entry
   * @param offset the offset of the entry itself
   * @param isIn returns true for each feed that contains the entry
   */
  public boolean keeps(long deletion, long offset, Predicate<Feed> isIn) {
    return deletion > expiredTo && (deletion > knownTo || !holdersOf(offset, isIn).isEmpty());
  }

  /**
   * Returns the names of the projections that have not yet processed the entry at {@code offset}.
   *
   * @param isIn returns true for each feed that contains the entry
   */
  public List<String> holdersOf(long offset, Predicate<Feed> isIn) {
    return holds.stream()
        .filter(hold -> hold.processedTo() < offset && isIn.test(hold.feed()))
        .map(Hold::projection)
        .distinct()
        .toList();
  }
}
