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
 * Chooses and performs the next step of moving a replica from one data directory (the source) to
 * another (the target). A data directory is the storage of one node. The {@link PlacementDriver}
 * calls this record repeatedly until the move has completed or is cancelled.
 *
 * <p>The new peer first catches up as a learner, and then replaces the old peer through a joint
 * configuration (§6), so the group never has fewer replicas than before. Each step is derived from
 * the group's committed configuration, so another driver can continue the move at any time.
 *
 * <p>A move without a source only adds a voter, and a move without a target only removes a voter.
 *
 * @param isTargetLost true if the new peer is not expected to catch up, for example because the
 *     target data directory has been unreachable for too long, or because its node does not have
 *     the group's state machine
 * @param successors the data directories, by their numbers in the {@link PlacementTable}, to which
 *     leadership should be transferred if the old peer is the leader, in order of preference
 * @param mayChangeVoters false to make the move wait before the step that changes the voters. Only
 *     a move in the group that stores the placement table has to wait. That group's voters also
 *     grant the leases that allow cluster members to keep running, and each node looks up these
 *     voters in its own saved copy of the table. The move therefore waits until a quorum of the
 *     voters has saved a copy that lists the move. Otherwise the old voters could keep granting
 *     leases without the new voters
 */
record ReplicaMove(
    Move move, boolean isTargetLost, List<Integer> successors, boolean mayChangeVoters) {
  private static final Step WAIT = new Report(StepResult.WAIT);

  /** The result of a step. */
  enum StepResult {
    /** The step has succeeded, and the next step can follow immediately. */
    CONTINUE,
    /**
     * The move cannot proceed now, for example because the new peer has not caught up. The driver
     * tries again later.
     */
    WAIT,
    /**
     * The move is complete: the group contains the new peer and no longer contains the old peer.
     */
    COMPLETED,
    /** The move is cancelled. The group does not contain the new peer. */
    CANCELLED
  }

  /**
   * The next action of a move: report a result without changing anything, change the group's
   * membership, or transfer its leadership.
   */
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
   * Performs the next step of the move. The future fails if the group rejects a change or does not
   * respond to it.
   *
   * @param storedMoves reads the current list of moves from the placement table, the replicated
   *     record of which nodes hold the replicas and which moves are in progress
   */
  CompletionStage<StepResult> step(
      RaftAdmin admin, Supplier<CompletionStage<List<Move>>> storedMoves) {
    return admin
        .status()
        .thenCompose(statuses ->
            confirmed(next(statuses), storedMoves)
                .thenCompose(step -> take(step, admin, statuses)));
  }

  /**
   * Returns the given step if it changes nothing, or if the stored placement table still lists the
   * move. Otherwise returns a step that waits.
   *
   * <p>The check is needed because a driver whose process was paused may still hold a move that
   * finished long ago, and a later move may have brought the replica back to the source.
   *
   * <p>The table must be checked after the group's configuration has been read. If another driver
   * then completes the move after the check, the configuration has a new version. This step's
   * membership change names the old version, so the group rejects it. If the move is cancelled
   * after the check, at most a learner is left behind.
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
   * Chooses the next step from the current state of the group.
   *
   * @param statuses the statuses of the group's peers that have responded
   */
  Step next(Map<PeerId, RaftStatus> statuses) {
    return GroupClients.committedConfiguration(statuses.values())
        .filter(committed -> isCurrent(committed, statuses))
        .map(committed ->
            move.hasTarget() ? addTarget(committed, statuses) : removeSource(committed, statuses))
        .orElse(WAIT);
  }

  /**
   * Returns true if a quorum of the configuration reports the same term as the leader that reported
   * the configuration. The check is needed because a deposed leader may still respond, with an
   * outdated configuration in which the move appears to be complete.
   */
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

  /**
   * Chooses the next step of a move that only removes a replica. The removal waits until a quorum
   * of the remaining voters responds, has caught up, and reports neither data loss nor a full disk.
   */
  private Step removeSource(VersionedConfiguration committed, Map<PeerId, RaftStatus> statuses) {
    if (!committed.configuration().contains(sourcePeer())) {
      return new Report(StepResult.COMPLETED);
    }
    var remaining = new TreeSet<>(committed.configuration().voters());
    remaining.remove(sourcePeer());
    var sound =
        remaining.stream()
            .map(statuses::get)
            .filter(peer ->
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
      // Transfer leadership first, because a leader that removes itself would leave the group
      // without a leader until the next election.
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

  /**
   * Transfers leadership to the first of the {@link #successors} that is a voter and has caught up.
   * If there is no such peer, or if that transfer fails and the old peer still leads, the leader
   * chooses the transfer target itself.
   */
  private CompletionStage<StepResult> transferLeadership(
      RaftAdmin admin, Map<PeerId, RaftStatus> statuses) {
    return successors.stream()
        .map(dataDir -> statuses.get(PlacementTable.peerOn(dataDir)))
        .filter(status -> status != null && status.isVoter() && status.hasCaughtUp())
        .findFirst()
        .map(status ->
            admin
                .transferLeadership(status.id())
                .thenApply(successor -> StepResult.CONTINUE)
                .exceptionallyCompose(failure -> transferIfSourceStillLeads(admin)))
        .orElseGet(() -> transferToAnyVoter(admin));
  }

  /**
   * Follows a failed leadership transfer with a transfer to any voter, but only if the old peer is
   * still the leader. The check is needed because a transfer that was reported as failed may still
   * have taken effect.
   */
  private CompletionStage<StepResult> transferIfSourceStillLeads(RaftAdmin admin) {
    return admin
        .status(sourcePeer())
        .thenCompose(source ->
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
