package io.pekkoraft.internal.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.raft.peer.Peer;
import io.pekkoraft.internal.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.raft.protocol.PeerMessage.DiskNearlyFull;
import io.pekkoraft.internal.raft.protocol.PeerMessage.EntryMissing;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.raft.protocol.PeerMessage.KeepChanges;
import io.pekkoraft.internal.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.raft.protocol.PeerMessage.Quiesce;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ReleaseLog;
import io.pekkoraft.internal.raft.protocol.PeerMessage.RepairReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.raft.protocol.PeerMessage.Wake;
import io.pekkoraft.internal.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.internal.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.raft.rules.election.StaggeredElection;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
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
  private final FollowerReads reads;
  private final SnapshotInstaller installer;
  private final FollowerQuiescence quiescence;
  private final FollowerRepair repair;
  private long answeredRound;
  private int blockedElections;

  Follower(Peer peer, RoleTransitions become, Optional<PeerId> leader) {
    super(peer, become);
    this.leader = leader;
    this.reads = new FollowerReads(context, state, peer.outbox(), peer.applier());
    this.installer = new SnapshotInstaller(context, state, peer.outbox(), peer.snapshots());
    this.repair = new FollowerRepair(state, peer.outbox(), context::nextNumber);
    this.quiescence =
        new FollowerQuiescence(
            context, state, peer.outbox(), peer.leaderContact(), peer.electionTimer());
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // Follow the leader.
            .onMessage(AppendEntries.class, this::onAppendEntries)
            .onMessage(InstallSnapshot.class, this::onInstallSnapshot)
            .onMessage(SnapshotProgress.ReceiveResult.class, this::onSnapshotReceiveResult)
            .onMessage(ReleaseLog.class, this::onReleaseLog)
            .onMessage(KeepChanges.class, this::onKeepChanges)
            .onMessage(ReadIndexReply.class, this::onReadIndexReply)
            .onMessage(Quiesce.class, this::onQuiesce)
            // Get lost data back from the leader.
            .onMessage(EntryMissing.class, this::onEntryMissing)
            .onMessage(RepairReply.class, this::onRepairReply)
            // Campaign when the leader is silent, is down, or asks for it.
            .onMessage(ElectionTimeout.class, this::onElectionTimer)
            .onMessage(PeerDown.class, this::onPeerDown)
            .onMessage(TimeoutNow.class, this::onTimeoutNow));
  }

  @Override
  void leave() {
    quiescence.end();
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

  /** Appends the leader's entries if this peer's log contains the position before them (§5.3). */
  private Role onAppendEntries(AppendEntries request) {
    peer.leasePromise().give(request.leaseNanos());
    if (!quiescence.predatesQuiesceRequest(request.round())) {
      quiescence.end();
      leaderSeen(request.from());
    }
    peer.applyLoop().recordLeaderCommit(request.commitIndex());
    reads.repeatRequest(request.from());
    if (context.isDiskFull()) {
      peer.outbox().sendNow(request.from(), new DiskNearlyFull(state.id(), state.term()));
    }
    repair.request(request.from());
    if (repair.awaitsBarrier()) {
      return this;
    }
    if (!state.log().contains(request.previous())) {
      repair.rejected(request.previous());
      reject(request.from(), rejection(request, request.round()));
      return this;
    }
    if (!request.entries().isEmpty() && peer.snapshots().mustRejectEntries()) {
      return rejectForMemory(request);
    }
    state.append(request.previous(), request.entries());
    if (!answerRound(request)) {
      // The leader counts this reply towards a quorum, so it must not leave before the entries
      // are durable (thesis §10.2.1).
      peer.outbox().sendWhenDurable(request.from(), acceptance(request, request.lastIndex()));
    }
    // The log is known to match the leader's only through the entries of this request. Later
    // entries may come from an earlier leader, even if their index is below the leader's commit
    // index.
    return commitThrough(request.commitIndex().min(request.lastIndex()));
  }

  /**
   * Rejects the entries for lack of memory. The rejection names index 0. Every log contains that
   * index, so the leader sees no conflict and leaves the follower's progress unchanged.
   */
  private Role rejectForMemory(AppendEntries request) {
    peer.snapshots().freeMemoryIfNeeded();
    reject(
        request.from(),
        new AppendRejected(
            state.id(),
            state.term(),
            LogIndex.ZERO,
            LogPosition.ORIGIN,
            request.round(),
            state.incarnation()));
    return commitThrough(request.commitIndex().min(request.previous().index()));
  }

  /**
   * Answers the first request of a new heartbeat round at once, and acknowledges only the entries
   * that are already durable. Otherwise a slow disk would look to the leader like a follower that
   * is down.
   *
   * @return whether a reply was sent that acknowledges all entries of the request
   */
  private boolean answerRound(AppendEntries request) {
    if (request.round() <= answeredRound || !peer.persistence().isDurable(state.replyBarrier())) {
      return false;
    }
    answeredRound = request.round();
    var onDisk = request.lastIndex().min(peer.persistence().durableIndex());
    peer.outbox().sendNow(request.from(), acceptance(request, onDisk));
    return onDisk.equals(request.lastIndex());
  }

  private AppendAccepted acceptance(AppendEntries request, LogIndex matched) {
    return new AppendAccepted(
        state.id(), state.term(), matched, request.round(), state.incarnation());
  }

  /**
   * Sends a rejection once the term, the vote and the lease promise are durable, because the
   * leader's lease may depend on this reply.
   */
  private void reject(PeerId leader, AppendRejected rejection) {
    if (peer.persistence().isDurable(state.replyBarrier())) {
      peer.outbox().sendNow(leader, rejection);
    } else {
      peer.outbox().sendWhenDurable(leader, rejection);
    }
  }

  private void leaderSeen(PeerId from) {
    peer.leaderContact().heard(from);
    peer.electionTimer().restart();
    quiescence.heard(from);
    if (leader.isEmpty()) {
      leader = Optional.of(from);
      become.publishRole();
    } else if (!leader.get().equals(from)) {
      throw twoLeaders(from);
    }
  }

  // The leader's snapshot (§7).

  private Role onInstallSnapshot(InstallSnapshot request) {
    quiescence.end();
    leaderSeen(request.from());
    peer.applyLoop().recordLeaderCommit(request.chunk().meta().position().index());
    if (!repair.awaitsBarrier()) {
      installer.onInstallSnapshot(request);
    }
    return this;
  }

  private Role onSnapshotReceiveResult(SnapshotProgress.ReceiveResult result) {
    if (installer.onReceiveResult(result, leader)) {
      onEntriesApplied();
    }
    return this;
  }

  private Role onKeepChanges(KeepChanges request) {
    peer.snapshots().workers().reader().tell(new SnapshotReader.KeepChanges(request.after()));
    return this;
  }

  private Role onReleaseLog(ReleaseLog release) {
    peer.persistence().retain(PeerPersistence.Retain.unpinned(release.through()));
    return this;
  }

  // Repair.

  /** Gives up the entries that it retains for other peers, because the leader has them too. */
  @Override
  Role onFileDamaged() {
    peer.persistence().retain(PeerPersistence.Retain.unpinned(peer.applier().lastApplied()));
    return super.onFileDamaged();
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

  private Role onEntryMissing(EntryMissing message) {
    repair.onEntryMissing(message);
    return this;
  }

  private Role onRepairReply(RepairReply reply) {
    repair.onRepairReply(reply);
    return this;
  }

  @Override
  Role onDurable() {
    repair.endIfCaughtUp();
    return this;
  }

  // Quiescence.

  private Role onQuiesce(Quiesce request) {
    peer.leasePromise().give(request.leaseNanos());
    if (!quiescence.predatesQuiesceRequest(request.round())) {
      leaderSeen(request.from());
      peer.applyLoop().recordLeaderCommit(request.last().index());
      if (state.log().contains(request.last())) {
        commitThrough(request.last().index());
      }
      quiescence.onQuiesce(
          request,
          reads.isWaiting() || installer.receiving().isPresent() || state.dataLoss().exists());
    }
    return this;
  }

  @Override
  boolean isQuiescent() {
    return quiescence.isQuiescent();
  }

  /**
   * Handles the failure detector's report that the leader is down. If the leader has certainly
   * stopped, the follower starts a staggered election as soon as its lease promise allows. If the
   * leader may only be slow or disconnected, only a quiescent follower reacts; other followers rely
   * on their election timer.
   */
  private Role onPeerDown(PeerDown report) {
    if (!quiescence.isAboutLeader(report, leader)) {
      return this;
    }
    // The report may have been deferred until the end of a lease promise (see below), and the
    // leader's node may have answered again meanwhile.
    var hasEnded = report.hasEnded() && !quiescence.hasSameUid(report.peer());
    if (hasEnded && !peer.leasePromise().isValid()) {
      var nextRole = become.toFollowerWithoutLeader();
      peer.electionTimer()
          .restartAfterLeaderEnded(
              context.settings().electionTimeout(), placeAmongCandidates(report.peer()));
      return nextRole;
    }
    if (hasEnded) {
      context.timers().startSingleTimer(report, report, peer.leasePromise().remaining());
    }
    if (quiescence.isQuiescent()) {
      wakeLeader();
      if (!peer.leaderContact().isRecent() && !peer.leasePromise().isValid()) {
        peer.electionTimer().restartStaggered(placeAmongCandidates(report.peer()));
      }
    }
    return this;
  }

  /** How many of the remaining voters become candidates before this peer. */
  private int placeAmongCandidates(PeerId formerLeader) {
    var candidates = new TreeSet<>(state.configuration().voters());
    candidates.remove(formerLeader);
    return StaggeredElection.place(state.group(), candidates, state.id());
  }

  @Override
  void onLeaderlessPeer(PeerId from) {
    if (quiescence.isQuiescent() && isMember(from)) {
      if (!leader.equals(Optional.of(from)) && quiescence.assumesLeaderIsAlive(leader)) {
        // The leader's node still answers. Give the leader an election timeout to send a message
        // before this peer grants votes to another peer.
        peer.leaderContact().resetSilence();
      }
      wakeLeader();
    }
  }

  @Override
  void onRefusal() {
    wakeLeader();
  }

  private void wakeLeader() {
    if (quiescence.isQuiescent()) {
      quiescence.end();
      leader.ifPresent(it -> peer.outbox().sendNow(it, new Wake(state.id(), state.term())));
    }
  }

  // Reads.

  @Override
  void onRead(ReadRequest<?> request) {
    var consistency = request.consistency();
    if (consistency instanceof ReadConsistency.Linearizable
        || consistency instanceof ReadConsistency.Lease
        || state.dataLoss().exists()
        || peer.otherGroupDetector().isExpectedByOtherGroup()) {
      refuse(request);
    } else if (reads.isFreshEnough(consistency)) {
      answer(request);
    } else if (leader.isEmpty()
        || state.hasIncarnationMismatch()
        || peer.applyRetry().failedEntry().isPresent()) {
      refuse(request);
    } else if (reads.isFull()) {
      refuseAsOverloaded(request);
    } else {
      wakeLeader();
      reads.add(request);
    }
  }

  @Override
  Role onFlush() {
    reads.requestIndex(leader);
    return super.onFlush();
  }

  private Role onReadIndexReply(ReadIndexReply reply) {
    reads.onReadIndexReply(reply, leader);
    reads.answerApplied(this::answer);
    return this;
  }

  @Override
  void onEntriesApplied() {
    reads.answerApplied(this::answer);
  }

  /**
   * Redirects the waiting reads to the leader, because this peer can't answer them while it fails
   * to apply an entry.
   */
  @Override
  void onApplyFailed() {
    reads.abandon(leader);
  }

  // Leadership.

  /** The leader asks this peer to become a candidate at once (thesis §3.10). */
  private Role onTimeoutNow(TimeoutNow request) {
    // A peer that cannot apply a committed entry must not take over. The leader may transfer
    // leadership because it cannot apply the entry either.
    return peer.mayCampaign() && peer.applyRetry().failedEntry().isEmpty()
        ? become.toCandidateByTransfer()
        : this;
  }

  /**
   * Becomes a pre-candidate; a quiescent follower first wakes its leader instead. A peer that must
   * not become a candidate, such as a learner, stays a follower. Such a peer forgets its leader,
   * which may be down, so that clients are no longer redirected to that leader.
   */
  @Override
  Role onElectionTimeout() {
    if (quiescence.isQuiescent()) {
      wakeLeader();
      return this;
    }
    if (peer.mayCampaign()) {
      return super.onElectionTimeout();
    }
    wakeOtherVoters();
    if (leader.isPresent()) {
      return become.toFollowerWithoutLeader();
    }
    peer.electionTimer().restart();
    return this;
  }

  /**
   * Sends {@code Wake} to all other voters, in case one of them is a quiescent leader. A peer that
   * may become a candidate does not need this, because its pre-vote requests wake the leader.
   */
  private void wakeOtherVoters() {
    if (context.settings().quiescence().isOn() && isMember(state.id())) {
      var wake = new Wake(state.id(), state.term());
      state.otherVoters().forEach(voter -> peer.outbox().sendNow(voter, wake));
    }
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

  @Override
  boolean mayHaveActiveLeader() {
    return quiescence.assumesLeaderIsAlive(leader)
        || leader.isPresent() && peer.leaderContact().isRecent()
        || super.mayHaveActiveLeader();
  }

  @Override
  Role awaitElection() {
    peer.electionTimer().restart();
    return this;
  }
}
