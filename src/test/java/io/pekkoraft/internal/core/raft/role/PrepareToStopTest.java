package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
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
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.protocol.ClientMessage.PrepareToStop;
import java.time.Duration;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer prepares to be stopped: a leader transfers its leadership, and a peer in any
 * other role does not become leader.
 */
class PrepareToStopTest {
  /** Longer than the default {@code election-timeout.max} of 300 ms. */
  private static final Duration BEYOND_ELECTION_TIMEOUT = Duration.ofMillis(350);

  /**
   * @param leaving the ids of all peers that will be stopped at the same time
   */
  private static TestInbox<Done> preparesToStop(PeerUnderTest peer, String... leaving) {
    var inbox = TestInbox.<Done>create();
    peer.receives(new PrepareToStop(PeerId.setOf(leaving), inbox.getRef()));
    return inbox;
  }

  @Test
  @DisplayName("a candidate or pre-candidate that is about to be stopped does not become leader")
  void stoppingCandidate() {
    var candidate = given().candidate();
    assertThat(preparesToStop(candidate, "p1").hasMessages()).isTrue();
    candidate.winsElection();
    assertThat(candidate.role()).isEqualTo(Role.FOLLOWER);
    var preCandidate = given().preCandidate();
    preparesToStop(preCandidate, "p1");
    preCandidate.winsPreVote();
    assertThat(preCandidate.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName("a follower that is about to be stopped replies at once and does not become leader")
  void stoppingFollower() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, at(term(0), index(0))));
    assertThat(preparesToStop(follower, "p1").hasMessages()).isTrue();
    follower.receives(new TimeoutNow(P2, Term.of(1)));
    assertThat(follower.role()).isEqualTo(Role.FOLLOWER);
    follower.electionTimerExpires();
    assertThat(follower.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName("a peer that is not stopped within transfer-timeout may campaign again")
  void notStopped() {
    var follower = given().inTerm(1).follower();
    preparesToStop(follower, "p1");
    // Just longer than the defaults of transfer-timeout (2 s) plus election-timeout.max (300 ms).
    follower.receivesNothingFor(Duration.ofMillis(2301));
    assertThat(follower.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName(
      "a leader that is about to be stopped transfers leadership and replies when the transfer has"
          + " ended")
  void stoppingLeader() {
    var leader = given().replicatingLeader();
    var ready = preparesToStop(leader, "p1", "p3");
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
    assertThat(ready.hasMessages()).isFalse();
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    assertThat(ready.hasMessages()).isTrue();
  }

  @Test
  @DisplayName("the successor is asked to take over only when all pending proposals are answered")
  void answersProposalsFirst() {
    var leader = given().ofPeers(5).replicatingLeader();
    var reply = leader.receivesProposal("x");
    preparesToStop(leader, "p1", "p3", "p4", "p5");
    leader.receives(accepted(P2, 2));
    assertThat(leader.sent(TimeoutNow.class)).isEmpty();
    leader.receives(accepted(P3, 2));
    assertThat(reply.hasMessages()).isTrue();
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("a transfer ends after an election timeout if the successor does not take over")
  void successorDoesNotTakeOver() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1));
    var ready = preparesToStop(leader, "p1");
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT, accepted(P2, 1));
    assertThat(ready.hasMessages()).isTrue();
    assertThat(leader.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName(
      "only a leader that is not being stopped warns of an aborted transfer or lost quorum")
  void othersHaveStopped() {
    var stopping = given().replicatingLeader();
    preparesToStop(stopping, "p1");
    stopping.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    assertThat(stopping.role()).isEqualTo(Role.FOLLOWER);
    assertThat(stopping.warnings()).isEmpty();

    var running = given().replicatingLeader();
    running.receivesTransferTo(P2);
    running.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    assertThat(running.warnings())
        .anyMatch(line -> line.contains("aborted the leadership transfer"))
        .anyMatch(line -> line.contains("steps down"));
  }

  @Test
  @DisplayName("a leader that is stopped together with all others does not wait for a successor")
  void allStop() {
    var leader = given().replicatingLeader();
    assertThat(preparesToStop(leader, "p1", "p2", "p3").hasMessages()).isTrue();
    assertThat(leader.sent(TimeoutNow.class)).isEmpty();
  }
}
