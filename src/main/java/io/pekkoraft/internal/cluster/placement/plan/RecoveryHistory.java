package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The results of loss-of-quorum recoveries, as the placement table keeps them.
 *
 * @param generations the current recovery generation of each group that was ever recovered
 * @param abandoned the ids of the data directories that were given up, and must not be used again
 */
public record RecoveryHistory(
    SortedMap<String, RecoveryGeneration> generations, SortedSet<String> abandoned) {
  static final RecoveryHistory NONE =
      new RecoveryHistory(Collections.emptySortedMap(), Collections.emptySortedSet());

  /**
   * A new Raft group that continues a group which has lost its quorum.
   *
   * @param groupId replicas with another group id are outdated
   * @param founder the number of the data directory that founds the group from its replica; 0 once
   *     the group has completed a move, so that it is never founded twice
   */
  public record RecoveryGeneration(long groupId, int founder) {}

  RecoveryHistory with(String group, RecoveryGeneration generation) {
    var next = new TreeMap<>(generations);
    next.put(group, generation);
    return new RecoveryHistory(next, abandoned);
  }

  /** Without the recovery generations of other groups. */
  RecoveryHistory of(Set<String> groups) {
    var next = new TreeMap<>(generations);
    next.keySet().retainAll(groups);
    return new RecoveryHistory(next, abandoned);
  }

  RecoveryHistory abandoning(String dataDirId) {
    var next = new TreeSet<>(abandoned);
    next.add(dataDirId);
    return new RecoveryHistory(generations, next);
  }

  RecoveryHistory founded(String group) {
    return generations.containsKey(group)
        ? with(group, new RecoveryGeneration(generations.get(group).groupId(), 0))
        : this;
  }
}
