package io.pekkoraft.internal.core.raft.feature;

import io.pekkoraft.internal.core.raft.feature.digest.ConsistencyCheck;
import io.pekkoraft.internal.core.raft.feature.digest.LeaderDigests;
import io.pekkoraft.internal.core.raft.feature.digest.QuarantineGuard;
import io.pekkoraft.internal.core.raft.feature.digest.ReplayCheck;
import io.pekkoraft.internal.core.raft.feature.digest.StateFingerprints;
import io.pekkoraft.internal.core.raft.feature.digest.StateRepair;
import io.pekkoraft.internal.core.raft.feature.disk.DiskStallDetector;
import io.pekkoraft.internal.core.raft.feature.disk.FullDiskReports;
import io.pekkoraft.internal.core.raft.feature.disk.FullDisks;
import io.pekkoraft.internal.core.raft.feature.disk.StalledLeaderTransfer;
import io.pekkoraft.internal.core.raft.feature.failover.LeaderWatch;
import io.pekkoraft.internal.core.raft.feature.failover.StaggeredElection;
import io.pekkoraft.internal.core.raft.feature.format.HeldFormat;
import io.pekkoraft.internal.core.raft.feature.format.LeaderFormat;
import io.pekkoraft.internal.core.raft.feature.leaderactor.FailingActorTransfer;
import io.pekkoraft.internal.core.raft.feature.leaderactor.LeaderActorFailures;
import io.pekkoraft.internal.core.raft.feature.leaderactor.LeaderReadiness;
import io.pekkoraft.internal.core.raft.feature.notification.NotificationPolls;
import io.pekkoraft.internal.core.raft.feature.repair.DataLoss;
import io.pekkoraft.internal.core.raft.feature.repair.FollowerRepair;
import io.pekkoraft.internal.core.raft.feature.repair.LeaderRepairs;
import io.pekkoraft.internal.core.raft.feature.roundtrip.StateRoundTrips;
import io.pekkoraft.internal.core.raft.feature.slow.ApplyBacklog;
import io.pekkoraft.internal.core.raft.feature.slow.LeaderBacklogs;
import io.pekkoraft.internal.core.raft.feature.slow.SlowHandlers;
import io.pekkoraft.internal.core.raft.feature.timer.LeaderTimers;
import io.pekkoraft.internal.core.raft.feature.version.LeaderVersion;
import io.pekkoraft.internal.core.raft.feature.version.ReadabilityReplies;
import io.pekkoraft.internal.core.raft.feature.version.VersionMismatch;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.CaptureState;
import io.pekkoraft.internal.core.raft.protocol.OpenSubscription;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Creates the features of one peer, and decides which features are active in each role. A feature
 * ({@link PeerFeature}) is functionality beyond the Raft paper, such as detecting a stalled disk or
 * repairing lost data.
 *
 * <p>The features in the fields of this class live as long as the peer and are active in every
 * role. The other features are created each time the peer becomes a follower or a leader.
 */
public final class PeerFeatures {
  private final Peer peer;
  private final PeerContext context;
  private final PeerState state;
  private final DataLoss dataLoss;
  private final DiskStallDetector diskStall;
  private final StateFingerprints fingerprints;
  private final QuarantineGuard quarantine;
  private final StateRepair stateRepair;
  private final ReplayCheck replayCheck;
  private final ConsistencyCheck consistencyCheck;
  private final StateRoundTrips roundTrips;
  private final NotificationPolls polls;
  private final VersionMismatch versionMismatch;
  private final HeldFormat heldFormat;
  private final StopSnapshot stopSnapshot;
  private final LeaderActorFailures actorFailures;
  private final SlowHandlers slowHandlers;
  private final ApplyBacklog backlog;

  /**
   * Creates the features that live as long as the peer.
   *
   * @param recovered the state that the peer has read from its journal (the storage for its term,
   *     vote and log)
   */
  public PeerFeatures(Peer peer, Recovered recovered) {
    this.peer = peer;
    this.context = peer.context();
    this.state = peer.state();
    this.dataLoss = new DataLoss(recovered, state, context.peerEventLog());
    this.diskStall = new DiskStallDetector(context, state, peer.persistence());
    this.fingerprints = new StateFingerprints(context, state, peer.applier(), peer.snapshots());
    this.quarantine =
        new QuarantineGuard(context, state, peer.applier(), peer.snapshots(), peer.trust());
    this.stateRepair =
        new StateRepair(
            context,
            state,
            peer.outbox(),
            peer.applier(),
            peer.applyRetry(),
            peer.snapshots(),
            peer.trust());
    this.replayCheck =
        new ReplayCheck(
            context, state, peer.applier(), peer.snapshots(), peer.trust(), fingerprints);
    this.consistencyCheck =
        new ConsistencyCheck(context, state, peer.outbox(), peer.trust(), fingerprints);
    this.roundTrips =
        new StateRoundTrips(context, peer.applier(), peer.snapshots(), peer.stateFault());
    this.versionMismatch = new VersionMismatch(state, peer.applier());
    this.heldFormat = new HeldFormat(context.upgrade(), peer.applier());
    this.polls =
        new NotificationPolls(
            context, state, peer.applier(), dataLoss, peer.trust(), versionMismatch::whyNotServing);
    this.stopSnapshot = new StopSnapshot(peer);
    this.slowHandlers = new SlowHandlers(context, peer.applier().monitor());
    this.backlog = new ApplyBacklog(context, state, peer.outbox(), peer.applyLoop());
    this.actorFailures = new LeaderActorFailures(context, state, peer.outbox());
    peer.readReplies().serve(OpenSubscription.class, () -> polls.open().value());
    var captures = new StateCaptures(context.format(), peer.applier().mutations());
    peer.readReplies().serveOnState(CaptureState.class, captures::capture);
  }

  /** Returns the features that a peer has in every role. */
  public PeerFeature ofAnyRole() {
    return withCommonFeatures();
  }

  /**
   * Creates the features of a follower.
   *
   * @param forgetLeader makes the peer a follower that has no known leader
   * @param mayBeInterimLeader returns true if the peer could be elected now, but could not serve
   *     clients as the leader, for example because it has lost its snapshot. If such a peer has
   *     entries that the other voters are missing, {@link FollowerRepair} lets it campaign, so that
   *     it can replicate them and then give up leadership
   * @param campaign makes the peer a pre-candidate
   */
  public PeerFeature ofFollower(
      Runnable forgetLeader, BooleanSupplier mayBeInterimLeader, Runnable campaign) {
    return withCommonFeatures(
        new FollowerRepair(context, state, dataLoss, peer.outbox(), mayBeInterimLeader, campaign),
        new FullDiskReports(context, state, peer.outbox()),
        new LeaderWatch(context, peer.leasePromise(), staggeredElection(), forgetLeader));
  }

  /**
   * The features of a leader. Two of them are also provided separately, because the diagnosis of
   * the peer's problems reads their state.
   *
   * @param all all features combined, which the leader role calls
   * @param digests the feature that compares the peers' states
   * @param fullDisks the feature that handles nearly full disks
   */
  public record LeaderFeatures(PeerFeature all, LeaderDigests digests, FullDisks fullDisks) {}

  /** Creates the features of a leader. */
  public LeaderFeatures ofLeader(LeaderParts leader) {
    var applier = peer.applier();
    var replicator = leader.replicator();
    var transfer = leader.transfer();
    var digests =
        new LeaderDigests(context, state, applier, peer.trust(), consistencyCheck, leader);
    var fullDisks = new FullDisks(context, state, replicator, leader.successors(), transfer);
    var all =
        withCommonFeatures(
            new LeaderFormat(context, state, applier, peer.leaderContact(), leader),
            new LeaderVersion(state, applier, peer.leaderContact(), replicator, transfer),
            new LeaderRepairs(
                state, peer.outbox(), peer.snapshots(), replicator, leader.successors(), transfer),
            new LeaderReadiness(context, state, applier, peer.trust(), replicator.firstOwnIndex()),
            new FailingActorTransfer(actorFailures, leader),
            new LeaderBacklogs(context, applier, peer.applyLoop(), leader),
            new LeaderTimers(context, state, applier, replicator, leader.commands(), transfer),
            new StalledLeaderTransfer(diskStall, leader.successors(), transfer),
            leader.commands().readability(),
            fullDisks,
            stateRepair.ofLeader(leader, digests),
            digests);
    return new LeaderFeatures(all, digests, fullDisks);
  }

  /**
   * Combines the role-specific features with the features that are active in every role. The
   * role-specific features come first, so that their message handlers take precedence.
   */
  private PeerFeature withCommonFeatures(PeerFeature... ofRole) {
    var common =
        Stream.of(
            dataLoss,
            diskStall,
            fingerprints,
            stateRepair,
            quarantine,
            replayCheck,
            consistencyCheck,
            roundTrips,
            polls,
            versionMismatch,
            new ReadabilityReplies(
                state, peer.outbox(), peer.applier(), peer.applier()::isOutdated),
            heldFormat,
            stopSnapshot,
            slowHandlers,
            backlog,
            actorFailures);
    return new CombinedFeatures(Stream.concat(Stream.of(ofRole), common));
  }

  private StaggeredElection staggeredElection() {
    return new StaggeredElection(context, state, peer.leaderContact(), peer.electionTimer());
  }

  /**
   * May shorten the first election timeout if the peer is the only voter or its group is new.
   * Called once, after the peer has become a follower for the first time.
   */
  public void onPeerStart() {
    // Keep the full timeout while the peer is bound by its promise to a leader not to vote or
    // become a candidate (see LeasePromise). This applies even if the peer is now the only voter.
    // The leader that received the promise may have been removed from the group, and may still
    // answer reads on the strength of that promise (thesis §6.4.1).
    if (!peer.leasePromise().isValid()) {
      staggeredElection().shortenFirstTimeout();
    }
  }

  /**
   * Rejects the waiting requests of subscribers, which poll for the values that the state machine
   * publishes (see {@link NotificationPolls}). Called once, when the peer stops.
   */
  public void onPeerStop() {
    polls.abandon();
  }

  // Accessors for the features that contribute to the peer's status or report its problems.

  public LeaderActorFailures leaderActorFailures() {
    return actorFailures;
  }

  public SlowHandlers slowHandlers() {
    return slowHandlers;
  }

  public ApplyBacklog backlog() {
    return backlog;
  }

  public QuarantineGuard quarantine() {
    return quarantine;
  }

  public DataLoss dataLoss() {
    return dataLoss;
  }

  public NotificationPolls polls() {
    return polls;
  }

  public DiskStallDetector diskStall() {
    return diskStall;
  }
}
