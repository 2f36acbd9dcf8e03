package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides when the placement driver sends a changed table to a node. While replicas move, the table
 * changes several times a second, and a node syncs each table that it receives to its disk. So only
 * the nodes that have to act on a change get it at once. The other nodes get the latest table about
 * once a second; until then, their outdated table costs a request at most one more hop.
 */
final class TableAnnouncements {
  private static final long MIN_INTERVAL_NANOS = Duration.ofMillis(1200).toNanos();

  /** The time at which each cluster member was last sent a table, in nanoseconds. */
  private final Map<String, Long> sentAt = new HashMap<>();

  /**
   * The stores that need the next table at once: the targets of its new moves.
   *
   * @return empty if all nodes need the table at once, because more than moves has changed or
   *     because the last move has ended
   */
  static Optional<Set<Integer>> urgentStores(PlacementTable previous, PlacementTable next) {
    var hasOnlyMoved =
        previous.stores().equals(next.stores())
            && previous.types().equals(next.types())
            && previous.paused() == next.paused();
    if (!hasOnlyMoved || next.moves().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        next.moves().stream()
            .filter(move -> !previous.moves().contains(move))
            .map(Move::to)
            .collect(Collectors.toSet()));
  }

  /** Whether a member that has reported an outdated table is to get the latest table now. */
  boolean isDue(String member, long nowNanos) {
    sentAt.values().removeIf(time -> nowNanos - time >= MIN_INTERVAL_NANOS);
    return !sentAt.containsKey(member);
  }

  void recordSent(String member, long nowNanos) {
    sentAt.put(member, nowNanos);
  }
}
