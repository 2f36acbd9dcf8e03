package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.protocol.ClientMessage.ChangeMembership;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.pattern.StatusReply;

/** Sends the requests of an operator to a simulated group. */
public final class SimulatedAdmin {
  private final Cluster cluster;
  private final SimulatedClient.Shared shared;

  SimulatedAdmin(Cluster cluster, SimulatedClient.Shared shared) {
    this.cluster = cluster;
    this.shared = shared;
  }

  /**
   * Asks a leader to transfer leadership and does not wait.
   *
   * @param to the next leader, or empty if the leader may choose it
   */
  public void transfer(PeerId from, Optional<PeerId> to) {
    cluster
        .<StatusReply<PeerId>>ask(
            from, replyTo -> new TransferLeadership(to, replyTo), reply -> recordReply(from, reply))
        .ifPresent(node -> shared.record(from, "is asked to transfer leadership"));
  }

  private void recordReply(PeerId peer, StatusReply<?> reply) {
    shared.record(peer, reply.toString());
  }

  /**
   * Asks the peer to skip the first committed entry that it has not applied, and does not wait.
   * Does nothing unless the peer is the leader and has such an entry.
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
   * Asks a peer to change the configuration and does not wait.
   *
   * @return a supplier of the reply. It returns empty until the reply has arrived, and an error if
   *     the peer has stopped before it replied.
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

  /** Makes the peers voters, and waits like {@link #changeMembership}. */
  public void addVoters(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::add);
  }

  /** Makes the peers learners, and waits like {@link #changeMembership}. */
  public void addLearners(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::addLearner);
  }

  /** Removes the peers from the group, and waits like {@link #changeMembership}. */
  public void removePeers(Set<PeerId> peers) {
    changeEach(peers, MembershipChange::remove);
  }

  /** Requests one change that applies {@code step} to all the peers. */
  private void changeEach(
      Set<PeerId> peers, BiFunction<MembershipChange, PeerId, MembershipChange> step) {
    changeMembership(
        empty -> {
          var change = empty;
          for (var peer : peers) {
            change = step.apply(change, peer);
          }
          return change;
        });
  }

  /**
   * Changes the membership and waits until the change is committed, for up to a minute of virtual
   * time. The request is repeated after a refusal or a change of leader.
   *
   * @param build builds the change from an empty one, for example {@code change ->
   *     change.add(fresh).remove(old)}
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
