package io.pekkoraft.internal.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogEntry;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.raft.leader.FullDisks;
import io.pekkoraft.internal.raft.leader.LeaderCommands;
import io.pekkoraft.internal.raft.leader.LeaderMembership;
import io.pekkoraft.internal.raft.leader.LeaderQuiescence;
import io.pekkoraft.internal.raft.leader.LeaderReads;
import io.pekkoraft.internal.raft.leader.LeaderRepairs;
import io.pekkoraft.internal.raft.leader.LeaderSessions;
import io.pekkoraft.internal.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.raft.leader.PreferredLeaderPolicy;
import io.pekkoraft.internal.raft.leader.Replicator;
import io.pekkoraft.internal.raft.peer.Peer;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ContinueCopy;
import io.pekkoraft.internal.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.raft.protocol.PeerMessage.DiskNearlyFull;
import io.pekkoraft.internal.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.QuiesceAck;
import io.pekkoraft.internal.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.raft.protocol.PeerMessage.RepairRequest;
import io.pekkoraft.internal.raft.protocol.PeerMessage.Reply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.SnapshotRequest;
import io.pekkoraft.internal.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.raft.rules.apply.StateDigestComparison;
import io.pekkoraft.internal.raft.rules.diagnosis.PeerFacts;
import io.pekkoraft.internal.raft.rules.replication.CommitRule;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.SessionRequest;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.StatusReply;
import org.slf4j.event.Level;

/**
 * Appends commands to its log, replicates them, and commits the entries that a quorum has stored
 * (§5.3, §5.4.2). The leader writes entries to its own disk in parallel with replication (thesis
 * §10.2.1).
 */
final class Leader extends Role {
  private final Term term;
  private final Replicator replicator;
  private final LeaderCommands commands;
  private final LeaderSessions sessions;
  private final LeaderReads reads;
  private final LeadershipTransfer transfer;
  private final PreferredLeaderPolicy preferredLeaderPolicy;
  private final LeaderMembership membership;
  private final LeaderQuiescence quiescence;
  private final LeaderRepairs repairs;
  private final StateDigestComparison digests;
  private final FullDisks fullDisks;

  /** How long each other voter had been silent at the last heartbeat tick. */
  private SortedMap<PeerId, Duration> lastSilence = Collections.emptySortedMap();

  Leader(Peer peer, RoleTransitions become) {
    super(peer, become);
    this.term = state.term();
    this.replicator =
        new Replicator(
            context,
            state,
            peer.persistence(),
            peer.outbox(),
            peer.snapshots(),
            peer.leaderContact());
    this.commands =
        new LeaderCommands(
            context, state, peer.persistence(), peer.applyRetry(), peer.snapshots(), replicator);
    this.sessions = new LeaderSessions(context, state, peer.applier(), replicator, commands);
    this.reads = new LeaderReads(context, state, peer.outbox(), peer.applier(), replicator);
    this.transfer =
        new LeadershipTransfer(
            context,
            state,
            peer.outbox(),
            peer.applier(),
            peer.applyRetry(),
            peer.leaderContact(),
            peer.transferReply(),
            replicator);
    this.preferredLeaderPolicy = new PreferredLeaderPolicy();
    this.quiescence = new LeaderQuiescence(context, peer.leaderContact(), replicator);
    this.membership =
        new LeaderMembership(
            context, state, peer.leaderContact(), replicator, transfer, quiescence);
    this.repairs = new LeaderRepairs(state, peer.outbox(), peer.snapshots(), replicator);
    this.digests = new StateDigestComparison(state.id());
    this.fullDisks = new FullDisks(context, state, replicator, quiescence);
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return withCommonRules(
        newReceiveBuilder()
            // Append the commands of clients.
            .onMessage(Propose.class, awake(this::onPropose))
            .onMessage(SessionRequest.class, awake(this::onSessionRequest))
            // Replicate them, and commit what a quorum has stored.
            .onMessage(AppendAccepted.class, this::onAppendAccepted)
            .onMessage(AppendRejected.class, this::onAppendRejected)
            .onMessage(JournalRead.class, this::onJournalRead)
            .onMessage(InstallSnapshotReply.class, this::onInstallSnapshotReply)
            .onMessage(ContinueCopy.class, this::onContinueCopy)
            .onMessage(SnapshotProgress.ReadResult.class, this::onSnapshotReadResult)
            // Keep in touch with the followers.
            .onMessage(HeartbeatTick.class, tick -> onHeartbeatTick())
            .onMessage(ReadIndexRequest.class, this::onReadIndexRequest)
            .onMessage(QuiesceAck.class, this::onQuiesceAck)
            .onMessage(StateDigestReply.class, this::onStateDigestReply)
            .onMessage(DiskNearlyFull.class, awake(this::onDiskNearlyFull))
            .onMessage(PeerDown.class, this::onPeerDown)
            .onMessage(FromLeader.class, this::onOtherLeader)
            // Repair followers that have lost data.
            .onMessage(RepairRequest.class, awake(this::onRepairRequest))
            .onMessage(SnapshotRequest.class, awake(this::onSnapshotRequest))
            // Administer the group.
            .onMessage(ChangeMembership.class, awake(this::onChangeMembership))
            .onMessage(TransferLeadership.class, awake(this::onTransferLeadership))
            .onMessage(PrepareToStop.class, awake(this::onPrepareToStop))
            .onMessage(SkipEntry.class, awake(this::onSkipEntry))
            .onMessage(GetMembers.class, this::onGetMembers));
  }

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.LEADER;
  }

  @Override
  Optional<PeerId> leader() {
    return Optional.of(state.id());
  }

  /** Appends a no-op, whose commit also commits the entries of earlier leaders (§8). */
  Role begin() {
    quiescence.scheduleHeartbeat();
    replicator.append(LogEntry.noOp(term));
    replicator.endBatch();
    return this;
  }

  @Override
  void leave() {
    commands.refusalReporter().publishAll();
    quiescence.leave();
    fullDisks.leave();
    replicator.leave();
    peer.snapshots().keepOnly(List.of());
    replicator.stageNew();
    abandonRequests();
  }

  @Override
  void abandonRequests() {
    commands.abandon();
    reads.abandon();
    transfer.abandon();
    membership.abandon();
  }

  @Override
  boolean mayHaveActiveLeader() {
    return true;
  }

  /** Includes peers that are being added, and removed peers that have not been notified yet. */
  @Override
  boolean isMember(PeerId other) {
    return super.isMember(other) || replicator.replicatesTo(other);
  }

  @Override
  Role onOwnIncarnationMismatch() {
    return become.toFollowerByStepDown();
  }

  /** See {@code OtherGroupDetector.isExpectedByOtherGroup}. */
  @Override
  Role onOtherGroup() {
    return peer.otherGroupDetector().isExpectedByOtherGroup()
        ? become.toFollowerByStepDown()
        : this;
  }

  /**
   * Checks the sender's incarnation. The log may not name the incarnation of some followers yet:
   * each of their replies must have the same incarnation as their first reply to this leader.
   */
  @Override
  boolean checkIncarnation(Reply reply) {
    return super.checkIncarnation(reply) && membership.checkIncarnation(reply);
  }

  @Override
  boolean admit(DiscoverGroup request) {
    return membership.admit(request);
  }

  @Override
  void onOtherIncarnation(PeerId from) {
    replicator.countAsSilent(from);
  }

  private Role onOtherLeader(FromLeader message) {
    throw twoLeaders(message.from());
  }

  // Client requests.

  /** Wakes a quiescent group before a request that the leader can't answer alone. */
  private <M> Function<M, Behavior<RaftMessage>> awake(Function<M, Role> handler) {
    return request -> {
      quiescence.wake();
      return handler.apply(request);
    };
  }

  private Role onPropose(Propose<?> request) {
    heartbeatIfDue();
    commands.propose(request, transfer.successor());
    return this;
  }

  private Role onSessionRequest(SessionRequest<?> request) {
    heartbeatIfDue();
    sessions.append(request, transfer.successor());
    return this;
  }

  private Role onTransferLeadership(TransferLeadership request) {
    transfer.request(request);
    return this;
  }

  @Override
  Role onPrepareToStop(PrepareToStop request) {
    peer.prepareToStop();
    transfer.prepareToStop(request);
    return this;
  }

  private Role onChangeMembership(ChangeMembership request) {
    membership.request(request);
    return this;
  }

  private Role onSkipEntry(SkipEntry request) {
    commands.skip(request);
    return this;
  }

  private Role onGetMembers(GetMembers request) {
    request.replyTo().tell(StatusReply.success(state.membership().latest()));
    return this;
  }

  @Override
  void onRead(ReadRequest<?> request) {
    quiescence.recordUse();
    if (reads.needsHeartbeatCheck(request.consistency())) {
      heartbeatIfDue();
    }
    if (reads.isFreshEnough(request.consistency(), transfer.successorMayTakeOver())) {
      answer(request);
      return;
    }
    quiescence.wake();
    if (peer.applyRetry().failedEntry().isPresent()) {
      request.replyTo().tell(StatusReply.error(commands.cannotApplyError()));
    } else if (reads.isFull()) {
      refuseAsOverloaded(request);
    } else {
      reads.add(request);
    }
  }

  private Role onReadIndexRequest(ReadIndexRequest request) {
    quiescence.wake();
    if (!reads.isFull()) {
      reads.add(request);
    }
    return this;
  }

  /**
   * Transfers leadership, because another peer may be able to apply the failed entry. After each
   * failed attempt to apply the entry, the leader picks the next voter as its successor, because
   * the leader does not know which peers can apply the entry.
   */
  @Override
  void onApplyFailed() {
    commands.applyFailed();
    reads.refuse(commands.cannotApplyError());
    var others = List.copyOf(state.otherVoters());
    if (!others.isEmpty()) {
      var next = others.get(peer.applyRetry().failedAttempts() % others.size());
      transfer.start(Optional.of(next), Cause.APPLY_FAILED);
    }
  }

  @Override
  void onEntriesApplied() {
    replicator.commandLatency().applied(peer.applier().lastApplied());
    reads.answer(this::answer);
    transfer.transferIfReady();
  }

  // Replication.

  @Override
  Role onFlush() {
    replicator.endBatchQuorumFirst();
    reads.beginRound(this::answer);
    return super.onFlush();
  }

  /** Sends heartbeats on time even if the timer's message waits in a full mailbox. */
  private void heartbeatIfDue() {
    if (quiescence.isAwake() && replicator.isHeartbeatDue()) {
      replicator.heartbeat();
    }
  }

  /**
   * Sends heartbeats and runs the leader's periodic checks. The leader steps down if no quorum has
   * answered for an election timeout (check-quorum, thesis §6.2): another leader may exist by then,
   * and the clients should find it.
   */
  private Role onHeartbeatTick() {
    commands.refusalReporter().publishDue();
    if (quiescence.isQuiescent()) {
      quiescence.checkAgreement();
      return this;
    }
    quiescence.scheduleHeartbeat();
    adaptElectionTimeout();
    var silence = replicator.quorumSilentFor(quiescence.awakeSince());
    if (silence.compareTo(peer.leaderContact().electionTimeout().max()) > 0) {
      transfer.quorumLost();
      return become.toFollowerByQuorumLoss(
          replicator.silentVoters(peer.leaderContact().electionTimeout().min()), silence);
    }
    replicator.releaseUnneeded();
    transfer.giveUpIfTimedOut();
    membership.onHeartbeat();
    fullDisks.onHeartbeat().ifPresent(to -> transfer.start(Optional.of(to), Cause.DISK_FULL));
    if (peer.diskStallDetector().isStalled() && !transfer.isUnderWay()) {
      return become.toFollowerByStepDown();
    }
    transferToPreferredPeerIfDue();
    if (peer.consistencyCheck().isDue() && !transfer.isUnderWay()) {
      peer.consistencyCheck().noOpAppended();
      replicator.append(LogEntry.noOp(term));
      replicator.endBatch();
    }
    quiescence.tick(isIdle());
    return this;
  }

  private void transferToPreferredPeerIfDue() {
    context
        .settings()
        .leadership()
        .returnLeadershipAfter()
        .flatMap(
            firstWait ->
                preferredLeaderPolicy.onHeartbeat(
                    preferredPeer().filter(replicator::keepsUp),
                    firstWait,
                    peer.leaderContact().clock().now()))
        .ifPresent(to -> transfer.start(Optional.of(to), Cause.PREFERRED_LEADER));
  }

  /** The peer that should lead in place of this one. */
  private Optional<PeerId> preferredPeer() {
    return context
        .settings()
        .leadership()
        .priorities()
        .preferredTo(state.id(), state.configuration().voters());
  }

  /**
   * Adapts the election timeout to the slowest follower, because the quorum may depend on that
   * follower when others fail.
   */
  private void adaptElectionTimeout() {
    var current = replicator.silentFor(quiescence.awakeSince());
    // No quorum depends on peers that are not voters.
    current.keySet().removeIf(follower -> !state.configuration().isVoter(follower));
    lastSilence.forEach(
        (follower, before) -> {
          var silence = current.getOrDefault(follower, before);
          if (silence.compareTo(before) < 0) {
            peer.leaderContact().followerAnswered(before);
          }
        });
    lastSilence = current;
  }

  // State digests.

  @Override
  void reportDigest(StateDigestReply digest) {
    onStateDigestReply(digest);
  }

  private Role onStateDigestReply(StateDigestReply reply) {
    for (var divergence : digests.add(reply.from(), reply.index(), reply.digest())) {
      context.publish(
          new RaftEvent.StateDiverged(
              state.group(),
              state.id(),
              divergence.follower(),
              divergence.equalAt(),
              divergence.differentAt()));
    }
    return this;
  }

  // Quiescence.

  private boolean isIdle() {
    var last = state.log().lastIndex();
    return state.log().committed().equals(last)
        && peer.applier().lastApplied().equals(last)
        && peer.persistence().durableIndex().equals(last)
        && last.isAtLeast(replicator.firstOwnIndex())
        && commands.pendingCount() == 0
        && reads.isEmpty()
        && !transfer.isUnderWay()
        && !willReturnLeadership()
        && membership.isIdle()
        && fullDisks.isEmpty()
        && replicator.areAllUpToDate();
  }

  private boolean willReturnLeadership() {
    return context.settings().leadership().returnLeadershipAfter().isPresent()
        && preferredPeer().isPresent();
  }

  @Override
  boolean isQuiescent() {
    return quiescence.isQuiescent();
  }

  private Role onQuiesceAck(QuiesceAck reply) {
    if (replicator.replicatesTo(reply.from())
        && !replicator.isOutdatedRound(reply.from(), reply.round())) {
      quiescence.onQuiesceAck(reply);
    }
    return this;
  }

  /**
   * Wakes the group when a follower is down. The follower may restart with an empty disk, and may
   * then know no other peer until the leader sends it a message.
   */
  private Role onPeerDown(PeerDown report) {
    if (quiescence.isQuiescent()) {
      quiescence.wake();
    }
    return this;
  }

  @Override
  void onLeaderlessPeer(PeerId from) {
    if (isMember(from)) {
      quiescence.wake();
    }
  }

  /**
   * Transfers leadership, because this leader will have to refuse commands once the entries that
   * wait for its disk exceed {@code maxPendingBytes}.
   */
  @Override
  Role onDiskStalled() {
    quiescence.wake();
    transfer.start(Optional.empty(), Cause.DISK_STALLED);
    return this;
  }

  private Role onAppendAccepted(AppendAccepted reply) {
    if (reply.matchIndex().isAfter(state.log().lastIndex())) {
      context
          .peerEventLog()
          .log(
              Level.WARN,
              "ignored {}'s acknowledgement of index {}, because this leader's log ends at index"
                  + " {}. If this leader was started from an old copy of its data directory,"
                  + " replace its node.",
              reply.from(),
              reply.matchIndex(),
              state.log().lastIndex());
      return this;
    }
    if (replicator.isOutdatedRound(reply.from(), reply.round())) {
      return this; // The reply may come from an earlier incarnation of the follower.
    }
    replicator.accepted(reply);
    membership.onAppendAccepted(reply);
    membership.checkCatchUp();
    return commit();
  }

  private Role onAppendRejected(AppendRejected reply) {
    if (replicator.isOutdatedRound(reply.from(), reply.round())) {
      return this; // The reply may come from an earlier incarnation of the follower.
    }
    repairs.checkRejection(reply);
    replicator.rejected(reply);
    reads.answer(this::answer);
    return this;
  }

  private Role onDiskNearlyFull(DiskNearlyFull report) {
    fullDisks.reported(report.from());
    return this;
  }

  private Role onRepairRequest(RepairRequest request) {
    if (!transfer.isUnderWay()) { // The successor must not fall behind (thesis §3.10).
      repairs.onRepairRequest(request);
    }
    return this;
  }

  private Role onSnapshotRequest(SnapshotRequest request) {
    repairs.onSnapshotRequest(request);
    return this;
  }

  private Role onJournalRead(JournalRead result) {
    replicator.onJournalRead(result);
    return this;
  }

  private Role onInstallSnapshotReply(InstallSnapshotReply reply) {
    replicator.snapshotAnswered(reply);
    return this;
  }

  private Role onContinueCopy(ContinueCopy request) {
    replicator.snapshots().onContinueCopy(request);
    return this;
  }

  /** Handles the result of reading a chunk of a snapshot for a follower. */
  private Role onSnapshotReadResult(SnapshotProgress.ReadResult result) {
    replicator.snapshots().onReadResult(result);
    return this;
  }

  /** Sends deferred entries before the snapshot discards them. */
  @Override
  Role onSnapshotTakeResult(SnapshotProgress.TakeResult result) {
    replicator.sendDeferred();
    return super.onSnapshotTakeResult(result);
  }

  @Override
  Collection<SnapshotMeta> snapshotsBeingSent() {
    return replicator.snapshots().beingSent();
  }

  // Committing.

  @Override
  Role onDurable() {
    return commit();
  }

  private Role commit() {
    var index = CommitRule.committable(state.log(), state.configuration(), term, this::matchIndex);
    if (index.isAfter(state.log().committed())) {
      replicator.committed(index);
    }
    commitThrough(index);
    reads.answer(this::answer);
    membership.continueChange();
    transfer.transferIfReady();
    return membership.mustStepDown() ? stepDown() : this;
  }

  /**
   * Steps down after this leader's removal: it is no longer a voter, and the configuration without
   * it is committed (§6).
   */
  private Role stepDown() {
    // Tells the followers, including removed ones, that the configuration is committed.
    replicator.heartbeat();
    transfer.sendTimeoutNowToBestSuccessor();
    return become.toFollowerByStepDown();
  }

  /**
   * The index through which a peer has stored the log. For the leader itself, only durable entries
   * count (thesis §10.2.1).
   */
  private LogIndex matchIndex(PeerId member) {
    return member.equals(state.id()) ? peer.persistence().durableIndex() : replicator.match(member);
  }

  @Override
  void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    sessions.applied(index);
    commands.applied(index, outcome);
  }

  @Override
  Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.of(
        new PeerFacts.LeaderFacts(
            replicator.silentFor(quiescence.awakeSince()),
            replicator.firstOwnIndex(),
            commands.pendingCount(),
            transfer.successor(),
            digests.differences().stream().filter(other -> isMember(other.follower())).toList(),
            fullDisks.blockingWrites()));
  }

  @Override
  SortedMap<PeerId, FollowerStatus> followers() {
    return replicator.status();
  }
}
