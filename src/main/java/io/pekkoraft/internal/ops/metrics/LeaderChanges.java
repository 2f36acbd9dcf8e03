package io.pekkoraft.internal.ops.metrics;

import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the recent leaders of each group on this node, so that one gauge shows the most unstable
 * of any number of groups. Not thread-safe.
 */
final class LeaderChanges {
  static final Duration WINDOW = Duration.ofMinutes(15);

  /** For each group, when this node first saw the leader of each term, in nanoseconds. */
  private final Map<String, Map<Term, Long>> leaders = new HashMap<>();

  void record(RoleChanged event, long nowNanos) {
    if (event.role() == Role.LEADER || event.leader().isPresent()) {
      leaders
          .computeIfAbsent(event.group(), group -> new HashMap<>())
          .putIfAbsent(event.term(), nowNanos);
    }
  }

  /** The highest number of new leaders that one group has had within the {@link #WINDOW}. */
  int max(long nowNanos) {
    leaders
        .values()
        .forEach(terms -> terms.values().removeIf(seen -> nowNanos - seen > WINDOW.toNanos()));
    leaders.values().removeIf(Map::isEmpty);
    return leaders.values().stream().mapToInt(Map::size).max().orElse(0);
  }
}
