package io.pekkoraft.internal.cluster.placement.node;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Limits how many Raft peers a node starts at the same time, because many simultaneous elections
 * delay each other. A node can have a peer in each of many groups, and {@link OwnDataDir} asks this
 * class which peers to start next.
 *
 * <p>A peer counts toward the limit from its start until it knows the leader of its group. A peer
 * that finds no leader, for example because its group has no quorum, stops counting after a
 * timeout, so that it does not block the remaining peers.
 */
final class StartThrottle {
  private final int maxWithoutLeader;
  private final long timeoutNanos;

  /**
   * The start time, in nanoseconds, of each peer that is still waiting for a leader and counts
   * toward the limit. The key is the name of the peer's group.
   */
  private final Map<String, Long> leaderlessSince = new HashMap<>();

  private final Set<String> startedGroups = new HashSet<>();

  /**
   * Creates a throttle that has not started any peers yet.
   *
   * @param maxWithoutLeader the maximum number of recently started peers that may be waiting for a
   *     leader. No further peers start while this limit is reached
   * @param timeoutNanos how long after its start a peer without a leader counts toward {@code
   *     maxWithoutLeader}
   */
  StartThrottle(int maxWithoutLeader, long timeoutNanos) {
    this.maxWithoutLeader = maxWithoutLeader;
    this.timeoutNanos = timeoutNanos;
  }

  /**
   * Records that this node's peer of the given group knows its leader, so that the peer no longer
   * counts toward the limit.
   */
  void leaderFound(String group) {
    leaderlessSince.remove(group);
  }

  /**
   * Selects the peers to start now, and records them as started.
   *
   * @param wanted the names of the groups that should have a running peer on this node
   * @return the names of the groups whose peers the caller should start now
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
