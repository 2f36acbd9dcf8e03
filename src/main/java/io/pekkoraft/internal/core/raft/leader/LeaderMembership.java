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
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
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
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.pattern.StatusReply;

/**
 * Changes the members of the group on the leader (§6), one change at a time. New voters catch up
 * with the log before the leader appends the change, so that a slow new peer delays only the change
 * itself and not the commits of the group (thesis §4.2.1). In the diagram, C(old,new) is the joint
 * configuration and C(new) is the final configuration.
 *
 * <pre>
 *   request ──▶ new voters catch up ─▶ C(old,new) ──▶ C(new) ──▶ reply, notify removed peers
 *                      │                    ▲
 *                      └─▶ rejected         └── a new leader resumes an unfinished change here
 * </pre>
 *
 * <p>As the leader's {@link KnownPeers}, this class also decides from which peers the leader
 * accepts replies. For that purpose it records the <em>incarnation</em> of each follower, a random
 * number that changes when the follower starts with an empty disk. The incarnations of voters are
 * written into new configurations, so that a voter that has lost its data cannot count toward a
 * quorum.
 */
public final class LeaderMembership implements KnownPeers {
  /**
   * The number of slow catch-up rounds after which the leader rejects a new voter, as in thesis
   * §4.2.1. A catch-up round replicates the log as it was when the round started, and is slow if it
   * takes longer than an election timeout. A restart of a snapshot transfer also counts as a slow
   * round.
   */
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
  private final Supplier<PeerFeature> features;
  private final long electedAtNanos;

  private Optional<ChangeMembership> currentChange = Optional.empty();

  /**
   * A request that arrived so soon after the election that the leader could not decide it yet, and
   * that will be retried. See {@link #awaitsFirstReplies}.
   */
  private Optional<ChangeMembership> deferred = Optional.empty();

  private final SortedMap<PeerId, CatchUpMonitor> catchingUp = new TreeMap<>();

  /**
   * The number of the heartbeat round (a set of heartbeats that carry the same number) that the
   * leader sent when it accepted the request for the change. New voters must answer this round or a
   * later one.
   */
  private long requiredRound;

  /** The removed peers that the leader is still notifying of their removal. */
  private final SortedMap<PeerId, RemovedPeerNotifier> removedPeers = new TreeMap<>();

  /**
   * The leader's incarnation, and the incarnation in each follower's first reply to an {@code
   * AppendEntries} since this leader last started or restarted replication to that follower.
   */
  private final SortedMap<PeerId, Incarnation> knownIncarnations = new TreeMap<>();

  public LeaderMembership(
      PeerContext context,
      PeerState state,
      LeaderContact leaderContact,
      Replicator replicator,
      HeartbeatSender heartbeats,
      LeadershipTransfer transfer,
      TransferTargets successors,
      Supplier<PeerFeature> features) {
    this.context = context;
    this.state = state;
    this.leaderContact = leaderContact;
    this.term = state.term();
    this.replicator = replicator;
    this.followers = replicator.followers();
    this.heartbeats = heartbeats;
    this.transfer = transfer;
    this.successors = successors;
    this.features = features;
    this.electedAtNanos = context.nanoTime();
    knownIncarnations.put(state.id(), state.incarnation());
    // Notify the peers that the latest change removed, because the previous leader may not have
    // done so. Skip peers that were moved away by the placement driver (which assigns peers to
    // cluster nodes), because such a peer is stopped and deleted by its node, and would not answer.
    state.membership().removedPeers().stream()
        .filter(removed -> !removed.equals(state.id()) && !context.isMoving(removed))
        .forEach(this::notifyRemovedPeer);
  }

  // Starting a change.

  public void request(ChangeMembership request) {
    try {
      requireNoChangeOrTransfer();
      var refusal = refusalOfNewcomers(request);
      if (refusal.isPresent()) {
        request.replyTo().tell(StatusReply.error(refusal.get()));
        return;
      }
      // Check the quorum now, so that an impossible change is rejected before any peer has to catch
      // up.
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
   * Returns whether this leader is so new that it may not be able to decide on a change yet,
   * because it has not committed an entry of its term or has not received a reply from every other
   * voter. Returns false once the maximum election timeout has passed since the election. A client
   * may well send a request to such a new leader, for example to remove the former leader after a
   * leadership transfer.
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
              + ". Try again when that change has completed or failed.");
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
   * Rejects a change if the peers that currently answer would not be a quorum of the configuration
   * {@code next}.
   *
   * @param newVoters the peers that are being added. They count as answering, because the change is
   *     appended only after they have caught up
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
              + " answer the leader. Start the voters that are down, and try again.");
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

  // Waiting for new voters to catch up.

  public void checkCatchUp() {
    if (!catchingUp.isEmpty()) {
      appendIfCaughtUp();
    }
  }

  private Optional<ChangeRefused> refusalOfNewcomers(ChangeMembership request) {
    var change = request.change();
    return Stream.concat(change.addedVoters().stream(), change.addedLearners().stream())
        .flatMap(id ->
            features
                .get()
                .whyNotJoinable(id)
                .map(reason -> id + " cannot join, so the members are unchanged. " + reason)
                .stream())
        .findFirst()
        .map(text -> new ChangeRefused(ChangeRefused.Reason.NOT_READY, text));
  }

  private void appendIfCaughtUp() {
    // Check again, because a newcomer's node may have connected only after the request.
    var refusal = currentChange.flatMap(this::refusalOfNewcomers);
    if (refusal.isPresent()) {
      giveUp(refusal.get());
      return;
    }
    var verdicts = new TreeMap<PeerId, Verdict>();
    catchingUp.forEach((newVoter, monitor) -> verdicts.put(newVoter, verdict(newVoter, monitor)));
    var tooSlow =
        verdicts.keySet().stream().filter(id -> verdicts.get(id) == Verdict.TOO_SLOW).findFirst();
    if (tooSlow.isPresent()) {
      giveUp(
          new ChangeRefused(
              ChangeRefused.Reason.TIMED_OUT,
              tooSlow.get()
                  + " does not answer or is too slow to catch up: it has acknowledged the log"
                  + " through index "
                  + followers.match(tooSlow.get())
                  + ", but the leader's last index is "
                  + state.log().lastIndex()
                  + ". The members are unchanged. Check that the peer is running and reports no"
                  + " problem, and try again."));
    } else if (verdicts.values().stream().allMatch(Verdict.CAUGHT_UP::equals)) {
      appendChange();
    }
  }

  /**
   * Appends the first configuration entry of the requested change, or rejects the request. The
   * quorum is checked again, because other voters may have failed while the new voters were
   * catching up.
   */
  private void appendChange() {
    try {
      var next = nextConfiguration(currentChange.orElseThrow());
      requireQuorum(next, PeerId.setOf());
      catchingUp.keySet().forEach(this::requireFit);
      currentChange.orElseThrow().change().removed().forEach(this::requireDispensable);
      append(next);
    } catch (ChangeRefused refusal) {
      giveUp(refusal);
    }
  }

  private void requireDispensable(PeerId member) {
    var reason = successors.whyIndispensable(member);
    if (reason.isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NOT_READY,
          member + " cannot be removed, so the members are unchanged. " + reason.get());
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
   * Returns whether a new voter has caught up, needs more time or is too slow. A learner that is
   * being promoted may have lost its disk since its last reply, so the entries that a new voter has
   * acknowledged count only once it has answered a heartbeat round that started after the request.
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

  // Appending and committing the change.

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
   * Takes the next step of the membership change if the commit index allows it. The steps are to
   * append the final configuration C(new) after the joint configuration is committed, and to reply
   * to the client after C(new) is committed.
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

  /**
   * Returns whether this leader must step down, because a configuration in which it is not a voter
   * is committed. A removed voter can still be elected while it does not know that this
   * configuration is committed (thesis §4.2.2). It then normally leads until it has committed an
   * entry of its own term, which also commits the configuration (§5.4.2).
   */
  public boolean mustStepDown() {
    return state.membership().mustStepDown(state.id(), state.log().committed())
        && state.log().committed().isAtLeast(replicator.firstOwnIndex());
  }

  // The peers whose messages the leader accepts.

  /**
   * Returns whether {@code other} is in the configuration, is being added, or has been removed but
   * is still being notified of its removal.
   */
  @Override
  public boolean isMember(PeerId other) {
    return state.configuration().contains(other) || followers.contains(other);
  }

  @Override
  public void onOtherIncarnation(PeerId from) {
    followers.countAsSilent(from);
  }

  /**
   * Checks the incarnation of the sender of {@code reply}. Also records the incarnation under which
   * a follower first answers an {@code AppendEntries} of this leader, because the configuration in
   * the log may not contain that incarnation yet.
   *
   * @return false if {@code reply} comes from another incarnation than the one in the configuration
   *     or the one that this leader has recorded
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
   * Returns whether the leader may record the incarnation in {@code reply} as the follower's
   * incarnation. The reply must answer an {@code AppendEntries} that was sent since the leader last
   * started or {@linkplain Replicator#restartReplication restarted} replication to the follower.
   * Other replies, such as replies to snapshot chunks, may be delayed messages from an earlier
   * incarnation.
   */
  private boolean isCurrentAppendReply(Reply reply) {
    return reply instanceof AppendAccepted accepted
        ? !followers.isOutdatedRound(accepted.from(), accepted.round())
        : reply instanceof AppendRejected rejected
            && !followers.isOutdatedRound(rejected.from(), rejected.round());
  }

  /**
   * Handles a discovery request, which a peer sends while it does not know its group yet. The
   * sender is admitted to this group only if it is being added as a voter, or if the leader's
   * configuration lists it as a learner. If the leader notices that a new voter has changed its
   * incarnation while catching up, the membership change fails.
   *
   * @return true if the sender is admitted
   */
  @Override
  public boolean admit(DiscoverGroup request) {
    var from = request.from();
    if (!state.configuration().allows(from, request.incarnation())) {
      return false;
    }
    if (features.get().whyNotJoinable(from).isPresent()) {
      return false;
    }
    var hasSameIncarnation =
        knownIncarnations.getOrDefault(from, request.incarnation()).equals(request.incarnation());
    if (catchingUp.containsKey(from) && !hasSameIncarnation) {
      giveUp(
          new ChangeRefused(
              ChangeRefused.Reason.FAILED,
              from
                  + " was restarted with an empty or different journal while it was catching up."
                  + " The members are unchanged. Try again."));
    }
    if (!catchingUp.containsKey(from) && !state.configuration().isLearner(from)) {
      return false;
    }
    // Restart replication if the leader has recorded progress for an earlier incarnation, because
    // the sender's log is now empty. The second condition covers an earlier incarnation that has
    // answered only snapshot chunks: it may have a match index, but checkIncarnation has not
    // recorded it in knownIncarnations.
    if (!hasSameIncarnation
        || !knownIncarnations.containsKey(from) && followers.match(from).isAfter(LogIndex.ZERO)) {
      knownIncarnations.remove(from);
      replicator.restartReplication(from);
    }
    return true;
  }

  /**
   * Returns {@code configuration} with the incarnations that this leader has recorded for its
   * voters. Learners have no vote, so their incarnations are not added.
   */
  private Configuration withKnownIncarnations(Configuration configuration) {
    var voters = new TreeMap<>(knownIncarnations);
    voters.keySet().retainAll(configuration.voters());
    return configuration.withIncarnations(voters);
  }

  // Notifying removed peers.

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
   * Handles a follower's acknowledgment. Stops replicating to a removed peer if the reply shows
   * that the peer knows of its removal, and checks whether the new voters have caught up.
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

  /**
   * Fails the pending membership requests, because this peer no longer leads. A request whose
   * change is already in the log fails with {@code OutcomeUnknown}, and any other request fails
   * with {@code NotLeader}.
   */
  public void abandon() {
    deferred.ifPresent(request ->
        request.replyTo().tell(StatusReply.error(new RaftException.NotLeader(Optional.empty()))));
    deferred = Optional.empty();
    if (catchingUp.isEmpty()) {
      completeRequest(
          StatusReply.error(
              new OutcomeUnknown(
                  state.id()
                      + " no longer leads term "
                      + term
                      + ". The change may still complete. Read the group's members before you"
                      + " repeat the change.")));
    } else {
      completeRequest(StatusReply.error(new RaftException.NotLeader(Optional.empty())));
    }
  }
}
