package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVoteInTransfer;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.PostStop;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a leader transfers leadership to another peer (thesis §3.10). The "successor" in the
 * test names is the transfer target.
 */
class LeadershipTransferTest {
  /** Longer than the default {@code election-timeout.max} of 300 ms. */
  private static final Duration BEYOND_ELECTION_TIMEOUT = Duration.ofMillis(350);

  @Test
  @DisplayName("a successor that has the whole log is asked at once to take over (TimeoutNow)")
  void upToDateSuccessor() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1));
    var reply = leader.receivesTransferTo(P2);
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    leader.receives(append(2, P2, at(term(1), index(1))));
    assertThat(reply.receiveMessage().getValue()).isEqualTo(P2);
  }

  @Test
  @DisplayName("a transfer fails if a peer other than the successor wins the election")
  void anotherPeerWins() {
    var leader = given().replicatingLeader();
    var reply = leader.receivesTransferTo(P2);
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    leader.receives(append(3, P3, at(term(1), index(1))));
    assertThat(reply.receiveMessage().getError())
        .isInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("p3 was elected");
    assertThat(reply.hasMessages()).isFalse();
  }

  @Test
  @DisplayName(
      "a former leader that hears of no new leader within an election timeout reports an unknown"
          + " outcome")
  void noPeerWins() {
    var leader = given().replicatingLeader();
    var reply = leader.receivesTransferTo(P2);
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    leader.electionTimerExpires();
    assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a former leader that stops during the election reports an unknown outcome")
  void stopsDuringTheElection() {
    var leader = given().replicatingLeader();
    var reply = leader.receivesTransferTo(P2);
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    leader.kit().signal(PostStop.instance());
    assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a successor that lags behind is asked to take over when it has caught up")
  void laggingSuccessor() {
    var leader = given().leader();
    leader.receives(accepted(P3, 1));
    leader.receivesTransferTo(P2);
    assertThat(leader.sent(TimeoutNow.class)).isEmpty();
    leader.receives(accepted(P2, 1));
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("during a transfer, the leader refuses commands and names its successor")
  void refusesCommands() {
    var leader = given().leader();
    leader.receivesTransferTo(P2);
    assertThat(leader.receivesProposal("x").receiveMessage().getError())
        .isInstanceOfSatisfying(
            NotLeader.class, refusal -> assertThat(refusal.leader()).contains(P2));
  }

  @Test
  @DisplayName(
      "a transfer is cancelled after an election timeout, and the leader accepts commands again")
  void timesOut() {
    var leader = given().leader();
    leader.receives(accepted(P3, 1));
    var reply = leader.receivesTransferTo(P2);
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT, accepted(P3, 1));
    assertThat(reply.receiveMessage().getError())
        .isInstanceOfSatisfying(
            ChangeRefused.class,
            refusal -> assertThat(refusal.reason()).isEqualTo(ChangeRefused.Reason.TIMED_OUT));
    assertThat(leader.receivesProposal("x").hasMessages()).isFalse();
  }

  @Test
  @DisplayName(
      "a leader that is deposed before it asks its successor to take over reports an unknown"
          + " outcome")
  void deposedBeforeTimeoutNow() {
    var leader = given().leader();
    leader.receives(accepted(P3, 1));
    var reply = leader.receivesTransferTo(P2);
    leader.receives(append(2, P3, at(term(0), index(0))));
    assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a leader that loses its quorum during a transfer reports an unknown outcome")
  void lostQuorum() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1));
    var reply = leader.receivesTransferTo(P2);
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    assertThat(reply.receiveMessage().getError()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName("if no successor is given, the peer with the highest match index is chosen")
  void choosesTheHighestMatchIndex() {
    var leader = given().leader();
    leader.receives(accepted(P3, 1), accepted(P2, 0));
    leader.receivesTransferTo(Optional.empty());
    assertThat(leader.sentTo(P3, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("a peer that lags behind is not chosen, even if it was the last one to answer")
  void notTheLastToAnswer() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1), accepted(P3, 0));
    leader.heartbeats();
    leader.receives(accepted(P3, 0));
    leader.receivesTransferTo(Optional.empty());
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("a transfer to a peer outside of the group is refused")
  void outsideOfTheGroup() {
    assertThat(
            given().leader().receivesTransferTo(PeerId.of("outsider")).receiveMessage().getError())
        .isInstanceOf(ChangeRefused.class)
        .hasMessageContaining("outsider is not a voter")
        .hasMessageContaining("[p1, p2, p3]");
  }

  @Test
  @DisplayName("a transfer to the leader itself succeeds at once")
  void toItself() {
    assertThat(given().leader().receivesTransferTo(P1).receiveMessage().getValue()).isEqualTo(P1);
  }

  @Test
  @DisplayName("a second transfer is refused while one is under way")
  void oneAtATime() {
    var leader = given().leader();
    leader.receivesTransferTo(P2);
    assertThat(leader.receivesTransferTo(P3).receiveMessage().getError())
        .isInstanceOfSatisfying(
            ChangeRefused.class,
            refusal -> assertThat(refusal.reason()).isEqualTo(ChangeRefused.Reason.IN_PROGRESS));
  }

  @Test
  @DisplayName("a follower refuses to transfer leadership")
  void followerRefuses() {
    assertThat(given().follower().receivesTransferTo(P2).receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName(
      "a peer that is asked to take over starts an election and marks its vote requests as part of"
          + " a transfer")
  void takesOver() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, at(term(0), index(0))));
    follower.clearOutput();
    follower.receives(new TimeoutNow(P2, Term.of(1)));
    assertThat(follower.role()).isEqualTo(Role.CANDIDATE);
    follower.sends(P3, requestVoteInTransfer(P1, 2, at(term(0), index(0))));
  }

  @Test
  @DisplayName("a TimeoutNow of an older term is ignored")
  void olderTerm() {
    var follower = given().inTerm(3).follower();
    follower.receives(new TimeoutNow(P2, Term.of(2)));
    assertThat(follower.role()).isEqualTo(Role.FOLLOWER);
    assertThat(follower.term()).isEqualTo(Term.of(3));
  }
}
