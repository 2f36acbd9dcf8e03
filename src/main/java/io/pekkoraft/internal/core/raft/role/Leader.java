package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.identity.KnownPeers;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import io.pekkoraft.internal.core.raft.leader.HeartbeatSender;
import io.pekkoraft.internal.core.raft.leader.LeaderCommands;
import io.pekkoraft.internal.core.raft.leader.LeaderMembership;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.leader.LeaderReads;
import io.pekkoraft.internal.core.raft.leader.LeaderSessions;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.leader.TransferTargets;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerFeature.Action;
import io.pekkoraft.internal.core.raft.peer.ReadReplies;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.replication.CommitRule;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.SessionRequest;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.pattern.StatusReply;

/**
 * The role of a peer that leads its group. The leader sends heartbeats, appends the commands of
 * clients to its log, replicates them, and commits the entries that a quorum has stored (§5.2 to
 * §5.4).
 *
 * <p>The four numbered sections of this class follow the four rules for leaders in Figure 2. The
 * later sections cover the extensions from Ongaro's thesis, such as client sessions, reads and
 * leadership transfer. This class routes the messages, and delegates most of the work to the
 * components in {@link LeaderParts}.
 */
final class Leader extends Role {
  private static final HeartbeatTick HEARTBEAT = new HeartbeatTick();

  private final Term term;
  private final FollowerTracker followers;
  private final Replicator replicator;
  private final HeartbeatSender heartbeats;
  private final LeaderCommands commands;
  private final LeaderSessions sessions;
  private final LeaderReads reads;
  private final LeaderMembership membership;
  private final LeadershipTransfer transfer;
  private final TransferTargets successors;
  private final Supplier<PeerFacts.LeaderFacts> facts;

  Leader(
      Peer peer, RoleTransitions become, LeaderParts parts, Supplier<PeerFacts.LeaderFacts> facts) {
    super(peer, become);
    this.term = state.term();
    this.followers = parts.replicator().followers();
    this.replicator = parts.replicator();
    this.heartbeats = parts.heartbeats();
    this.commands = parts.commands();
    this.sessions = parts.sessions();
    this.reads = parts.reads();
    this.membership = parts.membership();
    this.transfer = parts.transfer();
    this.successors = parts.successors();
    this.facts = facts;
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    var snapshots = replicator.catchUp().snapshots();
    return withCommonRules(
        newReceiveBuilder()
            // Figure 2: append commands, replicate and commit them, and send heartbeats.
            .onMessage(Propose.class, stay(request -> onWrites(List.of(request))))
            .onMessage(AppendAccepted.class, this::onAppendAccepted)
            .onMessage(AppendRejected.class, stay(this::onAppendRejected))
            .onMessage(HeartbeatTick.class, tick -> onHeartbeatTick())
            .onMessage(FromLeader.class, this::onOtherLeader)
            // Client sessions and reads from followers (thesis §6.3, §6.4).
            .onMessage(SessionRequest.class, stay(request -> onWrites(List.of(request))))
            .onMessage(ReadIndexRequest.class, stay(reads::onReadIndexRequest))
            // Followers that are far behind (§7).
            .onMessage(JournalRead.class, stay(replicator::onJournalRead))
            .onMessage(SnapshotProgress.ReadResult.class, stay(snapshots::onReadResult))
            .onMessage(InstallSnapshotReply.class, stay(this::onInstallSnapshotReply))
            .onMessage(SnapshotProgress.TakeResult.class, stay(this::onSnapshotTakeResult))
            // Administration: membership (§6) and leadership transfer (thesis §3.10).
            .onMessage(ChangeMembership.class, stay(membership::request))
            .onMessage(GetMembers.class, stay(this::onGetMembers))
            .onMessage(TransferLeadership.class, stay(transfer::request))
            .onMessage(PrepareToStop.class, stay(this::onPrepareToStop))
            .onMessage(SkipEntry.class, betweenBatches(commands::skip)));
  }

  // 1. The leader sends AppendEntries to all followers when it is elected, and repeats that once
  // in each heartbeat interval, so that their election timers do not expire (§5.2).

  /**
   * Appends a no-op entry and sends it to all followers in the first AppendEntries. Committing the
   * no-op also commits all earlier entries in the leader's log (§8).
   */
  @Override
  Role start() {
    electionTimer.cancel();
    scheduleHeartbeat();
    replicator.append(features.firstEntry(LogEntry.noOp(term)));
    become.publishRole();
    replicator.sendNewEntriesToAll();
    return this;
  }

  private Role onHeartbeatTick() {
    scheduleHeartbeat();
    if (hasLostQuorum()) {
      return become.follower();
    }
    transfer.giveUpIfTimedOut();
    if (features.forbids(Action.LEAD) && !transfer.isUnderWay()) {
      return become.follower();
    }
    doPeriodicWork();
    heartbeats.sendPeriodic(); // One AppendEntries for each follower, usually without entries.
    return this;
  }

  /**
   * Schedules the next heartbeat tick. The timer is not periodic, because periodic ticks would
   * accumulate in the mailbox of a busy leader. The leader would then handle several ticks in quick
   * succession, and wrongly count each tick as a full interval in which the followers had time to
   * answer.
   */
  private void scheduleHeartbeat() {
    var interval = context.settings().heartbeatInterval();
    context.timers().startSingleTimer(HEARTBEAT, HEARTBEAT, interval);
    peer.leaderContact().clock().timerSet(interval);
  }

  // 2. The leader appends a client's command to its log, and replies when it has applied that
  // entry to its state machine (§5.3).

  @Override
  void onWrites(List<Request<?>> requests) {
    var acceptsCommands = !features.forbids(Action.ACCEPT_COMMANDS);
    for (var request : requests) {
      heartbeats.sendIfOverdue();
      if (!acceptsCommands) {
        redirect(request);
      } else if (request instanceof Propose<?> propose) {
        commands.append(propose, transfer.successor());
      } else {
        sessions.append((SessionRequest<?>) request, transfer.successor());
      }
    }
  }

  @Override
  void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    super.onApplied(index, entry, outcome);
    if (peer.trust().quarantine().isPresent()) {
      commands.abandon(); // Their results would come from a wrong state.
    }
    commands.replyToClient(index, outcome);
  }

  // 3. The leader sends each follower the entries from that follower's nextIndex on. A successful
  // reply advances matchIndex. After a rejection, the leader decreases nextIndex and retries
  // (§5.3). Unlike in the paper, nextIndex normally advances as soon as the entries are sent
  // (thesis §10.2.2).

  /**
   * Sends the newly appended entries to the followers, and writes them to the leader's own disk at
   * the same time (thesis §10.2.1). This method handles the {@code Flush} message, which the peer
   * sends to itself when it appends an entry, for example. That message is queued behind the
   * commands that are already in the mailbox, so these commands normally share one batch.
   */
  @Override
  void onFlush() {
    replicator.sendNewEntries();
    reads.beginRound();
    super.onFlush();
  }

  private Role onAppendAccepted(AppendAccepted reply) {
    if (followers.mustIgnore(reply)) {
      return this;
    }
    replicator.advanceMatchIndex(reply);
    membership.onAppendAccepted(reply);
    return commit();
  }

  private void onAppendRejected(AppendRejected reply) {
    if (!followers.isOutdatedRound(reply.from(), reply.round())) {
      replicator.retryFromEarlierIndex(reply);
      // Check whether pending reads can be answered now, because a rejection also confirms that the
      // follower still recognizes this leader.
      reads.answer();
    }
  }

  // 4. The leader commits the highest entry of its own term that a quorum has stored, and with it
  // all earlier entries (§5.3, §5.4.2). The followers learn the new commit index from the next
  // AppendEntries.

  private Role commit() {
    checkInvariants();
    var index = CommitRule.committable(state.log(), state.configuration(), term, this::matchIndex);
    if (index.isAfter(state.log().committed())) {
      replicator.updateDeferredFollowers(index);
    }
    commitThrough(index);
    reads.answer();
    membership.continueChange();
    transfer.transferIfReady();
    return membership.mustStepDown() ? stepDownAfterRemoval() : this;
  }

  /**
   * Returns the index up to which a peer has stored the log. For the leader itself, only the
   * entries that are durable on its own disk count. A quorum of followers can therefore commit an
   * entry before the leader has stored it.
   */
  private LogIndex matchIndex(PeerId member) {
    return member.equals(state.id()) ? peer.persistence().durableIndex() : followers.match(member);
  }

  /**
   * Tries to advance the commit index, because the leader's own write may have completed a quorum.
   */
  @Override
  Role onDurable() {
    return commit();
  }

  private void checkInvariants() {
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
  }

  private Role onOtherLeader(FromLeader message) {
    throw twoLeaders(message.from());
  }

  // Reads (thesis §6.4).

  @Override
  void onReads(List<ReadRequest<?>> requests) {
    heartbeats.sendIfOverdue();
    var successorMayTakeOver = transfer.successorMayTakeOver();
    answerIf(requests, request -> reads.isFreshEnough(request.consistency(), successorMayTakeOver));
  }

  @Override
  void onReadsThatNeedLeader(List<ReadRequest<?>> requests) {
    if (commands.admission().isBlockedByEntry()) {
      ReadReplies.refuseAll(requests, commands.admission().cannotApplyError());
    } else {
      reads.add(requests);
    }
  }

  @Override
  void onStateChanged() {
    replicator.commandLatency().applied(peer.applier().lastApplied());
    super.onStateChanged();
    reads.answer();
    transfer.transferIfReady();
  }

  // Snapshots (§7) and membership (§6).

  /**
   * Handles a follower's progress in receiving a snapshot, and checks whether the peers that are
   * about to become voters are catching up in time (see {@code CatchUpMonitor}).
   *
   * <p>That check limits how often a snapshot transfer to such a peer may restart. It recognizes a
   * restart only by a drop in the received fraction of the snapshot. The check must therefore run
   * on each reply. If it ran only on heartbeats, it would miss a transfer that restarts and regains
   * its previous progress between two heartbeats.
   */
  private void onInstallSnapshotReply(InstallSnapshotReply reply) {
    replicator.onInstallSnapshotReply(reply);
    membership.checkCatchUp();
  }

  /**
   * Handles the result of taking a snapshot. A busy leader may defer the entries for its slower
   * followers until the next heartbeat (see {@code QuorumFirst}). This method sends such entries
   * before it handles the result, because the new snapshot may discard them from memory.
   */
  private void onSnapshotTakeResult(SnapshotProgress.TakeResult result) {
    replicator.sendDeferred();
    peer.snapshots().onTakeResult(result);
  }

  @Override
  Collection<SnapshotMeta> snapshotsBeingSent() {
    return replicator.catchUp().snapshots().beingSent();
  }

  private void onGetMembers(GetMembers request) {
    request.replyTo().tell(StatusReply.success(state.membership().latest()));
  }

  @Override
  KnownPeers knownPeers() {
    return membership;
  }

  /**
   * Performs the periodic checks that run on each heartbeat tick instead of on a separate timer.
   */
  private void doPeriodicWork() {
    commands.refusalReporter().publishDue();
    replicator.catchUp().releaseUnneeded();
    membership.onHeartbeat();
    features.onHeartbeat();
    become.senderCheck().otherGroups().announceToNonMembers();
    transfer.start(successors.preferredIfDue(), Cause.PREFERRED_LEADER);
  }

  // Stepping down.

  /**
   * Returns true, and reports a {@code RaftEvent}, if no quorum has answered within the maximum
   * election timeout (thesis §6.2). The leader must then step down, because another leader may
   * exist by now and clients need to find that leader.
   */
  private boolean hasLostQuorum() {
    followers.adaptElectionTimeout();
    var timeout = peer.leaderContact().electionTimeout();
    var silence = followers.quorumSilentFor();
    if (silence.compareTo(timeout.max()) <= 0) {
      return false;
    }
    transfer.quorumLost();
    become.events().quorumLost(followers.silentVoters(timeout.min()), silence);
    return true;
  }

  /**
   * Steps down, because a configuration in which this peer is not a voter has been committed (§6).
   */
  private Role stepDownAfterRemoval() {
    // Tells the followers, including removed ones, that the configuration is committed.
    heartbeats.sendImmediately();
    transfer.sendTimeoutNowToBestSuccessor();
    return become.follower();
  }

  private void onPrepareToStop(PrepareToStop request) {
    peer.prepareToStop();
    transfer.prepareToStop(request);
  }

  /**
   * Handles a committed entry that this leader cannot apply. Fails the pending reads and tries to
   * transfer leadership, because another peer may be able to apply the entry.
   */
  @Override
  void onApplyFailed() {
    if (commands.rejectFailedEntry()) {
      return;
    }
    commands.applyFailed();
    reads.refuse(commands.admission().cannotApplyError());
    transfer.start(successors.inTurn(peer.applyRetry().failedAttempts()), Cause.APPLY_FAILED);
  }

  @Override
  void leave() {
    context.timers().cancel(HEARTBEAT);
    commands.refusalReporter().publishAll();
    replicator.catchUp().leave();
    peer.snapshots().keepOnly(List.of());
    replicator.stageNewEntries();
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

  @Override
  public RaftStatus.Role name() {
    return RaftStatus.Role.LEADER;
  }

  @Override
  public Optional<PeerId> leader() {
    return Optional.of(state.id());
  }

  @Override
  public SortedMap<PeerId, FollowerStatus> followers() {
    return followers.status();
  }

  @Override
  public Optional<Problem> pendingUpgrade() {
    return features.pendingUpgrade();
  }

  @Override
  public Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.of(facts.get());
  }
}
