package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;

/**
 * The entries that a projection still has to process, up to a <em>target</em> offset. This is the
 * result of {@code EventClient.findBacklog}. An entry is one item that a query returns, such as an
 * event or a durable state, and its offset is its place in the order of all writes to the event
 * store. A {@link Feed} is the sequence of entries of one query, and a {@link Position} is the
 * offset that the projection has reached in a feed.
 *
 * <p>Comparing the projection's offset with the last offset of the store does not show whether the
 * projection is behind. For example, if the last event with a tag has the offset 80, the projection
 * instance for that tag stays at 80, although the store may have reached 900. Therefore each event
 * group (a Raft group that stores some of the slices) searches its index for the first and the last
 * entry between the position and the target.
 *
 * @param end the highest offset of the groups that were asked. If the target was {@link #NOW}, this
 *     offset covers all writes that were acknowledged before {@code findBacklog} was called, so
 *     later calls can use it as a fixed target. This is not guaranteed if the caller allowed stale
 *     reads
 * @param waiting one element for each position and each group in which that position is behind
 */
public record SourceBacklog(long end, List<Waiting> waiting) {
  /** The target offset that stands for the current end of the feeds. */
  public static final long NOW = Long.MAX_VALUE;

  /**
   * Describes the entries in one group that a projection has not yet processed after a position.
   *
   * <p>To limit its cost, the search of the index gives up after it has skipped too many tombstones
   * of deleted keys, or too many entries of slices outside the feed's range. The position then
   * counts as behind.
   *
   * @param timestamp the time at which the first of these entries was written, in milliseconds
   *     since 1970. It is 0 if the time is unknown, or if the search gave up before it found an
   *     entry
   * @param lastOffset the offset of the last of these entries up to the target (see {@link
   *     SourceBacklog#targetOf}), or a lower offset if the search gave up. The position is behind
   *     at least until it reaches this offset, unless the entries are deleted in the meantime
   */
  public record Waiting(Position position, long timestamp, long lastOffset) {}

  /**
   * Returns the highest offset that counts toward the backlog of a position. This is {@code upTo}
   * for a feed of events, and {@link #NOW} for a feed of durable states.
   *
   * <p>A durable state moves to a new offset with each change. Suppose that a state moves from
   * offset 5 to 9 before the projection has read it. No entry is then left up to the target 7,
   * although the projection has not processed the state. Therefore all entries of such a feed
   * count.
   */
  public static long targetOf(Position position, long upTo) {
    return position.feed().isOfStates() ? NOW : upTo;
  }

  public static SourceBacklog union(List<SourceBacklog> parts) {
    return new SourceBacklog(
        parts.stream().mapToLong(SourceBacklog::end).max().orElse(0),
        parts.stream().flatMap(part -> part.waiting.stream()).toList());
  }

  /** Returns true if no position counts as behind. */
  public boolean isEmpty() {
    return waiting.isEmpty();
  }
}
