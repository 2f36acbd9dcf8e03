package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.ElectionTimer;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Quiesce;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.QuiesceAck;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Wake;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * The quiescence of a follower ({@code pekko-raft.quiescence}). A quiescent follower waits for the
 * failure detector to report that the leader's node is down. In case this report is lost, the
 * follower also runs its election timer, with a long timeout.
 */
final class FollowerQuiescence {
  /** The minimum timeout of a quiescent follower, in heartbeat intervals of a quiescent group. */
  private static final int MIN_TIMEOUT_INTERVALS = 4;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final LeaderContact leaderContact;
  private final ElectionTimer electionTimer;

  /** The leader of this term; null until it has sent a message, and so never while quiescent. */
  private PeerId leader;

  /**
   * The uid of the leader's node. A different uid means that the node was restarted, so that its
   * peer no longer leads.
   */
  private OptionalLong leaderUid = OptionalLong.empty();

  private boolean quiescent;

  /** The round of the leader's last request for quiescence. */
  private long requestRound;

  FollowerQuiescence(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      LeaderContact leaderContact,
      ElectionTimer electionTimer) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.leaderContact = leaderContact;
    this.electionTimer = electionTimer;
  }

  boolean isQuiescent() {
    return quiescent;
  }

  /**
   * Whether this follower is quiescent, and the leader's node answers and has not been restarted.
   */
  boolean assumesLeaderIsAlive() {
    return quiescent && hasSameUid();
  }

  /** Whether the leader's node answers and has not been restarted. */
  boolean hasSameUid() {
    return leaderUid.isPresent() && context.failureDetector().uid(leader).equals(leaderUid);
  }

  /**
   * Records a message of the leader, and starts to watch the leader's node as soon as its uid is
   * known.
   */
  void heard(PeerId from) {
    leader = from;
    if (leaderUid.isEmpty()) {
      leaderUid = context.failureDetector().uid(leader);
      leaderUid.ifPresent(uid -> watchLeader());
    }
  }

  private void watchLeader() {
    var self = context.actor().getSelf();
    context.failureDetector().unwatchAll();
    context.failureDetector().watch(leader, leaderUid.getAsLong(), self.narrow());
  }

  /**
   * Whether a message of {@code round} was sent before the leader's request for quiescence and is
   * therefore outdated.
   */
  boolean predatesQuiesceRequest(long round) {
    return quiescent && round < requestRound;
  }

  /**
   * Handles the leader's request for quiescence. The follower declines if it still needs the
   * leader, for example for an entry that it lacks, or if its failure detector could not report a
   * failure of the leader.
   *
   * @param needsLeader whether this follower has pending reads, is receiving a snapshot or has lost
   *     data
   */
  void onQuiesce(Quiesce request, boolean needsLeader) {
    var hasCommittedWholeLog =
        state.log().last().equals(request.last())
            && state.log().committed().equals(request.last().index());
    if (!context.settings().quiescence().isOn()
        || !hasCommittedWholeLog
        || needsLeader
        || state.hasIncarnationMismatch()
        || !hasSameUid()) {
      end();
      outbox.sendNow(request.from(), new Wake(state.id(), state.term()));
      return;
    }
    quiescent = true;
    leaderContact.leaderQuiescent();
    requestRound = request.round();
    electionTimer.restartQuiescent(timeout());
    outbox.sendWhenDurable(
        request.from(),
        new QuiesceAck(state.id(), state.term(), request.round(), state.incarnation()));
    watchLeader(); // Watch again, in case the leader's node is down already.
  }

  /**
   * The timeout of a quiescent follower. It is random, so that the timeouts of a node's groups do
   * not all end at the same time.
   */
  private Duration timeout() {
    var interval = context.settings().quiescence().heartbeatInterval().toNanos();
    return Duration.ofNanos(MIN_TIMEOUT_INTERVALS * interval + context.random().nextLong(interval));
  }

  /** Whether {@code report} is about the leader that this follower watches. */
  boolean isAboutLeader(PeerDown report) {
    return report.peer().equals(leader) && leaderUid.equals(OptionalLong.of(report.uid()));
  }

  /** Ends quiescence: from now on the leader has to send a message within each election timeout. */
  void end() {
    if (quiescent) {
      quiescent = false;
      electionTimer.restart();
    }
  }

  /** Ends quiescence, if any, and tells the leader. */
  void wakeLeader() {
    if (quiescent) {
      end();
      outbox.sendNow(leader, new Wake(state.id(), state.term()));
    }
  }

  /** Wakes the group, because a member has no contact with a leader. */
  void onLeaderlessPeer(PeerId member) {
    if (!member.equals(leader) && assumesLeaderIsAlive()) {
      // The leader's node still answers. Give the leader an election timeout to send a message
      // before this peer grants votes to another peer.
      leaderContact.resetSilence();
    }
    wakeLeader();
  }

  /**
   * Sends {@code Wake} to all other voters, in case one of them is a quiescent leader. A peer that
   * may become a candidate does not need this, because its pre-vote requests wake the leader.
   */
  void wakeOtherVoters() {
    if (context.settings().quiescence().isOn() && state.configuration().contains(state.id())) {
      var wake = new Wake(state.id(), state.term());
      state.otherVoters().forEach(voter -> outbox.sendNow(voter, wake));
    }
  }
}
