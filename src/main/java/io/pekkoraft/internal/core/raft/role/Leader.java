package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.leader.Followers;
import io.pekkoraft.internal.core.raft.leader.FullDisks;
import io.pekkoraft.internal.core.raft.leader.Heartbeats;
import io.pekkoraft.internal.core.raft.leader.LeaderCommands;
import io.pekkoraft.internal.core.raft.leader.LeaderMembership;
import io.pekkoraft.internal.core.raft.leader.LeaderReadiness;
import io.pekkoraft.internal.core.raft.leader.LeaderReads;
import io.pekkoraft.internal.core.raft.leader.LeaderRepairs;
import io.pekkoraft.internal.core.raft.leader.LeaderSessions;
import io.pekkoraft.internal.core.raft.leader.LeaderTimers;
import io.pekkoraft.internal.core.raft.leader.LeaderVersion;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.leader.Successors;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiskNearlyFull;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.SnapshotRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckTimers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.GetLeadership;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.StateDigestComparison;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.replication.CommitRule;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.SessionRequest;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.pattern.StatusReply;

/**
 * Appends commands to its log, replicates them, and commits the entries that a quorum has stored
 * (§5.3, §5.4.2). The rules for leaders in Figure 2 come first, numbered in their order. The rest
 * routes messages to the parts in the package {@code leader}.
 */
final class Leader extends Role {
  private static final HeartbeatTick HEARTBEAT = new HeartbeatTick();

  private final Term term;
  private final Replicator replicator;
  private final Followers followers;
  private final Heartbeats heartbeats;
  private final LeaderCommands commands;
  private final LeaderSessions sessions;
  private final LeaderTimers timers;
  private final LeaderVersion version;
  private final LeaderReads reads;
  private final Successors successors;
  private final LeadershipTransfer transfer;
  private final LeaderMembership membership;
  private final LeaderRepairs repairs;
  private final StateDigestComparison digests;
  private final FullDisks fullDisks;
  private final LeaderReadiness readiness;

  Leader(Peer peer, RoleTransitions become) {
    super(peer, become);
    var outbox = peer.outbox();
    var contact = peer.leaderContact();
    this.term = state.term();
    this.replicator =
        new Replicator(context, state, peer.persistence(), outbox, peer.snapshots(), contact);
    this.followers = replicator.followers();
    this.heartbeats = new Heartbeats(context, state, outbox, replicator);
    this.commands =
        new LeaderCommands(
            context,
            state,
            peer.persistence(),
            peer.applyRetry(),
            peer.snapshots(),
            peer.applier().decoded(),
            replicator);
    this.sessions = new LeaderSessions(context, state, commands);
    this.version = new LeaderVersion(state, peer.applier(), contact, replicator);
    this.reads =
        new LeaderReads(
            context, state, outbox, peer.applier(), peer.readReplies(), replicator, heartbeats);
    this.successors = new Successors(context, state, contact, replicator, heartbeats, version);
    this.transfer =
        new LeadershipTransfer(
            context,
            state,
            outbox,
            peer.applier(),
            peer.applyRetry(),
            contact,
            peer.transferReply(),
            replicator,
            successors);
    this.membership =
        new LeaderMembership(context, state, contact, replicator, heartbeats, transfer, version);
    this.timers = new LeaderTimers(context, state, peer.applier(), replicator, commands, transfer);
    this.repairs = new LeaderRepairs(state, outbox, peer.snapshots(), replicator);
    this.digests = new StateDigestComparison(state.id());
    this.readiness =
        new LeaderReadiness(context, state, peer.applier(), replicator.firstOwnIndex());
    this.fullDisks = new FullDisks(context, state, replicator, successors);
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    var snapshots = replicator.catchUp().snapshots();
    return withCommonRules(
        newReceiveBuilder()
            // Append the commands of clients.
            .onMessage(Propose.class, stay(this::onPropose))
            .onMessage(SessionRequest.class, stay(this::onSessionRequest))
            .onMessage(CheckTimers.class, stay(check -> timers.onCheckTimers()))
            // Replicate them, and commit what a quorum has stored.
            .onMessage(AppendAccepted.class, this::onAppendAccepted)
            .onMessage(AppendRejected.class, stay(this::onAppendRejected))
            .onMessage(JournalRead.class, stay(replicator::onJournalRead))
            .onMessage(InstallSnapshotReply.class, stay(this::onInstallSnapshotReply))
            .onMessage(SnapshotProgress.ReadResult.class, stay(snapshots::onReadResult))
            // Keep in touch with the followers.
            .onMessage(HeartbeatTick.class, tick -> onHeartbeatTick())
            .onMessage(ReadIndexRequest.class, stay(reads::onReadIndexRequest))
            .onMessage(StateDigestReply.class, stay(this::reportDigest))
            .onMessage(DiskNearlyFull.class, stay(fullDisks::onDiskNearlyFull))
            .onMessage(FromLeader.class, this::onOtherLeader)
            // Repair followers that have lost data.
            .onMessage(RepairRequest.class, stay(this::onRepairRequest))
            .onMessage(SnapshotRequest.class, stay(this::onSnapshotRequest))
            // Administer the group.
            .onMessage(ChangeMembership.class, stay(membership::request))
            .onMessage(TransferLeadership.class, stay(transfer::request))
            .onMessage(SkipEntry.class, stay(commands::skip))
            .onMessage(GetLeadership.class, stay(readiness::onRequest))
            .onMessage(GetMembers.class, stay(this::onGetMembers)));
  }

  // 1. The leader sends AppendEntries when it is elected, and repeats it while it is idle (§5.2).

  /** Appends a no-op, whose commit also commits the entries of earlier leaders (§8). */
  Role begin() {
    scheduleHeartbeat();
    replicator.append(LogEntry.noOp(term));
    raiseVersionIfDue();
    replicator.endBatch();
    return this;
  }

  /**
   * The leader steps down if no quorum has answered for an election timeout (check-quorum, thesis
   * §6.2): another leader may exist by then, and the clients should find it.
   */
  private Role onHeartbeatTick() {
    commands.refusalReporter().publishDue();
    scheduleHeartbeat();
    followers.adaptElectionTimeout();
    var timeout = peer.leaderContact().electionTimeout();
    var silence = followers.quorumSilentFor();
    if (silence.compareTo(timeout.max()) > 0) {
      transfer.quorumLost();
      return become.toFollowerByQuorumLoss(followers.silentVoters(timeout.min()), silence);
    }
    replicator.catchUp().releaseUnneeded();
    transfer.giveUpIfTimedOut();
    membership.onHeartbeat();
    transfer.start(fullDisks.onHeartbeat(), Cause.DISK_FULL);
    var cannotLead = peer.diskStallDetector().isStalled() || peer.applier().isOutdated();
    if (cannotLead && !transfer.isUnderWay()) {
      return become.toFollowerByStepDown();
    }
    transfer.start(successors.preferredIfDue(), Cause.PREFERRED_LEADER);
    beginStateCheckIfDue();
    raiseVersionIfDue();
    heartbeats.sendOnSchedule();
    return this;
  }

  /**
   * Schedules the next tick. The timer is not periodic: ticks would accumulate in the mailbox of a
   * busy leader, and each of them would count as a heartbeat interval in which the followers could
   * have answered.
   */
  private void scheduleHeartbeat() {
    var interval = context.settings().heartbeatInterval();
    context.timers().startSingleTimer(HEARTBEAT, HEARTBEAT, interval);
    peer.leaderContact().clock().timerSet(interval);
  }

  // 2. It appends a client's command, and replies when it has applied the entry (§5.3).

  private void onPropose(Propose<?> request) {
    heartbeats.sendIfDue();
    if (version.awaitsFounders()) {
      refuse(request);
    } else {
      commands.propose(request, transfer.successor());
    }
  }

  private void onSessionRequest(SessionRequest<?> request) {
    heartbeats.sendIfDue();
    if (version.awaitsFounders()) {
      refuse(request);
    } else {
      sessions.append(request, transfer.successor());
    }
  }

  @Override
  void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    timers.applied(index, entry, outcome);
    commands.applied(index, outcome);
  }

  // 3. It sends each follower the entries from its nextIndex on. A success advances nextIndex and
  // matchIndex; after a rejection, the leader lowers nextIndex and tries again (§5.3).

  /** The leader writes the entries to its own disk while it sends them (thesis §10.2.1). */
  @Override
  Role onFlush() {
    replicator.endBatchQuorumFirst();
    reads.beginRound();
    return super.onFlush();
  }

  private Role onAppendAccepted(AppendAccepted reply) {
    if (followers.mustIgnore(reply)) {
      return this;
    }
    replicator.accepted(reply);
    membership.onAppendAccepted(reply);
    return commit();
  }

  private void onAppendRejected(AppendRejected reply) {
    if (!followers.isOutdatedRound(reply.from(), reply.round())) {
      repairs.checkRejection(reply);
      replicator.rejected(reply);
      reads.answer(); // A rejection, too, shows that the follower still follows this leader.
    }
  }

  // 4. It commits the last entry of its own term that a quorum has stored (§5.3, §5.4.2).

  private Role commit() {
    Invariant.check(
        state.term().equals(term),
        "the leader of term %d must not commit in term %d",
        term.value(),
        state.term().value());
    var durable = peer.persistence().durableIndex();
    Invariant.check(
        state.log().lastIndex().isAtLeast(durable),
        "the durable index %d must lie in the log, which ends at %d",
        durable.value(),
        state.log().lastIndex().value());
    var index = CommitRule.committable(state.log(), state.configuration(), term, this::matchIndex);
    if (index.isAfter(state.log().committed())) {
      replicator.committed(index);
    }
    commitThrough(index);
    reads.answer();
    raiseVersionIfDue();
    membership.continueChange();
    transfer.transferIfReady();
    return membership.mustStepDown() ? stepDown() : this;
  }

  /**
   * The index through which a peer has stored the log. For the leader itself, only durable entries
   * count (thesis §10.2.1).
   */
  private LogIndex matchIndex(PeerId member) {
    return member.equals(state.id()) ? peer.persistence().durableIndex() : followers.match(member);
  }

  @Override
  Role onDurable() {
    return commit();
  }

  @Override
  void onEntriesApplied() {
    replicator.commandLatency().applied(peer.applier().lastApplied());
    readiness.onApplied();
    reads.answer();
    timers.check();
    transfer.transferIfReady();
  }

  private void raiseVersionIfDue() {
    if (!transfer.isUnderWay()) {
      version.raiseIfAllHaveIt().ifPresent(replicator::append);
    }
  }

  // Reads (thesis §6.4).

  @Override
  void onRead(ReadRequest<?> request) {
    if (reads.needsHeartbeatCheck(request.consistency())) {
      heartbeats.sendIfDue();
    }
    if (reads.isFreshEnough(request.consistency(), transfer.successorMayTakeOver())) {
      peer.readReplies().answer(request);
      return;
    }
    if (peer.applyRetry().failedEntry().isPresent()) {
      request.replyTo().tell(StatusReply.error(commands.cannotApplyError()));
    } else {
      reads.add(request);
    }
  }

  // Giving up leadership.

  /**
   * Steps down after this leader's removal: it is no longer a voter, and the configuration without
   * it is committed (§6).
   */
  private Role stepDown() {
    // Tells the followers, including removed ones, that the configuration is committed.
    heartbeats.sendNow();
    transfer.sendTimeoutNowToBestSuccessor();
    return become.toFollowerByStepDown();
  }

  @Override
  Role onPrepareToStop(PrepareToStop request) {
    peer.prepareToStop();
    transfer.prepareToStop(request);
    return this;
  }

  /** Transfers leadership, because another peer may be able to apply the failed entry. */
  @Override
  void onApplyFailed() {
    commands.applyFailed();
    reads.refuse(commands.cannotApplyError());
    transfer.start(successors.inTurn(peer.applyRetry().failedAttempts()), Cause.APPLY_FAILED);
  }

  /**
   * Transfers leadership, because this leader will have to refuse commands once the entries that
   * wait for its disk exceed {@code maxPendingBytes}.
   */
  @Override
  void onDiskStalled() {
    transfer.start(successors.best(voter -> true), Cause.DISK_STALLED);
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

  @Override
  void leave() {
    commands.refusalReporter().publishAll();
    readiness.end();
    context.timers().cancel(HEARTBEAT);
    timers.leave();
    fullDisks.leave();
    replicator.catchUp().leave();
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

  // Members (§6) and their repair.

  /** Includes peers that are being added, and removed peers that have not been notified yet. */
  @Override
  boolean isMember(PeerId other) {
    return super.isMember(other) || followers.contains(other);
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
    followers.countAsSilent(from);
  }

  private void onGetMembers(GetMembers request) {
    request.replyTo().tell(StatusReply.success(state.membership().latest()));
  }

  private void onRepairRequest(RepairRequest request) {
    if (!transfer.isUnderWay()) { // The successor must not fall behind (thesis §3.10).
      repairs.onRepairRequest(request);
    }
  }

  private void onSnapshotRequest(SnapshotRequest request) {
    if (!version.isOutdated(request.from())) { // It could not load this snapshot either.
      repairs.onSnapshotRequest(request);
    }
  }

  // Snapshots (§7) and the comparison of states.

  /**
   * A transfer may fail and begin again between two heartbeats, which a new voter's monitor must
   * see.
   */
  private void onInstallSnapshotReply(InstallSnapshotReply reply) {
    replicator.onInstallSnapshotReply(reply);
    membership.checkCatchUp();
  }

  /** Sends deferred entries before the snapshot discards them. */
  @Override
  void onSnapshotTakeResult(SnapshotProgress.TakeResult result) {
    replicator.sendDeferred();
    super.onSnapshotTakeResult(result);
  }

  @Override
  Collection<SnapshotMeta> snapshotsBeingSent() {
    return replicator.catchUp().snapshots().beingSent();
  }

  /** Appends a no-op, after which each peer computes the digest of its state. */
  private void beginStateCheckIfDue() {
    if (peer.consistencyCheck().isDue() && !transfer.isUnderWay()) {
      peer.consistencyCheck().noOpAppended();
      replicator.append(LogEntry.noOp(term));
      replicator.endBatch();
    }
  }

  @Override
  void reportDigest(StateDigestReply reply) {
    for (var divergence : digests.add(reply.from(), reply.index(), reply.digest())) {
      context.publish(
          new RaftEvent.StateDiverged(
              state.group(),
              state.id(),
              divergence.follower(),
              divergence.equalAt(),
              divergence.differentAt()));
    }
  }

  // What the leader says of itself.

  @Override
  RaftStatus.Role name() {
    return RaftStatus.Role.LEADER;
  }

  @Override
  Optional<PeerId> leader() {
    return Optional.of(state.id());
  }

  @Override
  boolean mayHaveActiveLeader() {
    return true;
  }

  @Override
  Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.of(
        new PeerFacts.LeaderFacts(
            followers.silence(),
            replicator.firstOwnIndex(),
            commands.pendingCount(),
            transfer.successor(),
            digests.differences().stream().filter(other -> isMember(other.follower())).toList(),
            fullDisks.blockingWrites()));
  }

  @Override
  SortedMap<PeerId, FollowerStatus> followers() {
    return followers.status();
  }
}
