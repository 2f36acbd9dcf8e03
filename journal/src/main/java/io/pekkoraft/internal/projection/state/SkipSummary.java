package io.pekkoraft.internal.projection.state;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A summary of the {@link SkipRecord}s of a projection since the projection was created or rebuilt.
 * A record normally refers to an envelope that the projection has skipped (left unprocessed). The
 * summary also holds the operators' pending requests to skip an envelope. The event store keeps the
 * records in a list. Once the list has reached its size limit, further records are only counted.
 *
 * @param count the total number of records
 * @param listed the number of records that are stored in the list
 * @param listedBytes the total size of the records in the list
 * @param isMoved true if the projection has a view (a read model in the event store) and the
 *     projection's offset was moved. An offset is moved when it is set manually, or when the
 *     application makes the projection start at an initial offset. An operator's acceptance of
 *     missed events counts as a move. The view may then be missing events for which the list has no
 *     record, or may have processed some events twice
 * @param orders the pending requests: for the key of a projection instance, the offset of the
 *     envelope that an operator has allowed the instance to skip
 */
public record SkipSummary(
    long count, int listed, int listedBytes, boolean isMoved, Map<String, String> orders) {
  public static final SkipSummary NONE = new SkipSummary(0, 0, 0, false, Map.of());
  public static final int MAX_LISTED = 1000;

  /**
   * The maximum total size of the listed records, which is limited because the list is read with
   * one request. If the records are large, the list reaches this limit before {@link #MAX_LISTED}.
   */
  private static final int MAX_LISTED_BYTES = 256 << 10;

  /**
   * Returns true if some skips are missing from the list. It is then unknown which entities the
   * skips affect.
   */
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
   * Returns a copy in which an operator's skip request for the given instance is set or removed.
   *
   * @param offset the offset of the envelope that the instance may skip, or empty to remove the
   *     request
   */
  public SkipSummary withOrder(String instance, Optional<String> offset) {
    var next = new TreeMap<>(orders);
    next.compute(instance, (key, before) -> offset.orElse(null));
    return new SkipSummary(count, listed, listedBytes, isMoved, next);
  }
}
