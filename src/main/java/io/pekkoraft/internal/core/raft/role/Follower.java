package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Timers;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiskNearlyFull;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.EntryMissing;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReleaseLog;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.election.StaggeredElection;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Accepts entries from the current leader; becomes a pre-candidate when the election timer expires
 * (§5.2).
 */
final class Follower extends Role {
  /** The peers with a state get this many attempts to elect a leader among themselves. */
  private static final int MAX_BLOCKED_ELECTIONS = 3;

  private Optional<PeerId> leader;
  private final AppendReplies replies;
  private final FollowerReads reads;
  private final SnapshotInstaller installer;
  private final FollowerRepair repair;

  /**
   * The uid of the leader's node, once the failure detector knows it. A different uid means that
   * the node was restarted, so that its peer no longer leads.
   */
  private OptionalLong leaderUid = OptionalLong.empty();

  private int blockedElections;

  Follower(Peer peer, RoleTransitions become, Optional<PeerId> leader) {
    super(peer, become);
    this.leader = leader;
    this.replies =
        new AppendReplies(
            state, peer.outbox(), peer.persistence(), peer.applier().supportedVersion());
    this.reads =
        new FollowerReads(context, state, peer.outbox(), peer.applier(), peer.readReplies());
    this.installer = new SnapshotInstaller(context, state, peer.outbox(), peer.snapshots());
    this.repair = new FollowerRepair(state, peer.outbox(), context::nextNumber);
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // Follow the leader.
            .onMessage(AppendEntries.class, this::onAppendEntries)
            .onMessage(InstallSnapshot.class, stay(this::onInstallSnapshot))
            .onMessage(SnapshotProgress.ReceiveResult.class, stay(this::onSnapshotReceiveResult))
            .onMessage(ReleaseLog.class, stay(this::onReleaseLog))
            .onMessage(ReadIndexReply.class, stay(reply -> reads.onReadIndexReply(reply, leader)))
            // Get lost data back from the leader.
            .onMessage(EntryMissing.class, stay(repair::onEntryMissing))
            .onMessage(RepairReply.class, stay(repair::onRepairReply))
            // Campaign when the leader is silent, is down, or asks for it.
            .onMessage(ElectionTimeout.class, this::onElectionTimer)
            .onMessage(PeerDown.class, this::onPeerDown)
            .onMessage(TimeoutNow.class, this::onTimeoutNow));
  }

  @Override
  void leave() {
    context.failureDetector().unwatchAll();
    abandonRequests();
  }

  @Override
  void abandonRequests() {
    reads.abandon(Optional.empty());
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.FOLLOWER;
  }

  @Override
  Optional<PeerId> leader() {
    return leader;
  }

  @Override
  Optional<LogPosition> incomingSnapshot() {
    return installer.receiving();
  }

  @Override
  double incomingSnapshotProgress() {
    return installer.progress();
  }

  /** The receiver's rules for AppendEntries in Figure 2. */
  private Role onAppendEntries(AppendEntries request) {
    heardFromLeader(request);
    if (repair.awaitsBarrier()) {
      return this; // Beyond the paper: a peer that has lost data acknowledges nothing yet.
    }
    // 1. A request of an older term is rejected (§5.1): TermCheck has done that.
    // 2. A request is rejected unless the log contains the position before its entries (§5.3).
    if (!state.log().contains(request.previous())) {
      repair.rejected(request.previous());
      replies.reject(request);
      return this;
    }
    if (!request.entries().isEmpty() && peer.snapshots().mustRejectEntries()) {
      return rejectForMemory(request);
    }
    // 3. An entry that conflicts with a new one is deleted, with all entries after it (§5.3).
    // 4. The entries that the log lacks are appended.
    state.append(request.previous(), request.entries());
    replies.accept(request);
    // 5. The commit index follows the leader's, but not beyond the entries of this request. Only
    // these are known to match the leader's log; later ones may come from an earlier leader.
    return commitThrough(request.commitIndex().min(request.lastIndex()));
  }

  /** Beyond the paper. The follower still commits what it has, so that it can free memory. */
  private Role rejectForMemory(AppendEntries request) {
    peer.snapshots().freeMemoryIfNeeded();
    replies.rejectForMemory(request);
    return commitThrough(request.commitIndex().min(request.previous().index()));
  }

  /** What follows from any {@code AppendEntries} of the leader, whether it is accepted or not. */
  private void heardFromLeader(AppendEntries request) {
    peer.leasePromise().give(request.leaseNanos());
    recognizeLeader(request);
    peer.applyLoop().recordLeaderCommit(request.commitIndex());
    // These messages to the leader may be lost. The leader's heartbeats serve as their retry timer.
    reads.repeatRequest(request.from());
    reads.refresh(request);
    if (context.isDiskFull()) {
      peer.outbox().sendNow(request.from(), new DiskNearlyFull(state.id(), state.term()));
    }
    repair.request(request.from());
  }

  /** Follows the sender, and restarts the election timer (§5.2). */
  private void recognizeLeader(FromLeader message) {
    var from = message.from();
    peer.leaderContact().heard(from);
    peer.electionTimer().restart();
    watchLeader(from);
    if (leader.isEmpty()) {
      leader = Optional.of(from);
      become.publishRole();
    } else if (!leader.get().equals(from)) {
      throw twoLeaders(from);
    }
  }

  /** Asks the failure detector to report when the leader's process stops. */
  private void watchLeader(PeerId from) {
    if (leaderUid.isEmpty()) {
      var detector = context.failureDetector();
      leaderUid = detector.uid(from);
      leaderUid.ifPresent(uid -> detector.watch(from, uid, context.actor().getSelf().narrow()));
    }
  }

  // Elections (§5.2).

  /**
   * Becomes a pre-candidate. A peer that must not become a candidate, such as a learner, stays a
   * follower. Such a peer forgets its leader, which may be down, so that clients are no longer
   * redirected to that leader.
   */
  @Override
  Role onElectionTimeout() {
    if (leader.filter(peer.leaderContact()::hasMissedHeartbeatsInJump).isPresent()) {
      peer.electionTimer().restart();
      return this;
    }
    if (peer.mayCampaign()) {
      return super.onElectionTimeout();
    }
    if (leader.isPresent()) {
      return become.toFollowerWithoutLeader();
    }
    peer.electionTimer().restart();
    return this;
  }

  @Override
  Role awaitElection() {
    peer.electionTimer().restart();
    return this;
  }

  @Override
  boolean mayHaveActiveLeader() {
    return leader.isPresent() && peer.leaderContact().isRecent()
        || leader.filter(peer.leaderContact()::hasMissedHeartbeatsInJump).isPresent()
        || super.mayHaveActiveLeader();
  }

  /** The leader asks this peer to become a candidate at once (thesis §3.10). */
  private Role onTimeoutNow(TimeoutNow request) {
    // A peer that cannot apply a committed entry must not take over. The leader may transfer
    // leadership because it cannot apply the entry either.
    return peer.mayCampaign() && peer.applyRetry().failedEntry().isEmpty()
        ? become.toCandidateByTransfer()
        : this;
  }

  /**
   * Handles the failure detector's report that the leader is down. If the leader has certainly
   * stopped, the follower starts a staggered election as soon as its lease promise allows. If the
   * leader may only be slow or disconnected, the follower relies on its election timer.
   */
  private Role onPeerDown(PeerDown report) {
    if (!leader.equals(Optional.of(report.peer()))
        || !leaderUid.equals(OptionalLong.of(report.uid()))) {
      return this;
    }
    // The report may have been deferred until the end of a lease promise (see below), and the
    // leader's node may have answered again meanwhile.
    var hasEnded =
        report.hasEnded() && !context.failureDetector().uid(report.peer()).equals(leaderUid);
    if (hasEnded && !peer.leasePromise().isValid()) {
      var nextRole = become.toFollowerWithoutLeader();
      peer.electionTimer()
          .restartAfterLeaderEnded(
              context.settings().electionTimeout(), placeAmongCandidates(report.peer()));
      return nextRole;
    }
    if (hasEnded) {
      var wait = Timers.atLeastANanosecond(peer.leasePromise().remaining());
      context.timers().startSingleTimer(report, report, wait);
    }
    return this;
  }

  /** How many of the remaining voters become candidates before this peer. */
  private int placeAmongCandidates(PeerId formerLeader) {
    var candidates = new TreeSet<>(state.configuration().voters());
    candidates.remove(formerLeader);
    return StaggeredElection.place(state.group(), candidates, state.id());
  }

  // The leader's snapshot (§7).

  /** {@link SnapshotInstaller} has the rules of Figure 13. */
  private void onInstallSnapshot(InstallSnapshot request) {
    recognizeLeader(request);
    peer.applyLoop().recordLeaderCommit(request.chunk().meta().position().index());
    if (!repair.awaitsBarrier()) {
      installer.onInstallSnapshot(request);
    }
  }

  private void onSnapshotReceiveResult(SnapshotProgress.ReceiveResult result) {
    if (installer.onReceiveResult(result, leader)) {
      onEntriesApplied();
      peer.polls().onApplied();
    }
  }

  private void onReleaseLog(ReleaseLog release) {
    peer.persistence().retain(PeerPersistence.Retain.unpinned(release.through()));
  }

  // Repair.

  /** Gives up the entries that it retains for other peers, because the leader has them too. */
  @Override
  void onRenewSnapshot() {
    peer.persistence().retain(PeerPersistence.Retain.unpinned(peer.applier().lastApplied()));
    super.onRenewSnapshot();
  }

  /** Campaigns to become an {@link InterimLeader} if no election succeeds without its log. */
  @Override
  Role onPreVote(PreVote request) {
    super.onPreVote(request);
    var blocks =
        leader.isEmpty()
            && !mayHaveActiveLeader()
            && peer.mayBeInterimLeader()
            && repair.hasEntriesFor(request);
    return blocks && ++blockedElections >= MAX_BLOCKED_ELECTIONS ? become.toPreCandidate() : this;
  }

  @Override
  Role onDurable() {
    repair.endIfCaughtUp();
    return this;
  }

  // Reads.

  @Override
  void onReadThatNeedsLeader(ReadRequest<?> request) {
    var consistency = request.consistency();
    if (consistency instanceof ReadConsistency.Linearizable
        || consistency instanceof ReadConsistency.Lease
        || leader.isEmpty()
        || state.hasIncarnationMismatch()
        || peer.applyRetry().failedEntry().isPresent()) {
      refuse(request);
    } else if (reads.isFull()) {
      peer.readReplies().refuseAsOverloaded(request);
    } else {
      reads.add(request);
    }
  }

  @Override
  Role onFlush() {
    reads.requestIndex(leader);
    return super.onFlush();
  }

  @Override
  void onEntriesApplied() {
    reads.answerApplied();
  }

  /**
   * Redirects the waiting reads to the leader, because this peer can't answer them while it fails
   * to apply an entry.
   */
  @Override
  void onApplyFailed() {
    reads.abandon(leader);
  }

  /**
   * Refuses the waiting reads, because a peer with an incarnation mismatch receives no more
   * entries.
   */
  @Override
  Role onOwnIncarnationMismatch() {
    reads.abandon(leader);
    return this;
  }
}
