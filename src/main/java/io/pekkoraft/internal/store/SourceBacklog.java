package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;

/**
 * What a projection has still to process.
 *
 * <p>Comparing offsets does not tell that. If the last event with a tag has offset 80, the instance
 * for that tag stays at 80, although the store goes on to 900. So each group looks into its index
 * for an entry between the position and the target.
 *
 * @param end the highest offset of the groups that were asked. For the target {@link #NOW}, it
 *     follows all writes that were acknowledged before the call, so later calls can use it instead
 * @param waiting for each position that is behind, its first unprocessed entry in each group
 */
public record SourceBacklog(long end, List<Waiting> waiting) {
  /** The target that stands for the end of the source. */
  public static final long NOW = Long.MAX_VALUE;

  /**
   * The first entry behind a position.
   *
   * @param timestamp of its write, in milliseconds since 1970. It is 0 if that is unknown, and if
   *     the search has given up among the entries of other slices
   * @param lastOffset the position stays behind until it has reached this offset, unless entries
   *     are removed. It is that of the last entry up to the target, or lower if the search has
   *     given up
   */
  public record Waiting(Position position, long timestamp, long lastOffset) {}

  /**
   * The last offset that counts for a position. A durable state moves to a new offset with each
   * change. If it moves from 5 to 9 before the projection has read it, nothing is left up to the
   * target 7, and yet the projection lacks it. So all entries of such a feed count.
   */
  public static long targetOf(Position position, long upTo) {
    return position.feed().isOfStates() ? NOW : upTo;
  }

  public static SourceBacklog union(List<SourceBacklog> parts) {
    return new SourceBacklog(
        parts.stream().mapToLong(SourceBacklog::end).max().orElse(0),
        parts.stream().flatMap(part -> part.waiting.stream()).toList());
  }

  /** Whether everything up to the target is processed. */
  public boolean isEmpty() {
    return waiting.isEmpty();
  }
}
