package io.pekkoraft.internal.cluster.placement.node;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Limits how many peers start at the same time, because many elections at once delay each other. A
 * peer that finds no leader delays the others only for a limited time.
 */
final class StartThrottle {
  private final int maxWithoutLeader;
  private final long timeoutNanos;

  /** The start time in nanoseconds of each peer that knows no leader yet, by its group. */
  private final Map<String, Long> leaderlessSince = new HashMap<>();

  private final Set<String> startedGroups = new HashSet<>();

  /**
   * @param maxWithoutLeader no further peers start while this many started peers know no leader
   * @param timeoutNanos for how long after its start a peer without a leader counts towards {@code
   *     maxWithoutLeader}
   */
  StartThrottle(int maxWithoutLeader, long timeoutNanos) {
    this.maxWithoutLeader = maxWithoutLeader;
    this.timeoutNanos = timeoutNanos;
  }

  /** Records that the peer of a group knows its leader. */
  void leaderFound(String group) {
    leaderlessSince.remove(group);
  }

  /**
   * Selects the peers to start now, and records them as started.
   *
   * @param wanted the groups whose peers should run on this node
   * @return the groups whose peers to start now
   */
  List<String> next(Collection<String> wanted, long nowNanos) {
    leaderlessSince.values().removeIf(since -> nowNanos - since > timeoutNanos);
    startedGroups.retainAll(wanted);
    var groupsToStart = new ArrayList<String>();
    for (var group : wanted) {
      if (leaderlessSince.size() >= maxWithoutLeader) {
        break;
      }
      if (startedGroups.add(group)) {
        leaderlessSince.put(group, nowNanos);
        groupsToStart.add(group);
      }
    }
    return groupsToStart;
  }

  boolean allStarted(Collection<String> wanted) {
    return startedGroups.containsAll(wanted);
  }
}
