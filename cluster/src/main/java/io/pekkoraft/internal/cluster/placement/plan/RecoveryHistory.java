package io.pekkoraft.internal.cluster.placement.plan;

import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The part of the {@link PlacementTable} that records the results of loss-of-quorum recoveries.
 * Such a recovery (see {@link QuorumRecovery}) continues a Raft group from one surviving replica
 * under a new group id. Nodes use this record to recognize the replicas with an earlier group id
 * and the data directories that a recovery has given up. A data directory holds the data of one
 * node, and identifies that data even if the node's address changes.
 *
 * @param generations the latest {@link RecoveryGeneration} of each group that has been recovered,
 *     by group name. In a cluster, machine groups, which run the application's own state machines,
 *     are normally bootstrapped by the same mechanism, and then also have an entry
 * @param abandoned the ids of the data directories that a recovery has declared permanently lost,
 *     and that must not be used again
 */
public record RecoveryHistory(
    SortedMap<String, RecoveryGeneration> generations, SortedSet<String> abandoned) {
  static final RecoveryHistory NONE =
      new RecoveryHistory(Collections.emptySortedMap(), Collections.emptySortedSet());

  /**
   * Identifies the new Raft group that continues a group that has lost its quorum, under the same
   * name.
   *
   * @param groupId the id of the new group. Replicas with any other group id are outdated
   * @param founder the data directory that bootstraps the new group from its replica, given by the
   *     number that the placement table has assigned to the directory. It is set to 0 once the
   *     bootstrap is known to have succeeded, normally when a further replica has been added to the
   *     group, so that the group is never bootstrapped twice
   */
  public record RecoveryGeneration(long groupId, int founder) {}

  RecoveryHistory with(String group, RecoveryGeneration generation) {
    var next = new TreeMap<>(generations);
    next.put(group, generation);
    return new RecoveryHistory(next, abandoned);
  }

  /** Returns a copy that keeps the recovery generations of only the given groups. */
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
