package io.pekkoraft.internal.placement.driver;

import io.pekkoraft.MembershipChange;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.PlacementTable.Move;
import io.pekkoraft.javadsl.RaftAdmin;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Moves a replica of a group: the new peer catches up as a learner, and then replaces the old peer
 * through a joint configuration (§6). So the group never has fewer replicas than before. Each step
 * starts from the group's committed configuration, so another driver can continue the move at any
 * time.
 *
 * @param isTargetLost whether the target data directory is lost, so that its peer will not catch up
 * @param successors the directories that should take over if the old peer leads, the best one first
 */
record ReplicaMove(GroupClients groups, Move move, boolean isTargetLost, List<Integer> successors) {
  /** The result of a step. */
  enum StepResult {
    /** The step has succeeded, and the next step can follow at once. */
    CONTINUE,
    /** The new peer or the group is not ready yet. */
    WAIT,
    /** The group has the new peer and not the old one. */
    COMPLETED,
    /** The group will not get the new peer. */
    CANCELLED
  }

  private PeerId sourcePeer() {
    return PlacementTable.peerOn(move.from());
  }

  private PeerId targetPeer() {
    return PlacementTable.peerOn(move.to());
  }

  /** Takes the next step. The future fails when the group refuses a change or does not answer. */
  CompletionStage<StepResult> step() {
    return admin()
        .status()
        .thenCompose(
            statuses ->
                GroupClients.committedConfiguration(statuses.values())
                    .map(committed -> step(committed, statuses))
                    .orElseGet(() -> resultOf(StepResult.WAIT)));
  }

  private RaftAdmin admin() {
    return groups.of(move.group()).admin();
  }

  private CompletionStage<StepResult> step(
      VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    var configuration = committed.configuration();
    var isTargetVoter = configuration.voters().contains(targetPeer());
    if (isTargetVoter && !configuration.contains(sourcePeer())) {
      return resultOf(StepResult.COMPLETED);
    }
    if (!isTargetVoter && isTargetLost) {
      return configuration.contains(targetPeer())
          ? change(committed.change().remove(targetPeer()), StepResult.CANCELLED)
          : resultOf(StepResult.CANCELLED);
    }
    var target = statuses.get(targetPeer());
    if (target == null || target.role() == RaftStatus.Role.RECOVERING) {
      return resultOf(StepResult.WAIT);
    }
    if (!configuration.contains(targetPeer())) {
      return change(committed.change().addLearner(targetPeer()), StepResult.CONTINUE);
    }
    if (!target.lastApplied().isAtLeast(committed.version()) || !target.hasCaughtUp()) {
      return resultOf(StepResult.WAIT);
    }
    var source = statuses.get(sourcePeer());
    if (source != null && source.isLeader() && configuration.voters().size() > 1) {
      // A leader that removes itself would leave the group without a leader until an election.
      return transferLeadership(statuses);
    }
    return replaceVoter(committed);
  }

  /** The leader chooses its successor if none of the {@link #successors} takes over. */
  private CompletionStage<StepResult> transferLeadership(Map<PeerId, RaftStatus> statuses) {
    return successors.stream()
        .map(dataDir -> statuses.get(PlacementTable.peerOn(dataDir)))
        .filter(status -> status != null && status.isVoter() && status.hasCaughtUp())
        .findFirst()
        .map(
            status ->
                admin()
                    .transferLeadership(status.id())
                    .thenApply(successor -> StepResult.CONTINUE)
                    .exceptionallyCompose(failure -> transferIfSourceStillLeads()))
        .orElseGet(this::transferToAnyVoter);
  }

  /** A transfer that has failed with an unknown outcome may have taken effect. */
  private CompletionStage<StepResult> transferIfSourceStillLeads() {
    return admin()
        .status(sourcePeer())
        .thenCompose(
            source ->
                source.filter(RaftStatus::isLeader).isPresent()
                    ? transferToAnyVoter()
                    : resultOf(StepResult.WAIT));
  }

  private CompletionStage<StepResult> transferToAnyVoter() {
    return admin().transferLeadership().thenApply(successor -> StepResult.CONTINUE);
  }

  private static CompletionStage<StepResult> resultOf(StepResult result) {
    return CompletableFuture.completedStage(result);
  }

  private CompletionStage<StepResult> replaceVoter(VersionedConfiguration committed) {
    var change = committed.change();
    if (!committed.configuration().voters().contains(targetPeer())) {
      change = change.add(targetPeer());
    }
    if (committed.configuration().contains(sourcePeer())) {
      change = change.remove(sourcePeer());
    }
    return change(change, StepResult.COMPLETED);
  }

  private CompletionStage<StepResult> change(MembershipChange change, StepResult result) {
    return admin().changeMembership(change).thenApply(changed -> result);
  }
}
