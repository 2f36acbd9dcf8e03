package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.Envelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.FromLeader;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.ReadBatch;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ContinueApplying;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Inspect;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryApply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryDiscovery;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.Explain;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.PollNotifications;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.StatusReply;

/**
 * The behavior of a peer in one role. Each role has its rules of Figure 2 in {@code createReceive};
 * this class has what all roles share.
 *
 * <p>Figure 2 has two rules for all servers. Committed entries are applied: {@link #commitThrough}.
 * A newer term makes a follower: {@link TermCheck}, through which alone a message of another peer
 * reaches a role.
 */
public abstract class Role extends AbstractBehavior<RaftMessage> {
  protected final Peer peer;
  protected final PeerContext context;
  protected final PeerState state;
  protected final RoleTransitions become;
  private final TermCheck termCheck;
  private final VoteHandler voteHandler;
  private final PeerInspector inspector;
  private boolean stopped;

  Role(Peer peer, RoleTransitions become) {
    super(peer.context().actor());
    this.peer = peer;
    this.context = peer.context();
    this.state = peer.state();
    this.become = become;
    this.termCheck = new TermCheck(peer, become);
    this.voteHandler = new VoteHandler(state, peer.outbox());
    this.inspector = new PeerInspector(peer, state, become, this);
  }

  /**
   * Completes the handlers of a role with those for all servers. The first handler that matches is
   * used.
   */
  protected final Receive<RaftMessage> withCommonRules(ReceiveBuilder<RaftMessage> own) {
    return own.onMessage(Envelope.class, envelope -> termCheck.receive(this, envelope))
        .onMessage(Flush.class, flush -> onFlush())
        .onMessage(Stored.class, this::onStored)
        // Clients.
        .onMessage(ReadBatch.class, stay(batch -> batch.reads().take().forEach(this::onRead)))
        .onMessage(ReadRequest.class, stay(this::onRead))
        .onMessage(PollNotifications.class, stay(peer.polls()::onPoll))
        .onMessage(TakeSnapshot.class, stay(peer.snapshots()::request))
        .onMessage(Request.class, stay(this::refuse))
        .onMessage(PrepareToStop.class, this::onPrepareToStop)
        .onMessage(GetStatus.class, stay(get -> get.replyTo().tell(inspector.status())))
        .onMessage(Inspect.class, stay(get -> get.replyTo().tell(inspector.details(get.entries()))))
        .onMessage(Explain.class, stay(get -> get.replyTo().tell(inspector.explanation())))
        // Other peers.
        .onMessage(PreVote.class, this::onPreVote)
        .onMessage(RequestVote.class, this::onRequestVote)
        .onMessage(IncarnationMismatch.class, this::onIncarnationMismatch)
        .onMessage(DiscoverGroup.class, stay(this::onDiscoverGroup))
        // Timers and child actors.
        .onMessage(ContinueApplying.class, stay(next -> continueApplying()))
        .onMessage(RetryApply.class, stay(retry -> retryApplying()))
        .onMessage(SelfMessage.ExpirePolls.class, stay(expire -> peer.polls().expire()))
        .onMessage(SelfMessage.RenewSnapshot.class, stay(renew -> onRenewSnapshot()))
        .onMessage(SelfMessage.DiscardLog.class, stay(this::onDiscardLog))
        .onMessage(CheckDisk.class, stay(check -> onCheckDisk()))
        .onMessage(SnapshotProgress.Digested.class, stay(this::onDigested))
        .onMessage(SnapshotProgress.TakeResult.class, stay(this::onSnapshotTakeResult))
        .onMessage(Recovered.class, this::onRecovered)
        .onMessage(SnapshotProgress.Loaded.class, this::onRecovered)
        .onMessage(PersistenceFailed.class, failure -> onFailed("persistence", failure.cause()))
        .onMessage(RaftMessage.class, Role::isForAnotherRole, late -> this)
        .onSignal(
            ChildFailed.class, failure -> onFailed(failure.getRef().path().name(), failure.cause()))
        .onSignal(PostStop.class, stop -> onStop())
        .onSignal(PreRestart.class, restart -> onStop())
        .build();
  }

  /** Adapts a handler after which the peer keeps its role. */
  protected final <M> Function<M, Behavior<RaftMessage>> stay(Consumer<M> handler) {
    return message -> {
      handler.accept(message);
      return this;
    };
  }

  /**
   * Whether a role without a handler for the message may ignore it, because it was meant for an
   * earlier role.
   */
  private static boolean isForAnotherRole(RaftMessage message) {
    return message instanceof PeerMessage.FromMember
        || message instanceof PeerMessage.Formation
        || message instanceof ReadIndexReply
        || message instanceof TimeoutNow
        || message instanceof ElectionTimeout
        || message instanceof HeartbeatTick
        || message instanceof SelfMessage.CheckTimers
        || message instanceof RetryDiscovery
        || message instanceof SelfMessage.GetLeadership
        || message instanceof PeerDown
        || message instanceof JournalRead
        || message instanceof SnapshotProgress.ReceiveResult
        || message instanceof SnapshotProgress.ReadResult;
  }

  /** Handles a message that has passed {@link TermCheck}, and returns the next role. */
  final Behavior<RaftMessage> handle(PeerMessage message) throws Exception {
    return receive(getContext(), message);
  }

  /**
   * Stops the peer after one of its child actors has failed. The peer releases its resources at
   * once, because its {@code PostStop} signal only arrives after all other children have stopped.
   */
  Behavior<RaftMessage> onFailed(String child, Throwable cause) {
    onStop();
    throw Recovering.childFailure(state.group(), state.id(), child, cause);
  }

  /**
   * Releases the peer's resources and fails its waiting requests. The peer is unregistered first,
   * so that clients that retry do not find the stopped peer.
   */
  Role onStop() {
    if (!stopped) {
      stopped = true;
      peer.releaseResources();
      abandonRequests();
      peer.transferReply().abandon();
      become.publishStopped();
    }
    return this;
  }

  abstract RaftStatus.Role name();

  abstract Optional<PeerId> leader();

  /** Ends the role before the next one begins. */
  void leave() {}

  /** Fails all client requests that wait in this role. */
  void abandonRequests() {}

  // Messages of other peers.

  /**
   * Handles another peer's report that the group knows this peer under another incarnation. Unlike
   * most messages, the report does not change this peer's term.
   */
  Role onIncarnationMismatch(IncarnationMismatch message) {
    var byLeader =
        message.term().equals(state.term()) && leader().equals(Optional.of(message.from()));
    return state.acceptMismatch(message, byLeader) ? onOwnIncarnationMismatch() : this;
  }

  /** Called when this peer learns that the group knows it under another incarnation. */
  abstract Role onOwnIncarnationMismatch();

  /** Called after a message of another group has arrived. */
  Role onOtherGroup() {
    return this;
  }

  private void onDiscoverGroup(DiscoverGroup request) {
    new GroupDiscoveryReplies(state, peer.outbox(), peer.otherGroupDetector())
        .answer(this, request);
  }

  /**
   * Admits the sender, which belongs to no group yet, if it is being added to this group.
   *
   * @return whether the peer is admitted
   */
  boolean admit(DiscoverGroup request) {
    return false; // Only a leader adds peers.
  }

  /**
   * Whether to ignore a vote request and its term. This peer does so while it may have an active
   * leader (thesis §4.2.3), unless the request is part of a leadership transfer. A removed or
   * reconnected peer therefore does not disrupt the group with a newer term, and a leader can rely
   * on a quorum that has answered it recently (thesis §6.4.1).
   */
  boolean isDisruptive(RequestVote request) {
    // A vote in the current term can't depose the leader of that term. But if this peer knows no
    // leader, a leader of an earlier term may still rely on this peer's lease promise.
    var mayDepose = request.term().isNewerThan(state.term()) || leader().isEmpty();
    return mayDepose && mayHaveActiveLeader() && !request.transfer();
  }

  /** Returns whether the sender has the incarnation that the group knows, if it knows one. */
  boolean checkIncarnation(Reply reply) {
    return state.configuration().allows(reply.from(), reply.incarnation());
  }

  /** Called for a message of a peer whose incarnation differs from the one that the group knows. */
  void onOtherIncarnation(PeerId from) {
    // Only a leader tracks the progress of other peers.
  }

  boolean isMember(PeerId other) {
    return state.configuration().contains(other);
  }

  /** For a leader that gets a message of another leader of its term. */
  protected final Role onOtherLeader(FromLeader message) {
    throw twoLeaders(message.from());
  }

  /**
   * Creates the error for a second leader in the current term, which violates Election Safety
   * (§5.2).
   */
  protected final SafetyViolation twoLeaders(PeerId other) {
    return new SafetyViolation(
        "Two leaders in term "
            + state.term()
            + " of group "
            + state.group()
            + ": "
            + leader().orElseThrow()
            + " and "
            + other
            + ". A node of the group may have voted twice, because it was started from an old copy"
            + " of its data directory. Replace that node, then restart this one.");
  }

  Role onPreVote(PreVote request) {
    voteHandler.answer(request, mayHaveActiveLeader() || peer.leaderContact().hasJustVoted());
    return this;
  }

  /**
   * Whether a leader may still be active, so that this peer must not help to elect another one.
   * This is so if the peer has heard from the leader recently (thesis §4.2.3) or has promised it a
   * lease. The promise also holds after a crash, and in a newer term in which the peer knows no
   * leader (thesis §6.4.1). This default checks only the promise; {@link Follower} also checks the
   * contact with its leader.
   */
  boolean mayHaveActiveLeader() {
    return peer.leasePromise().isValid();
  }

  /** A granted vote restarts the election timer, as a message of the leader does (§5.2). */
  private Role onRequestVote(RequestVote request) {
    if (!voteHandler.answer(request)) {
      return this;
    }
    peer.leaderContact().voted();
    return awaitElection();
  }

  /** Waits for the result of the election in which this peer has voted for another peer. */
  Role awaitElection() {
    return become.toFollowerOf(Optional.empty());
  }

  // Client requests.

  /**
   * Handles a read, which never changes the role. Any role answers if its state is recent enough.
   */
  void onRead(ReadRequest<?> request) {
    if (state.dataLoss().exists() || peer.otherGroupDetector().isExpectedByOtherGroup()) {
      refuse(request);
    } else if (peer.readReplies().isFreshEnough(request.consistency())) {
      peer.readReplies().answer(request);
    } else {
      onReadThatNeedsLeader(request);
    }
  }

  /** Handles a read that this peer can't answer without a leader. */
  void onReadThatNeedsLeader(ReadRequest<?> request) {
    refuse(request);
  }

  /** Replies at once, because a peer that does not lead has no leadership to transfer. */
  Role onPrepareToStop(PrepareToStop request) {
    peer.prepareToStop();
    request.replyTo().tell(Done.done());
    return this;
  }

  void refuse(Request<?> request) {
    var other = leader().filter(it -> !it.equals(state.id()));
    request.replyTo().tell(StatusReply.error(new NotLeader(other)));
  }

  // What only one role knows, for PeerInspector.

  /** The peers that have granted a vote or pre-vote; empty if this peer is not asking for votes. */
  Optional<SortedSet<PeerId>> votes() {
    return Optional.empty();
  }

  /** The position of the snapshot that the leader is sending to this peer. */
  Optional<LogPosition> incomingSnapshot() {
    return Optional.empty();
  }

  /** How much of {@link #incomingSnapshot} has arrived, from 0 to 1. */
  double incomingSnapshotProgress() {
    return 0;
  }

  /** The facts that only a leader knows. */
  Optional<PeerFacts.LeaderFacts> leaderFacts() {
    return Optional.empty();
  }

  /** The followers' status as the leader knows it. */
  SortedMap<PeerId, FollowerStatus> followers() {
    return new TreeMap<>();
  }

  // Messages of the peer to itself.

  final Role onElectionTimer(ElectionTimeout message) {
    if (!peer.electionTimer().handleTimerMessage()) {
      return this;
    }
    peer.transferReply().abandon();
    return onElectionTimeout();
  }

  /** Called when no leader has sent a message for an election timeout (§5.2). */
  Role onElectionTimeout() {
    return peer.mayCampaign() ? become.toPreCandidate() : become.toFollowerOf(Optional.empty());
  }

  Role onFlush() {
    peer.flush();
    return this;
  }

  Role onStored(Stored stored) {
    context.metrics().written(peer.diskStallDetector().writingFor().toNanos());
    peer.diskStallDetector().writeConfirmed();
    peer.stored(stored.eventNumber());
    peer.diskStallDetector().watchWrite();
    peer.outbox().release();
    peer.snapshots().deleteSuperseded(this::snapshotsBeingSent);
    return onDurable();
  }

  private void onCheckDisk() {
    if (peer.diskStallDetector().check()) {
      onDiskStalled();
    }
  }

  /**
   * Handles a stalled disk. Only a leader has to act; in other roles, {@code Peer.mayCampaign}
   * keeps the peer from becoming a candidate.
   */
  void onDiskStalled() {}

  /** Handles the confirmation that more changes are durable. */
  Role onDurable() {
    return this;
  }

  /** Fails the peer, because recovery ends before the first role begins and happens only once. */
  private Role onRecovered(SelfMessage recovered) {
    throw new IllegalStateException(
        state.id() + " has recovered already, but received another recovery result.");
  }

  // Snapshots (§7).

  void onSnapshotTakeResult(SnapshotProgress.TakeResult result) {
    peer.snapshots().onTakeResult(result);
  }

  private void onDigested(SnapshotProgress.Digested result) {
    var digest = peer.consistencyCheck().digestComputed(result.digest());
    if (digest.isPresent()) {
      reportDigest(
          new StateDigestReply(state.id(), state.term(), result.index(), digest.getAsLong()));
    }
  }

  /** Sends this peer's digest to the leader, if there is one. */
  void reportDigest(StateDigestReply digest) {
    leader().ifPresent(to -> peer.outbox().sendNow(to, digest));
  }

  void onRenewSnapshot() {
    peer.snapshots().renew();
  }

  private void onDiscardLog(SelfMessage.DiscardLog request) {
    peer.persistence().discardThrough(request.through());
    peer.snapshots().renew();
  }

  /** The snapshots that are being sent to followers. */
  Collection<SnapshotMeta> snapshotsBeingSent() {
    return List.of();
  }

  // Committing and applying (§5.3).

  /** All servers apply their log up to the commit index, in order (Figure 2, §5.3). */
  protected final Role commitThrough(LogIndex index) {
    if (peer.applyLoop().commitThrough(index)) {
      afterApplying(peer.applyLoop().applyCommitted(this::onApplied));
    }
    return this;
  }

  private void continueApplying() {
    afterApplying(peer.applyLoop().continueApplying(this::onApplied));
  }

  private void retryApplying() {
    peer.applyRetry().backoffOver();
    continueApplying();
  }

  private void afterApplying(boolean failed) {
    if (failed) {
      onApplyFailed();
    }
    onEntriesApplied();
    peer.polls().onApplied();
  }

  /** Called when this peer cannot apply a committed entry. */
  void onApplyFailed() {}

  /** Called for each applied entry. */
  void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {}

  /** Called after entries were applied. */
  void onEntriesApplied() {}
}
