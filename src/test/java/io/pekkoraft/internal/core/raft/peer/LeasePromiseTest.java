package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.vote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withLease;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LeasePromised;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the promise on which a leader lease relies: for the duration of the lease, a follower does
 * not help another peer to become leader (thesis §6.4.1).
 */
class LeasePromiseTest {
  @Test
  @DisplayName(
      "a promise lasts for the lease duration that the leader sends, not for the one in the"
          + " follower's settings")
  void promisesTheLeadersLease() {
    var voter = given().inTerm(3).follower();
    voter.receives(withLease(Duration.ofSeconds(1), append(3, P3, at(term(0), index(0)))));
    voter.receivesNothingFor(Duration.ofMillis(990));
    assertThat(voter.role()).isEqualTo(RaftStatus.Role.FOLLOWER);
    voter.receives(
        requestVote(P2, 4, at(term(9), index(9))),
        new PreVote(P2, Term.of(3), at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).refusing(Term.of(3)));
    voter.advanceTime(Duration.ofMillis(20));
    voter.receives(requestVote(P2, 4, at(term(9), index(9))));
    voter.sends(P2, vote(P1, 4));
  }

  @Test
  @DisplayName("a follower replies to the leader only when its promise is durable")
  void promiseIsDurable() {
    var voter = given().inTerm(3).follower();
    voter.diskStalls();
    voter.receives(
        inRound(1, withLease(Duration.ofSeconds(1), append(3, P3, at(term(0), index(0))))));
    voter.sendsNothing();
    voter.diskRecovers();
    assertThat(voter.sentTo(P3, AppendAccepted.class)).isNotEmpty();
    assertThat(voter.written()).containsExactly(new LeasePromised(Duration.ofSeconds(1).toNanos()));
  }

  @Test
  @DisplayName("the only voter of a group does not become leader before its promise has expired")
  void singleVoterKeepsItsPromise() {
    var threeTimerTicks = Duration.ofMillis(21);
    var withoutPromise = given().ofPeers(1).inTerm(3).follower();
    withoutPromise.receivesNothingFor(threeTimerTicks);
    assertThat(withoutPromise.status().role()).isEqualTo(RaftStatus.Role.LEADER);

    var withPromise = given().ofPeers(1).inTerm(3).havingPromised(Duration.ofMillis(50)).follower();
    withPromise.receivesNothingFor(threeTimerTicks);
    assertThat(withPromise.status().role()).isEqualTo(RaftStatus.Role.FOLLOWER);
  }

  @Test
  @DisplayName(
      "after a restart, a peer grants no vote for the whole lease duration that its journal"
          + " records")
  void promiseSurvivesARestart() {
    var voter = given().inTerm(3).havingPromised(Duration.ofSeconds(1)).follower();
    voter.receivesNothingFor(Duration.ofMillis(990));
    voter.receives(requestVote(P2, 4, at(term(9), index(9))));
    voter.sendsNothing();
    voter.advanceTime(Duration.ofMillis(20));
    voter.receives(requestVote(P2, 4, at(term(9), index(9))));
    voter.sends(P2, vote(P1, 4));
  }

  @Test
  @DisplayName("a newer term does not end a promise")
  void keepsItsPromiseInANewerTerm() {
    var voter = given().inTerm(3).follower();
    voter.receives(withLease(Duration.ofMillis(150), append(3, P3, at(term(0), index(0)))));
    voter.receives(preVoteReply(P2, Term.of(4)).refusing(Term.of(3)));
    assertThat(voter.term()).isEqualTo(Term.of(4));
    voter.advanceTime(Duration.ofMillis(149));
    voter.receives(
        requestVote(P2, 4, at(term(9), index(9))), requestVote(P2, 5, at(term(9), index(9))));
    voter.receives(new PreVote(P2, Term.of(5), at(term(9), index(9))));
    voter.advanceTime(Duration.ofMillis(2));
    assertThat(voter.sent(VoteReply.class)).isEmpty();
    voter.receives(requestVote(P2, 5, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(4)).refusing(Term.of(5)), vote(P1, 5));
  }
}
