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
 * once a second. Until then they do not know the new peer of a move, and could not reach that peer
 * if it became the leader. Therefore the driver delays leadership transfers in the peer's group.
 */
final class TableAnnouncements {
  /** The minimum time after which a member is due for another table. */
  private static final long MIN_INTERVAL_NANOS = Duration.ofMillis(1200).toNanos();

  /** The time after which each node that answers the driver has received a changed table. */
  private static final long DELIVERY_NANOS = Duration.ofSeconds(2).toNanos();

  /** The time at which the latest move of each group began, in nanoseconds. */
  private final Map<String, Long> moveBeganAt = new HashMap<>();

  /** The time at which each cluster member was last sent a table, in nanoseconds. */
  private final Map<String, Long> sentAt = new HashMap<>();

  /**
   * The stores that need the next table at once: the targets of its new moves.
   *
   * @return empty if all nodes need the table at once: if the stores, the entity types or {@code
   *     paused} have changed, if no move is in progress, or if a group begins to move its only
   *     replica, whose new peer will be the leader
   */
  static Optional<Set<Integer>> urgentStores(PlacementTable previous, PlacementTable next) {
    var onlyMovesChanged =
        previous.stores().equals(next.stores())
            && previous.types().equals(next.types())
            && previous.paused() == next.paused();
    var newMoves = next.moves().stream().filter(move -> !previous.moves().contains(move)).toList();
    var movesSoleReplica =
        newMoves.stream().anyMatch(move -> next.groups().get(move.group()).size() == 1);
    if (!onlyMovesChanged || next.moves().isEmpty() || movesSoleReplica) {
      return Optional.empty();
    }
    return Optional.of(newMoves.stream().map(Move::to).collect(Collectors.toSet()));
  }

  void recordMove(Move move, long nowNanos) {
    moveBeganAt.put(move.group(), nowNanos);
  }

  /** The groups with a new peer that some nodes may not know yet. */
  Set<String> groupsWithUnknownPeers(long nowNanos) {
    moveBeganAt.values().removeIf(time -> nowNanos - time >= DELIVERY_NANOS);
    return Set.copyOf(moveBeganAt.keySet());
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
