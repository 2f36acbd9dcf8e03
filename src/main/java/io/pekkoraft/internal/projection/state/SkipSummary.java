package io.pekkoraft.internal.projection.state;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The summary of the {@link SkipRecord}s of one generation of a projection.
 *
 * @param count of all of them
 * @param listed how many of them are stored
 * @param listedBytes the size of those
 * @param isMoved whether the offset of a view was set by hand, so that the view may lack events
 *     that are not listed, or have some twice
 * @param orders for an instance, the offset of the envelope that an operator lets it skip
 */
public record SkipSummary(
    long count, int listed, int listedBytes, boolean isMoved, Map<String, String> orders) {
  public static final SkipSummary NONE = new SkipSummary(0, 0, 0, false, Map.of());
  public static final int MAX_LISTED = 1000;

  /** Long keys or offsets end the list earlier, because it is read with one request. */
  private static final int MAX_LISTED_BYTES = 256 << 10;

  /** Whether the list lacks some, which makes the projection incomplete. */
  public boolean hasUnlisted() {
    return count > listed;
  }

  public Optional<String> orderOf(String instance) {
    return Optional.ofNullable(orders.get(instance));
  }

  public boolean hasRoomFor(int bytes) {
    return listed < MAX_LISTED && listedBytes + bytes <= MAX_LISTED_BYTES;
  }

  public SkipSummary plusListed(int bytes) {
    return new SkipSummary(count + 1, listed + 1, listedBytes + bytes, isMoved, orders);
  }

  public SkipSummary plusUnlisted(long more) {
    return new SkipSummary(count + more, listed, listedBytes, isMoved, orders);
  }

  public SkipSummary moved() {
    return new SkipSummary(count, listed, listedBytes, true, orders);
  }

  /**
   * @param offset empty to remove the order
   */
  public SkipSummary withOrder(String instance, Optional<String> offset) {
    var next = new TreeMap<>(orders);
    next.compute(instance, (key, before) -> offset.orElse(null));
    return new SkipSummary(count, listed, listedBytes, isMoved, next);
  }
}
