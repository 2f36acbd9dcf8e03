package io.pekkoraft.internal.ops.metrics;

import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Counts the recent leader changes of each Raft group on this node. Only the highest count is
 * exported, so that a single gauge reveals an unstable group however many groups there are. Not
 * thread-safe.
 */
final class LeaderChanges {
  static final Duration WINDOW = Duration.ofMinutes(15);

  /**
   * For each group and term, the monotonic time in nanoseconds at which this node first saw the
   * leader of that term.
   */
  private final Map<String, Map<Term, Long>> leaders = new HashMap<>();

  void record(RoleChanged event, long nowNanos) {
    if (event.role() == Role.LEADER || event.leader().isPresent()) {
      leaders
          .computeIfAbsent(event.group(), group -> new HashMap<>())
          .putIfAbsent(event.term(), nowNanos);
    }
  }

  /** Discards the records of all other groups, which have left this node. */
  void retain(Set<String> groups) {
    leaders.keySet().retainAll(groups);
  }

  /**
   * Returns the highest number of new leaders that any one group has had within the last {@link
   * #WINDOW}, and discards older records.
   */
  int max(long nowNanos) {
    leaders
        .values()
        .forEach(terms -> terms.values().removeIf(seen -> nowNanos - seen > WINDOW.toNanos()));
    leaders.values().removeIf(Map::isEmpty);
    return leaders.values().stream().mapToInt(Map::size).max().orElse(0);
  }
}
