package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.javadsl.RaftAdmin;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Moves a replica of a group: the new peer catches up as a learner, and then replaces the old peer
 * through a joint configuration (§6). So the group never has fewer replicas than before. Each step
 * starts from the group's committed configuration, so another driver can continue the move at any
 * time.
 *
 * <p>A move without a source only adds a voter, and one without a target only removes one.
 *
 * @param isTargetLost whether the target data directory is lost, so that its peer will not catch up
 * @param successors the directories that should take over if the old peer leads, the best one first
 * @param mayChangeVoters false to stop before the step that changes the voters
 */
record ReplicaMove(
    Move move, boolean isTargetLost, List<Integer> successors, boolean mayChangeVoters) {
  private static final Step WAIT = new Report(StepResult.WAIT);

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

  /** What a move does next. */
  sealed interface Step {}

  record Report(StepResult result) implements Step {}

  record Change(MembershipChange change, StepResult result) implements Step {}

  record TransferLeadership() implements Step {}

  private PeerId sourcePeer() {
    return PlacementTable.peerOn(move.from());
  }

  private PeerId targetPeer() {
    return PlacementTable.peerOn(move.to());
  }

  /**
   * Takes the next step. The future fails when the group refuses a change or does not answer.
   *
   * @param storedMoves reads the moves of the table in the placement group
   */
  CompletionStage<StepResult> step(
      RaftAdmin admin, Supplier<CompletionStage<List<Move>>> storedMoves) {
    return admin
        .status()
        .thenCompose(
            statuses ->
                confirmed(next(statuses), storedMoves)
                    .thenCompose(step -> take(step, admin, statuses)));
  }

  /**
   * A driver that was paused may know a move that has long ended, and been reversed. So the move
   * must be in the table after the configuration was read. If it completes later, it has changed
   * that configuration, and the group refuses the step. If it is cancelled, at most a learner
   * stays.
   */
  CompletionStage<Step> confirmed(Step step, Supplier<CompletionStage<List<Move>>> storedMoves) {
    return step instanceof Report
        ? CompletableFuture.completedStage(step)
        : storedMoves.get().thenApply(moves -> moves.contains(move) ? step : WAIT);
  }

  private CompletionStage<StepResult> take(
      Step step, RaftAdmin admin, Map<PeerId, RaftStatus> statuses) {
    if (step instanceof Change change) {
      return admin.changeMembership(change.change()).thenApply(changed -> change.result());
    }
    return step instanceof Report report
        ? resultOf(report.result())
        : transferLeadership(admin, statuses);
  }

  /**
   * @param statuses of the peers that answer
   */
  Step next(Map<PeerId, RaftStatus> statuses) {
    return GroupClients.committedConfiguration(statuses.values())
        .filter(committed -> isCurrent(committed, statuses))
        .map(
            committed ->
                move.hasTarget()
                    ? addTarget(committed, statuses)
                    : removeSource(committed, statuses))
        .orElse(WAIT);
  }

  /** A deposed leader may still answer, with a configuration in which the move seems complete. */
  private static boolean isCurrent(
      VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    var term = GroupPeers.leaderAmong(statuses.values()).orElseThrow().term();
    return committed
        .configuration()
        .isQuorum(
            statuses.values().stream()
                .filter(peer -> peer.term().equals(term))
                .map(RaftStatus::id)
                .collect(Collectors.toSet()));
  }

  private Step addTarget(VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    var configuration = committed.configuration();
    var isTargetVoter = configuration.voters().contains(targetPeer());
    if (isTargetVoter && !configuration.contains(sourcePeer())) {
      return new Report(StepResult.COMPLETED);
    }
    if (!isTargetVoter && isTargetLost) {
      return configuration.contains(targetPeer())
          ? new Change(committed.change().remove(targetPeer()), StepResult.CANCELLED)
          : new Report(StepResult.CANCELLED);
    }
    var target = statuses.get(targetPeer());
    if (target == null || target.role() == RaftStatus.Role.RECOVERING) {
      return WAIT;
    }
    if (!configuration.contains(targetPeer())) {
      return new Change(committed.change().addLearner(targetPeer()), StepResult.CONTINUE);
    }
    if (!target.lastApplied().isAtLeast(committed.version()) || !target.hasCaughtUp()) {
      return WAIT;
    }
    return changeVoters(committed, statuses);
  }

  /** Waits until a quorum of the remaining voters answers and has the group's data. */
  private Step removeSource(VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    if (!committed.configuration().contains(sourcePeer())) {
      return new Report(StepResult.COMPLETED);
    }
    var remaining = new TreeSet<>(committed.configuration().voters());
    remaining.remove(sourcePeer());
    var sound =
        remaining.stream()
            .map(statuses::get)
            .filter(
                peer ->
                    peer != null
                        && peer.isVoter()
                        && peer.hasCaughtUp()
                        && !peer.diskFull()
                        && peer.dataLoss().isEmpty())
            .count();
    return 2 * sound > remaining.size() ? changeVoters(committed, statuses) : WAIT;
  }

  private Step changeVoters(VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    if (!mayChangeVoters) {
      return WAIT;
    }
    var configuration = committed.configuration();
    var source = statuses.get(sourcePeer());
    if (source != null && source.isLeader() && configuration.voters().size() > 1) {
      // A leader that removes itself would leave the group without a leader until an election.
      return new TransferLeadership();
    }
    var change = committed.change();
    if (move.hasTarget() && !configuration.voters().contains(targetPeer())) {
      change = change.add(targetPeer());
    }
    if (configuration.contains(sourcePeer())) {
      change = change.remove(sourcePeer());
    }
    return new Change(change, StepResult.COMPLETED);
  }

  /** The leader chooses its successor if none of the {@link #successors} takes over. */
  private CompletionStage<StepResult> transferLeadership(
      RaftAdmin admin, Map<PeerId, RaftStatus> statuses) {
    return successors.stream()
        .map(dataDir -> statuses.get(PlacementTable.peerOn(dataDir)))
        .filter(status -> status != null && status.isVoter() && status.hasCaughtUp())
        .findFirst()
        .map(
            status ->
                admin
                    .transferLeadership(status.id())
                    .thenApply(successor -> StepResult.CONTINUE)
                    .exceptionallyCompose(failure -> transferIfSourceStillLeads(admin)))
        .orElseGet(() -> transferToAnyVoter(admin));
  }

  /** A transfer that has failed with an unknown outcome may have taken effect. */
  private CompletionStage<StepResult> transferIfSourceStillLeads(RaftAdmin admin) {
    return admin
        .status(sourcePeer())
        .thenCompose(
            source ->
                source.filter(RaftStatus::isLeader).isPresent()
                    ? transferToAnyVoter(admin)
                    : resultOf(StepResult.WAIT));
  }

  private CompletionStage<StepResult> transferToAnyVoter(RaftAdmin admin) {
    return admin.transferLeadership().thenApply(successor -> StepResult.CONTINUE);
  }

  private static CompletionStage<StepResult> resultOf(StepResult result) {
    return CompletableFuture.completedStage(result);
  }
}
