package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.identity.KnownPeers;
import io.pekkoraft.internal.core.raft.identity.SenderCheck;
import io.pekkoraft.internal.core.raft.peer.ElectionTimer;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerFeature.Action;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.ContinueApplying;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.FromHandlers;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryApply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.StatusReply;

/**
 * The behavior of a peer's actor in one Raft role. This class implements the rules of Figure 2 that
 * apply to all servers, and the rules for answering {@code RequestVote}. The subclasses {@link
 * Follower}, {@link PreCandidate}, {@link Candidate} and {@link Leader} add the rules of their
 * role. Each message handler returns the role that handles the next message.
 *
 * <p>A message from another peer arrives in a {@code PeerEnvelope}. {@link #onEnvelope} checks the
 * sender and the term, and only then passes the enclosed message to the handlers that a role lists
 * in {@code createReceive}.
 *
 * <p>The peer never blocks on its disk. A change to the term, the vote or the log takes effect in
 * memory immediately, and is <em>staged</em> for the next write. {@link #onFlush} starts that
 * write, and when {@link #onStored} reports its completion, the change is <em>durable</em>. A
 * message that relies on a change is sent with {@code outbox.sendWhenDurable}, which delays the
 * message until all earlier changes are durable.
 *
 * <p>Extensions beyond the paper and the thesis, such as state machine timers (commands scheduled
 * for later) and the repair of lost data, are called <em>features</em> ({@link PeerFeature}). A
 * role notifies its features of what happens, and a feature can forbid an action such as voting.
 */
public abstract class Role extends AbstractBehavior<RaftMessage> implements RoleStatus {
  protected final Peer peer;
  protected final PeerContext context;
  protected final PeerState state;
  protected final Outbox outbox;
  protected final ElectionTimer electionTimer;

  /**
   * Changes the peer's role. For example, {@code become.follower()} creates a {@link Follower},
   * starts it and returns it.
   */
  protected final RoleTransitions become;

  /**
   * The extensions beyond Raft that are active in this role, such as state machine timers and the
   * repair of lost data. The field is set before the role starts.
   */
  protected PeerFeature features;

  Role(Peer peer, RoleTransitions become) {
    super(peer.context().actor());
    this.peer = peer;
    this.context = peer.context();
    this.state = peer.state();
    this.outbox = peer.outbox();
    this.electionTimer = peer.electionTimer();
    this.become = become;
  }

  /** Performs the first steps of this role. Returns the role that handles the next message. */
  abstract Role start();

  /** Releases the resources of this role. Called before the next role starts. */
  void leave() {}

  /**
   * Adds the handlers that all roles share to the handlers of one role, and builds the result. The
   * first matching handler is used, so the role's own handlers take precedence.
   */
  protected final Receive<RaftMessage> withCommonRules(ReceiveBuilder<RaftMessage> ofRole) {
    var rules =
        ofRole
            // Check the term of each message from another peer, and answer candidates.
            .onMessage(PeerEnvelope.class, this::onEnvelope)
            .onMessage(PreVote.class, stay(this::onPreVote))
            .onMessage(RequestVote.class, this::onRequestVote)
            // Write the persistent state, and apply the committed entries.
            .onMessage(Flush.class, stay(flush -> onFlush()))
            .onMessage(Stored.class, this::onStored)
            .onMessage(ContinueApplying.class, stay(next -> continueApplying()))
            .onMessage(FromHandlers.class, stay(result -> result.action().run()))
            .onMessage(RetryApply.class, stay(retry -> retryApplying()))
            // Serve the requests of clients.
            .onMessage(RequestBatch.class, stay(batch -> onRequests(batch.requests().take())))
            .onMessage(ReadRequest.class, stay(request -> onRequests(List.of(request))));
    // The other handlers answer status requests, and redirect clients to the leader.
    return become.otherHandlers().addTo(rules, this).build();
  }

  /**
   * Wraps a handler that does not change the role, so that it returns this role as the next
   * behavior.
   */
  final <M> Function<M, Behavior<RaftMessage>> stay(Consumer<M> handler) {
    return message -> {
      handler.accept(message);
      return this;
    };
  }

  // All servers: a newer term makes the peer a follower (§5.1).

  private Behavior<RaftMessage> onEnvelope(PeerEnvelope envelope) throws Exception {
    var verdict = become.senderCheck().check(envelope, knownPeers(), leader());
    if (verdict != SenderCheck.Verdict.ACCEPT) {
      // Drop the message, for example because its sender belongs to another group or has lost its
      // disk (see SenderCheck). The verdict WITHDRAW means that the fault appears to lie with this
      // peer, which may have lost its disk or been started with the wrong data directory (the
      // directory with a node's stored data), and so must not campaign or lead.
      return verdict == SenderCheck.Verdict.WITHDRAW ? withdraw() : this;
    }
    var message = envelope.message();
    if (message instanceof PreVote) {
      return handle(message); // A pre-vote request never changes the term (thesis §9.6).
    }
    if (message instanceof RequestVote request && isDisruptive(request)) {
      return this;
    }
    if (message.term().isNewerThan(state.term())) {
      state.startTerm(message.term());
      return become.follower().handle(message);
    }
    // Accept a PreVoteReply from an older term too, because a peer that has missed an election can
    // still grant a pre-vote.
    if (message.term().equals(state.term()) || message instanceof PreVoteReply) {
      return handle(message);
    }
    rejectOutdated(message);
    return this;
  }

  /**
   * Passes a message that {@link #onEnvelope} has accepted to the features and then to the handler
   * of the current role, and returns the next role.
   */
  final Behavior<RaftMessage> handle(PeerMessage message) throws Exception {
    features.onPeerMessage(message);
    // The current role is this role, unless a feature has just changed it.
    var role = become.current();
    return role.receive(getContext(), message);
  }

  /**
   * Rejects an {@code AppendEntries} or {@code RequestVote} from an older term with a reply that
   * contains the current term (rule 1 of both RPCs in Figure 2, §5.1). Other outdated messages are
   * ignored.
   */
  private void rejectOutdated(PeerMessage message) {
    var from = message.from();
    if (message instanceof AppendEntries request) {
      peer.leaderContact().heardDeposedLeader(request.term(), from);
      // A reply normally repeats the number of the request's heartbeat round, by which a leader
      // confirms that it still leads (see HeartbeatRounds). Reply with round 0 instead. The sender
      // may have become the leader again by now, and must not mistake this reply for an answer to
      // one of its new rounds.
      outbox.sendNow(from, rejection(request, 0));
    } else if (message instanceof RequestVote) {
      outbox.sendNow(from, new VoteReply(state.id(), state.term(), false, state.incarnation()));
    }
  }

  /**
   * Creates a rejection of {@code request} whose hint is the last position at which this peer's log
   * could match the leader's log.
   */
  protected final AppendRejected rejection(AppendEntries request, long round) {
    var previous = request.previous();
    var hint = state.log().lastThatCouldMatch(previous);
    return new AppendRejected(
        state.id(), state.term(), previous.index(), hint, round, state.incarnation());
  }

  // All servers: voting (§5.2, §5.4.1).

  /**
   * Answers a vote request according to rule 2 of RequestVote in Figure 2: a peer votes for at most
   * one candidate in a term, and only for a candidate whose log is at least as up to date as its
   * own. Candidates and leaders have already voted for themselves, so they reject the request.
   */
  private Role onRequestVote(RequestVote request) {
    var granted =
        state.termAndVote().mayVoteFor(request.from())
            && request.last().isAtLeastAsUpToDateAs(state.log().last())
            && mayVote();
    var reply = new VoteReply(state.id(), state.term(), granted, state.incarnation());
    if (!granted) {
      // Send a rejection without waiting for the disk, because it promises nothing.
      outbox.sendNow(request.from(), reply);
      return this;
    }
    state.voteFor(request.from());
    // The vote must be durable first, or the peer could vote for another candidate after a crash.
    outbox.sendWhenDurable(request.from(), reply);
    peer.leaderContact().voted();
    electionTimer.restart();
    // A pre-candidate gives up its own attempt, and waits for the result of this election.
    return name() == RaftStatus.Role.PRE_CANDIDATE ? become.follower() : this;
  }

  /**
   * Tells a pre-candidate whether this peer would vote for it. The answer changes nothing on this
   * peer, so it does not wait for the disk (thesis §9.6). In addition to the usual conditions, a
   * peer rejects pre-votes for one minimum election timeout after it has voted, because the
   * winner's first heartbeat may still be in flight. This period ends early when the peer hears
   * from a leader.
   */
  private void onPreVote(PreVote request) {
    var wouldDisrupt = mayHaveActiveLeader() || peer.leaderContact().hasJustVoted();
    var granted =
        !wouldDisrupt
            && !state.term().isNewerThan(request.term())
            && request.last().isAtLeastAsUpToDateAs(state.log().last())
            && mayVote();
    outbox.sendNow(
        request.from(),
        new PreVoteReply(state.id(), state.term(), request.term(), granted, state.incarnation()));
  }

  /**
   * Returns true if this peer must ignore a vote request, including its term. While a peer may have
   * an active leader, it ignores vote requests that could depose that leader (thesis §4.2.3),
   * unless the leader has requested the election. The vote requests of a removed or reconnected
   * peer therefore cannot depose a working leader, and a leader that holds a lease can answer reads
   * without contacting a quorum (thesis §6.4.1).
   */
  private boolean isDisruptive(RequestVote request) {
    // A request of a newer term would depose the leader. A request of the current term is harmless
    // if this peer already knows the leader of that term. If this peer knows no such leader, it may
    // still be bound by a lease that it promised to the leader of an earlier term, and its vote
    // could help to replace that leader.
    var mayDepose = request.term().isNewerThan(state.term()) || leader().isEmpty();
    return mayDepose && mayHaveActiveLeader() && !request.transfer();
  }

  /**
   * Returns whether a leader may still be active, so that this peer must not help to elect another
   * one. In any role, this is true while the peer is bound by a lease that it has promised to a
   * leader (thesis §6.4.1). {@link Leader} overrides this method to always return true. {@link
   * Follower} also returns true if it still has a leader and has heard from it within the minimum
   * election timeout.
   */
  boolean mayHaveActiveLeader() {
    return peer.leasePromise().isValid();
  }

  private boolean mayVote() {
    return !state.hasIncarnationMismatch() && !features.forbids(Action.VOTE);
  }

  /** Returns whether this peer may start an election, and could serve as the leader if it won. */
  protected final boolean shouldCampaign() {
    return mayCampaign() && !features.forbids(Action.LEAD);
  }

  /** Returns whether this peer may start an election at all. A learner, for example, must not. */
  protected final boolean mayCampaign() {
    return state.membership().mayCampaign(state.id(), state.log().committed())
        && !peer.isPreparingToStop()
        && !become.senderCheck().isThisPeerSuspect()
        && !features.forbids(Action.CAMPAIGN);
  }

  /**
   * Wraps a handler for the expiry of the election timer as a handler of {@code CheckElectionTimer}
   * messages. The wrapped handler runs only if the timer has actually expired. If this peer has
   * stepped down for a {@code TransferLeadership} request and has not heard from a new leader when
   * the timer expires, that request fails (see {@code TransferReply}).
   */
  protected final Function<CheckElectionTimer, Behavior<RaftMessage>> ifExpired(
      Supplier<Role> handler) {
    return message -> {
      if (!electionTimer.hasExpired()) {
        return this;
      }
      peer.transferReply().abandon();
      return handler.get();
    };
  }

  /** Gives up the candidacy or the leadership, because this peer must no longer lead. */
  Role withdraw() {
    return become.follower();
  }

  /** Creates the error for a second leader in this term, which violates Election Safety (§5.2). */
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

  /**
   * Returns the peers whose replies this role accepts. These are the members of the current
   * configuration, and for a leader also the peers that it is adding or removing.
   */
  KnownPeers knownPeers() {
    return become.senderCheck().configuredPeers();
  }

  // All servers: the term, the vote and the log are stored before the peer relies on them.

  /**
   * Passes as many pending changes as fit in one write to the peer's persistence actor (see {@code
   * PeerPersistence}), unless a write is still in progress. That actor persists them through Pekko
   * Persistence and replies with {@code Stored}. After a change, the peer sends {@code Flush} to
   * itself instead of writing immediately, so that the changes caused by the messages already in
   * its mailbox can share one write.
   */
  void onFlush() {
    peer.flush();
    features.onWriteProgress();
  }

  /**
   * Handles the completion of a write, and sends the votes and acknowledgements that were waiting
   * for it.
   */
  private Role onStored(Stored stored) {
    peer.stored(stored.eventNumber());
    outbox.release();
    peer.snapshots().deleteSuperseded(this::snapshotsBeingSent);
    features.onWriteProgress();
    return onDurable();
  }

  /** Called when a write has completed. Returns the next role. */
  Role onDurable() {
    return this;
  }

  /**
   * Returns the snapshots that are being sent to followers, and that therefore must not be deleted.
   */
  Collection<SnapshotMeta> snapshotsBeingSent() {
    return List.of();
  }

  // All servers: committed entries are applied to the state machine, in order (§5.3).

  /** Raises the commit index to {@code index}, and applies the newly committed entries. */
  protected final void commitThrough(LogIndex index) {
    if (peer.applyLoop().commitThrough(index)) {
      applyCommitted();
    }
  }

  /** Applies the newly committed entries. A follower may collect them briefly. */
  void applyCommitted() {
    peer.applyLoop().applyCommitted(become);
  }

  private void continueApplying() {
    peer.applyLoop().continueApplying(become);
  }

  private void retryApplying() {
    peer.applyRetry().backoffOver();
    continueApplying();
  }

  /**
   * Wraps a handler that must not run while a batch of entries is being applied. If the role has
   * changed by the end of that batch, the next role receives the message.
   */
  final <M extends RaftMessage> Function<M, Behavior<RaftMessage>> betweenBatches(
      Consumer<M> handler) {
    return stay(message ->
        peer.applier()
            .whenIdle(() -> {
              if (become.current() == this) {
                handler.accept(message);
              } else {
                getContext().getSelf().tell(message);
              }
            }));
  }

  final void afterApplying(boolean hasFailed) {
    if (hasFailed) {
      onApplyFailed();
    }
    onStateChanged();
  }

  /** Called for each applied entry, with the result of its command. */
  void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    features.onApplied(index, entry, outcome);
  }

  /** Called after a batch of entries has been applied, or a snapshot has been installed. */
  void onStateChanged() {
    features.onStateChanged();
  }

  /** Called when this peer cannot apply a committed entry. The peer tries again after a backoff. */
  void onApplyFailed() {}

  // Clients (§8).

  /** Handles the requests of a {@link RequestBatch}, or a single request as a list of one. */
  final void onRequests(List<Request<?>> requests) {
    var reads = new ArrayList<ReadRequest<?>>(0);
    for (var request : requests) {
      if (request instanceof ReadRequest<?> read) {
        reads.ensureCapacity(requests.size());
        reads.add(read);
      }
    }
    if (reads.isEmpty()) {
      onWrites(requests);
      return;
    }
    onReads(reads);
    if (reads.size() < requests.size()) {
      onWrites(requests.stream().filter(it -> !(it instanceof ReadRequest)).toList());
    }
  }

  /** Handles commands and session requests, which only a leader serves. */
  void onWrites(List<Request<?>> requests) {
    requests.forEach(this::redirect);
  }

  /**
   * Answers the reads for whose consistency this peer's state is recent enough, and passes the
   * others to {@link #onReadsThatNeedLeader}. A peer that has lost data, or that appears to run
   * with the wrong data directory, redirects the clients instead.
   */
  void onReads(List<ReadRequest<?>> requests) {
    if (features.forbids(Action.ANSWER_READS) || become.senderCheck().isExpectedByOtherGroup()) {
      requests.forEach(this::redirect);
    } else {
      answerIf(requests, request -> peer.readReplies().isFreshEnough(request.consistency()));
    }
  }

  /** Answers the reads that are fresh enough, and passes on the others. */
  final void answerIf(List<ReadRequest<?>> requests, Predicate<ReadRequest<?>> isFreshEnough) {
    var fresh = new ArrayList<ReadRequest<?>>();
    var others = new ArrayList<ReadRequest<?>>(requests.size());
    for (var request : requests) {
      (isFreshEnough.test(request) ? fresh : others).add(request);
    }
    if (!fresh.isEmpty()) {
      peer.readReplies().answer(fresh);
    }
    if (!others.isEmpty()) {
      onReadsThatNeedLeader(others);
    }
  }

  /**
   * Handles reads that this peer cannot answer without contacting a leader. By default, the clients
   * are redirected to the leader.
   */
  void onReadsThatNeedLeader(List<ReadRequest<?>> requests) {
    requests.forEach(this::redirect);
  }

  /**
   * Rejects a client's request with a {@code NotLeader} error, which identifies the leader if
   * another peer is known to lead.
   */
  final void redirect(Request<?> request) {
    var other = leader().filter(it -> !it.equals(state.id()));
    var error = features.whyNotServing().map(reason -> new NotLeader(reason, other));
    request.replyTo().tell(StatusReply.error(error.orElseGet(() -> new NotLeader(other))));
  }

  /** Fails all client requests that are pending in this role. */
  void abandonRequests() {}
}
