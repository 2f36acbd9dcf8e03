package io.pekkoraft.internal.placement;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.placement.driver.GroupClients;
import io.pekkoraft.internal.placement.node.PlacementView;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the old groups of a regrouping until each replica of the new ones has applied its opening,
 * unless its data directory is lost. Until then, a quorum that fails could leave only a replica
 * that lacks the end of its copy. Thread-safe.
 */
final class OpeningCheck {
  private final PlacementView view;
  private final GroupClients groups;

  /**
   * The end of each new group's log when it was first seen open, by the group's id. Under load, all
   * replicas would never reach the present end at once.
   */
  private final Map<GroupId, Target> targets = new ConcurrentHashMap<>();

  /** A later leader may have a shorter log, which still has all that was committed. */
  private record Target(Term term, LogIndex index) {}

  OpeningCheck(PlacementView view, GroupClients groups) {
    this.view = view;
    this.groups = groups;
  }

  /** See {@link Placement#haveAllReplicasOpened}. */
  CompletionStage<Boolean> passes(Change change) {
    var table = view.table().orElseThrow();
    var answers =
        change.to().numbers().stream()
            .map(PlacementTable::groupName)
            .map(
                group ->
                    groups
                        .of(group)
                        .admin()
                        .status()
                        .thenApply(all -> passes(expected(table, group), all)))
            .toList();
    return Stages.all(answers)
        .thenApply(
            all -> {
              var haveAll = !all.contains(false);
              if (haveAll && targets.size() > change.to().count()) {
                targets.clear(); // It has groups of an earlier regrouping.
              }
              return haveAll;
            });
  }

  private static List<PeerId> expected(PlacementTable table, String group) {
    return table.groups().get(group).stream()
        .filter(dataDir -> !table.dataDirs().get(dataDir).state().isLost())
        .map(PlacementTable::peerOn)
        .toList();
  }

  boolean passes(List<PeerId> voters, Map<PeerId, RaftStatus> statuses) {

    return GroupPeers.leaderAmong(statuses.values())
        .map(
            leader ->
                targets
                    .merge(
                        leader.groupId(),
                        new Target(leader.term(), leader.lastIndex()),
                        (known, seen) -> known.term().equals(seen.term()) ? known : seen)
                    .index())
        .filter(
            index ->
                voters.stream()
                    .map(statuses::get)
                    .allMatch(voter -> voter != null && voter.lastApplied().isAtLeast(index)))
        .isPresent();
  }
}
