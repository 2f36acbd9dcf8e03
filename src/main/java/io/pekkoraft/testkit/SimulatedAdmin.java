package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends an operator's requests, such as membership changes and leadership transfers, to a simulated
 * group. Obtain it from {@link Cluster#admin}. Only the test's thread may use this class.
 */
public final class SimulatedAdmin {
  private final Cluster cluster;
  private final SimulatedClient.Shared shared;

  SimulatedAdmin(Cluster cluster, SimulatedClient.Shared shared) {
    this.cluster = cluster;
    this.shared = shared;
  }

  /**
   * Asks the leader {@code from} to transfer its leadership, without waiting for the reply.
   *
   * @param to the transfer target, or empty to let the leader choose the target
   */
  public void transfer(PeerId from, Optional<PeerId> to) {
    cluster
        .<StatusReply<PeerId>>ask(
            from, replyTo -> new TransferLeadership(to, replyTo), reply -> recordReply(from, reply))
        .ifPresent(node -> shared.record(from, "is asked to transfer leadership"));
  }

  /** Asks {@code source} to repair the group from its state. The reply is added to the list. */
  List<StatusReply<LogPosition>> repairState(PeerId source) {
    var replies = new ArrayList<StatusReply<LogPosition>>();
    shared.oracles().countRequest();
    shared.record(source, "is asked to repair the group");
    cluster.<StatusReply<LogPosition>>ask(
        source,
        ClientMessage.RepairState::new,
        reply -> {
          replies.add(reply);
          recordReply(source, reply);
        });
    return replies;
  }

  private void recordReply(PeerId peer, StatusReply<?> reply) {
    shared.record(peer, reply.toString());
  }

  /**
   * Asks the peer to skip the first committed entry that it has not applied, as an operator does
   * when a command cannot be applied. This method does not wait for the reply. It does nothing
   * unless the peer is the leader and has such an entry.
   */
  public void skipEntry(PeerId peer) {
    cluster.<RaftStatus>ask(
        peer,
        GetStatus::new,
        status -> {
          if (status.isLeader() && status.commitIndex().isAfter(status.lastApplied())) {
            var firstUnapplied = status.lastApplied().next();
            cluster.<StatusReply<LogPosition>>ask(
                peer,
                replyTo -> new SkipEntry(firstUnapplied, replyTo),
                reply -> recordReply(peer, reply));
          }
        });
  }

  /**
   * Asks a peer to change the membership of the group, without waiting for the reply.
   *
   * @return a supplier of the reply. The supplier returns empty until the reply has arrived, and
   *     returns an error if the peer stopped before it replied.
   */
  public Supplier<Optional<StatusReply<VersionedConfiguration>>> change(
      PeerId peer, MembershipChange change) {
    var replies = new ArrayList<StatusReply<VersionedConfiguration>>();
    var node =
        cluster.<StatusReply<VersionedConfiguration>>ask(
            peer,
            replyTo -> new ChangeMembership(change, replyTo),
            reply -> {
              replies.add(reply);
              recordReply(peer, reply);
            });
    if (node.isPresent()) {
      shared.oracles().countConfigurationChange();
      shared.record(peer, "is asked for " + change);
    }
    return () ->
        replies.isEmpty() && node.filter(Node::isAlive).isEmpty()
            ? Optional.of(
                StatusReply.error(new OutcomeUnknown(peer + " stopped before it replied.")))
            : replies.stream().findFirst();
  }

  /**
   * Adds the peers as voters, or promotes them if they are learners. Waits until the change is
   * committed, as {@link #changeMembership} does.
   */
  public void addVoters(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::add);
  }

  /**
   * Adds the peers as learners, or demotes them if they are voters. Waits until the change is
   * committed, as {@link #changeMembership} does.
   */
  public void addLearners(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::addLearner);
  }

  /**
   * Removes the peers from the group. Waits until the change is committed, as {@link
   * #changeMembership} does.
   */
  public void removePeers(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::remove);
  }

  /**
   * Builds a single membership change by applying {@code step} for each of the peers, and waits
   * until that change is committed.
   */
  private void changeEach(
      Set<PeerId> peers, BiFunction<MembershipChange, PeerId, MembershipChange> step) {
    changeMembership(empty -> {
      var change = empty;
      for (var peer : peers) {
        change = step.apply(change, peer);
      }
      return change;
    });
  }

  /**
   * Changes the membership of the group, and waits until the change is committed. The request is
   * retried if it is rejected or if the leader changes.
   *
   * @param build builds the change from an empty change, for example {@code change ->
   *     change.add(fresh).remove(old)}
   * @throws AssertionError if the change is not committed within one minute of virtual time
   */
  public void changeMembership(UnaryOperator<MembershipChange> build) {
    var wanted =
        build.apply(
            new MembershipChange(PeerId.setOf(), PeerId.setOf(), PeerId.setOf(), LogIndex.ZERO));
    var lastReplyByTerm =
        new TreeMap<Term, Supplier<Optional<StatusReply<VersionedConfiguration>>>>();
    cluster.await(
        "the change is committed (add %s, remove %s, learners %s)"
            .formatted(wanted.addedVoters(), wanted.removed(), wanted.addedLearners()),
        Duration.ofMinutes(1),
        () -> {
          var leader = cluster.leaderStatus();
          var isDone = leader.filter(status -> isCommitted(status, wanted)).isPresent();
          if (leader.isPresent() && !isDone) {
            var status = leader.get();
            var lastReply = lastReplyByTerm.get(status.term());
            if (lastReply == null || lastReply.get().isPresent()) {
              var version = status.configuration().version();
              var change =
                  new MembershipChange(
                      wanted.addedVoters(), wanted.removed(), wanted.addedLearners(), version);
              lastReplyByTerm.put(status.term(), change(status.id(), change));
            }
          }
          return isDone;
        });
  }

  private static boolean isCommitted(RaftStatus leader, MembershipChange change) {
    var configuration = leader.configuration().configuration();
    return leader.commitIndex().isAtLeast(leader.configuration().version())
        && !configuration.isJoint()
        && configuration.voters().containsAll(change.addedVoters())
        && change.removed().stream().noneMatch(configuration::contains)
        && configuration.learners().containsAll(change.addedLearners());
  }
}
