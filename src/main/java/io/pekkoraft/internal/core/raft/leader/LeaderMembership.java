package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.identity.KnownPeers;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.CatchUpMonitor;
import io.pekkoraft.internal.core.raft.rules.membership.CatchUpMonitor.Verdict;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.pattern.StatusReply;

/**
 * Changes the members of the group (§6), one change at a time. New voters catch up with the log
 * before the leader appends the change, so that a slow new peer delays only the change itself
 * (thesis §4.2.1).
 *
 * <pre>
 *   request ──▶ new voters catch up ─▶ C(old,new) ──▶ C(new) ──▶ reply, notify removed peers
 *                      │                    ▲
 *                      └─▶ refused          └── or a change that an earlier leader began
 * </pre>
 */
public final class LeaderMembership implements KnownPeers {
  /** The slow rounds after which a new voter is refused, as in thesis §4.2.1. */
  private static final int MAX_CATCH_UP_ROUNDS = 10;

  private final PeerContext context;
  private final PeerState state;
  private final LeaderContact leaderContact;
  private final Term term;
  private final Replicator replicator;
  private final FollowerTracker followers;
  private final HeartbeatSender heartbeats;
  private final LeadershipTransfer transfer;
  private final TransferTargets successors;
  private final long electedAtNanos;

  private Optional<ChangeMembership> currentChange = Optional.empty();

  /** A request that came too early: see {@link #awaitsFirstReplies}. */
  private Optional<ChangeMembership> deferred = Optional.empty();

  private final SortedMap<PeerId, CatchUpMonitor> catchingUp = new TreeMap<>();

  /**
   * The first heartbeat round after the change was requested. New voters must answer this round or
   * a later one.
   */
  private long requiredRound;

  /** The removed peers that have not acknowledged their removal yet. */
  private final SortedMap<PeerId, RemovedPeerNotifier> removedPeers = new TreeMap<>();

  /**
   * The leader's incarnation, and the incarnation in each follower's first reply to this leader.
   */
  private final SortedMap<PeerId, Incarnation> knownIncarnations = new TreeMap<>();

  public LeaderMembership(
      PeerContext context,
      PeerState state,
      LeaderContact leaderContact,
      Replicator replicator,
      HeartbeatSender heartbeats,
      LeadershipTransfer transfer,
      TransferTargets successors) {
    this.context = context;
    this.state = state;
    this.leaderContact = leaderContact;
    this.term = state.term();
    this.replicator = replicator;
    this.followers = replicator.followers();
    this.heartbeats = heartbeats;
    this.transfer = transfer;
    this.successors = successors;
    this.electedAtNanos = context.nanoTime();
    knownIncarnations.put(state.id(), state.incarnation());
    // The previous leader may not have notified these peers. A replica that was moved away is
    // deleted by its node, so it would not answer.
    state.membership().removedPeers().stream()
        .filter(removed -> !removed.equals(state.id()) && !context.isMoving(removed))
        .forEach(this::notifyRemovedPeer);
  }

  // Starting a change.

  public void request(ChangeMembership request) {
    try {
      requireNoChangeOrTransfer();
      // Checked before any peer has to catch up.
      requireQuorum(nextConfiguration(request), request.change().addedVoters());
      currentChange = Optional.of(request);
      for (var newVoter : request.change().addedVoters()) {
        restartReplicationUnlessMember(newVoter);
        catchingUp.put(
            newVoter,
            new CatchUpMonitor(
                state.log().lastIndex(), leaderContact.clock().now(), catchUpLimits()));
      }
      heartbeats.sendRound(); // Sends entries to the new peers at once.
      requiredRound = followers.rounds().last();
      appendIfCaughtUp();
    } catch (ChangeRefused refusal) {
      var needsReplies =
          refusal.reason() == ChangeRefused.Reason.NOT_READY
              || refusal.reason() == ChangeRefused.Reason.NO_QUORUM;
      if (needsReplies && awaitsFirstReplies()) {
        deferred = Optional.of(request);
      } else {
        request.replyTo().tell(StatusReply.error(refusal));
      }
    }
  }

  /**
   * Returns whether this leader is so new that it cannot judge a change yet, because it has not
   * committed an entry of its term, or does not know which followers are available. A client may
   * well request a change at that moment, for example to remove the former leader after a transfer.
   */
  private boolean awaitsFirstReplies() {
    var age = context.nanoTime() - electedAtNanos;
    return age < leaderContact.electionTimeout().max().toNanos()
        && (replicator.firstOwnIndex().isAfter(state.log().committed())
            || !knownIncarnations.keySet().containsAll(state.otherVoters()));
  }

  private void retryDeferred() {
    var waiting = deferred;
    deferred = Optional.empty();
    waiting.ifPresent(this::request);
  }

  private void requireNoChangeOrTransfer() {
    if (transfer.isUnderWay()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          state.id() + " is transferring leadership. Try again shortly.");
    }
    var other = currentChange.or(() -> deferred);
    if (other.isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "Another membership change is under way: "
              + other.get().change()
              + ". Try again when that change has ended.");
    }
  }

  /** Starts replication to {@code other} from scratch, unless that peer is in the configuration. */
  private void restartReplicationUnlessMember(PeerId other) {
    if (!state.configuration().contains(other)) {
      forget(other);
      replicator.restartReplication(other);
    }
  }

  /**
   * Refuses a change if the peers that currently answer would not be a quorum of the new
   * configuration.
   *
   * @param newVoters the peers being added, which count as answering, because the change only takes
   *     place once they have caught up
   */
  private void requireQuorum(Configuration next, Set<PeerId> newVoters) {
    var answering = new TreeSet<>(followers.recentlyHeard());
    answering.retainAll(knownIncarnations.keySet());
    answering.addAll(newVoters);
    if (!next.isQuorum(answering)) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NO_QUORUM,
          "The change needs a quorum of the voters "
              + next.voters()
              + (next.isJoint() ? " and of the outgoing voters " + next.outgoing() : "")
              + ", but only "
              + answering
              + (newVoters.isEmpty() ? "" : " are being added or")
              + " answer. Start more of them first.");
    }
  }

  private Configuration nextConfiguration(ChangeMembership request) {
    return withKnownIncarnations(
        state
            .membership()
            .next(request.change(), state.log().committed(), replicator.firstOwnIndex()));
  }

  private CatchUpMonitor.Limits catchUpLimits() {

    return new CatchUpMonitor.Limits(
        MAX_CATCH_UP_ROUNDS,
        leaderContact.electionTimeout().min().toNanos(),
        context.settings().limits().catchUpTimeout().toNanos());
  }

  // New voters catch up.

  public void checkCatchUp() {
    if (!catchingUp.isEmpty()) {
      appendIfCaughtUp();
    }
  }

  private void appendIfCaughtUp() {
    var verdicts = new TreeMap<PeerId, Verdict>();
    catchingUp.forEach((newVoter, monitor) -> verdicts.put(newVoter, verdict(newVoter, monitor)));
    var tooSlow =
        verdicts.keySet().stream().filter(id -> verdicts.get(id) == Verdict.TOO_SLOW).findFirst();
    if (tooSlow.isPresent()) {
      giveUp(
          new ChangeRefused(
              ChangeRefused.Reason.TIMED_OUT,
              tooSlow.get()
                  + " does not answer or is too slow: it has the log through index "
                  + followers.match(tooSlow.get())
                  + " of "
                  + state.log().lastIndex()
                  + ". The members are unchanged. Check that the peer is running and reports no"
                  + " problem, and try again."));
    } else if (verdicts.values().stream().allMatch(Verdict.CAUGHT_UP::equals)) {
      appendChange();
    }
  }

  /**
   * Appends the configuration that begins the change. Other voters may have failed while the new
   * ones caught up, so the quorum is checked again.
   */
  private void appendChange() {
    try {
      var next = nextConfiguration(currentChange.orElseThrow());
      requireQuorum(next, PeerId.setOf());
      catchingUp.keySet().forEach(this::requireFit);
      append(next);
    } catch (ChangeRefused refusal) {
      giveUp(refusal);
    }
  }

  private void requireFit(PeerId newVoter) {
    var reason = successors.whyUnfit(newVoter);
    if (reason.isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NOT_READY,
          newVoter + " cannot become a voter, so the members are unchanged. " + reason.get());
    }
  }

  /**
   * Checks one new voter. A learner may have lost its disk since its last reply, so its progress
   * only counts once the learner has answered a round that began after the request.
   */
  private Verdict verdict(PeerId newVoter, CatchUpMonitor monitor) {
    var hasAnswered = followers.rounds().answeredBy(newVoter) >= requiredRound;
    if (replicator.catchUp().snapshots().isWaitingForDisk(newVoter)
        && followers.recentlyHeard().contains(newVoter)) {
      monitor.keepWaiting(leaderContact.clock().now());
    }
    return monitor.check(
        hasAnswered ? followers.match(newVoter) : LogIndex.ZERO,
        replicator.catchUp().snapshots().progress(newVoter),
        state.log().lastIndex(),
        leaderContact.clock().now());
  }

  private void giveUp(RaftException reason) {
    catchingUp.keySet().stream()
        .filter(newVoter -> !state.configuration().contains(newVoter))
        .forEach(this::forget);
    catchingUp.clear();
    completeRequest(StatusReply.error(reason));
  }

  // The change is in the log.

  private void append(Configuration configuration) {
    var before = state.configuration();
    for (var other : configuration.peersExcept(state.id())) {
      if (!catchingUp.containsKey(other)) {
        restartReplicationUnlessMember(other);
      }
    }
    catchingUp.clear();
    replicator.append(LogEntry.configuration(term, ConfigurationFormat.encode(configuration)));
    before.peersExcept(state.id()).stream()
        .filter(other -> !configuration.contains(other))
        .forEach(this::notifyRemovedPeer);
    replicator.sendNewEntriesToAll();
  }

  /**
   * Takes the next step of the change if the commit index allows it: appends C(new), or replies to
   * the client.
   */
  public void continueChange() {
    retryDeferred();
    state
        .membership()
        .afterJoint(state.log().committed(), replicator.firstOwnIndex())
        .ifPresent(this::append);
    if (isFinalConfigurationCommitted()) {
      if (currentChange.isPresent() && catchingUp.isEmpty()) {
        completeRequest(StatusReply.success(state.membership().latest()));
      }
      removedPeers.values().forEach(notifier -> notifier.committed(followers.rounds().last()));
    }
  }

  private boolean isFinalConfigurationCommitted() {
    return !state.configuration().isJoint()
        && state.membership().isCommitted(state.log().committed());
  }

  private void completeRequest(StatusReply<VersionedConfiguration> reply) {
    currentChange.ifPresent(request -> request.replyTo().tell(reply));
    currentChange = Optional.empty();
  }

  /** Whether the leader is no longer a voter and the configuration without it is committed. */
  public boolean mustStepDown() {
    return state.membership().mustStepDown(state.id(), state.log().committed())
        && state.log().committed().isAtLeast(replicator.firstOwnIndex());
  }

  // The peers whose messages the leader accepts.

  /** Includes peers that are being added, and removed peers that have not been notified yet. */
  @Override
  public boolean isMember(PeerId other) {
    return state.configuration().contains(other) || followers.contains(other);
  }

  @Override
  public void onOtherIncarnation(PeerId from) {
    followers.countAsSilent(from);
  }

  /**
   * Records the incarnation under which a follower first answers this leader. This incarnation may
   * not be in the log yet.
   *
   * @return false if {@code reply} comes from another incarnation than the recorded one
   */
  @Override
  public boolean checkIncarnation(Reply reply) {
    if (!state.configuration().allows(reply.from(), reply.incarnation())) {
      return false;
    }
    if (!knownIncarnations.containsKey(reply.from()) && !isCurrentAppendReply(reply)) {
      return true;
    }
    return knownIncarnations
        .computeIfAbsent(reply.from(), from -> reply.incarnation())
        .equals(reply.incarnation());
  }

  /**
   * Whether {@code reply} may determine the recorded incarnation of a follower. The reply must
   * answer an {@code AppendEntries} that was sent since replication to the follower last started.
   * Other replies, such as those to snapshot chunks, may be delayed messages of an earlier
   * incarnation.
   */
  private boolean isCurrentAppendReply(Reply reply) {
    return reply instanceof AppendAccepted accepted
        ? !followers.isOutdatedRound(accepted.from(), accepted.round())
        : reply instanceof AppendRejected rejected
            && !followers.isOutdatedRound(rejected.from(), rejected.round());
  }

  /**
   * Admits a peer that belongs to no group, if it is being added or is a learner.
   *
   * @return whether the peer is admitted
   */
  @Override
  public boolean admit(DiscoverGroup request) {
    var from = request.from();
    if (!state.configuration().allows(from, request.incarnation())) {
      return false;
    }
    var hasSameIncarnation =
        knownIncarnations.getOrDefault(from, request.incarnation()).equals(request.incarnation());
    if (catchingUp.containsKey(from) && !hasSameIncarnation) {
      giveUp(
          new ChangeRefused(
              ChangeRefused.Reason.FAILED,
              from
                  + " was restarted with a new journal while it was catching up. The members are"
                  + " unchanged. Try again."));
    }
    if (!catchingUp.containsKey(from) && !state.configuration().isLearner(from)) {
      return false;
    }
    // The sender's log is empty, so any progress that the leader has recorded belongs to an earlier
    // incarnation. That incarnation is missing from knownIncarnations if it has only answered
    // snapshot chunks.
    if (!hasSameIncarnation
        || !knownIncarnations.containsKey(from) && followers.match(from).isAfter(LogIndex.ZERO)) {
      knownIncarnations.remove(from);
      replicator.restartReplication(from);
    }
    return true;
  }

  /**
   * Adds the incarnations of voters. Learners have no vote, so their incarnations do not matter.
   */
  private Configuration withKnownIncarnations(Configuration configuration) {
    var voters = new TreeMap<>(knownIncarnations);
    voters.keySet().retainAll(configuration.voters());
    return configuration.withIncarnations(voters);
  }

  // Removed peers.

  private void notifyRemovedPeer(PeerId removed) {
    if (!followers.contains(removed)) {
      replicator.restartReplication(removed);
    }
    removedPeers.put(
        removed,
        new RemovedPeerNotifier(
            state.membership().version(), context.settings().limits().removalNoticeHeartbeats()));
  }

  /**
   * The reply may show that a removed peer knows of its removal, or that a new voter has caught up.
   */
  public void onAppendAccepted(AppendAccepted reply) {
    if (removedPeers.containsKey(reply.from())
        && removedPeers.get(reply.from()).isAcknowledgedBy(reply)) {
      forget(reply.from());
    }
    checkCatchUp();
  }

  public void onHeartbeat() {
    retryDeferred();
    checkCatchUp();
    for (var id : List.copyOf(removedPeers.keySet())) {
      if (removedPeers.get(id).countHeartbeat()) {
        forget(id);
      }
    }
  }

  private void forget(PeerId other) {
    removedPeers.remove(other);
    knownIncarnations.remove(other);
    replicator.stopReplication(other);
  }

  /** Fails the waiting requests, because this peer no longer leads. */
  public void abandon() {
    deferred.ifPresent(
        request ->
            request
                .replyTo()
                .tell(StatusReply.error(new RaftException.NotLeader(Optional.empty()))));
    deferred = Optional.empty();
    if (catchingUp.isEmpty()) {
      completeRequest(
          StatusReply.error(
              new OutcomeUnknown(
                  state.id()
                      + " no longer leads term "
                      + term
                      + ". The change may still complete. Check the members.")));
    } else {
      completeRequest(StatusReply.error(new RaftException.NotLeader(Optional.empty())));
    }
  }
}
