package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a group treats a peer that has lost its disk. Such a peer restarts as a new incarnation
 * (one life of a peer on one disk). The votes and acknowledgements of the new incarnation must not
 * count in place of those of the old incarnation.
 */
class IncarnationTest {
  private static final Incarnation OTHER_INCARNATION = Incarnation.of(99);

  /**
   * p2's report that the configuration with the given version records another incarnation of p1.
   */
  private static IncarnationMismatch mismatch(long version) {
    return new IncarnationMismatch(P2, Term.of(1), LogIndex.of(version), incarnationOf(P1));
  }

  @Test
  @DisplayName(
      "a reply of another incarnation does not count, and its sender learns of the mismatch")
  void otherIncarnation() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1, OTHER_INCARNATION));
    assertThat(leader.commitIndex()).isZero();
    leader.sends(P2, new IncarnationMismatch(P1, Term.of(1), LogIndex.ZERO, OTHER_INCARNATION));
    leader.receives(accepted(P2, 1));
    assertThat(leader.commitIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName(
      "a candidate ignores both the vote and the newer term in a reply of another incarnation")
  void ignoresVotesOfAnotherIncarnation() {
    var candidate = given().candidate();
    candidate.receives(new VoteReply(P2, Term.of(1), true, OTHER_INCARNATION));
    assertThat(candidate.role()).isEqualTo(Role.CANDIDATE);
    candidate.receives(new VoteReply(P2, Term.of(9), false, OTHER_INCARNATION));
    assertThat(candidate.term()).isEqualTo(Term.of(1));
  }

  @Test
  @DisplayName("a pre-candidate ignores the pre-vote of another incarnation")
  void ignoresPreVotesOfAnotherIncarnation() {
    var preCandidate = given().inTerm(1).preCandidate();
    preCandidate.receives(new PreVoteReply(P2, Term.of(1), Term.of(1), true, OTHER_INCARNATION));
    assertThat(preCandidate.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName(
      "a leader counts only the incarnation with which a peer first replied, even before the log"
          + " records it")
  void firstIncarnationCounts() {
    var leader = given().withoutIncarnations().leader();
    leader.receives(accepted(P2, 0));
    leader.receives(accepted(P2, 1, OTHER_INCARNATION));
    assertThat(leader.commitIndex()).isZero();
  }

  @Test
  @DisplayName("a peer that is told that it has lost its disk neither votes nor campaigns")
  void lostDiskReported() {
    var follower = given().inTerm(1).follower();
    follower.receives(mismatch(2));
    assertThat(follower.status().incarnationMismatch()).isTrue();
    assertThat(follower.events()).anyMatch(RaftEvent.IncarnationMismatch.class::isInstance);
    follower.receives(requestVote(P3, 2, at(term(0), index(0))));
    assertThat(follower.sentTo(P3, VoteReply.class).get(0).granted()).isFalse();
    follower.receives(new PreVote(P3, Term.of(2), at(term(0), index(0))));
    assertThat(follower.sentTo(P3, PreVoteReply.class).get(0).granted()).isFalse();
    follower.clearOutput();
    follower.electionTimerExpires();
    follower.sendsNothing();
  }

  @Test
  @DisplayName("a leader or candidate that is told that it has lost its disk becomes a follower")
  void becomesAFollower() {
    var leader = given().leader();
    leader.receives(mismatch(2));
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    var candidate = given().candidate();
    candidate.receives(mismatch(2));
    assertThat(candidate.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName(
      "a mismatch report is ignored if it concerns another incarnation or is not based on a newer"
          + " configuration")
  void ignoresIrrelevantReports() {
    var follower = given().inTerm(1).follower();
    follower.receives(
        new IncarnationMismatch(P2, Term.of(1), LogIndex.of(2), OTHER_INCARNATION), mismatch(0));
    assertThat(follower.status().incarnationMismatch()).isFalse();
  }

  @Test
  @DisplayName(
      "a peer reports a mismatch that its log shows, until the peer is removed and added again")
  void addedAgain() {
    var voters = Configuration.of(List.of(P1, P2, P3));
    var withOtherIncarnation = voters.withIncarnations(Map.of(P1, OTHER_INCARNATION));
    var joint =
        Configuration.of(PeerId.setOf("p2", "p3"))
            .withOutgoing(voters.voters())
            .withIncarnations(withOtherIncarnation.incarnations());
    var withoutP1 = joint.leaveJoint();
    var asLearner = withoutP1.withLearners(PeerId.setOf("p1"));
    var follower = given().inTerm(1).withoutIncarnations().follower();
    follower.receives(append(1, P2, at(term(0), index(0)), entry(1, withOtherIncarnation)));
    assertThat(follower.status().incarnationMismatch()).isTrue();

    follower.receives(
        append(
            1,
            P2,
            at(term(1), index(1)),
            entry(1, joint),
            entry(1, withoutP1),
            entry(1, asLearner)));
    assertThat(follower.status().incarnationMismatch()).isFalse();
  }

  @Test
  @DisplayName(
      "a configuration of a deposed leader does not override the current leader's mismatch report")
  void configurationOfADeposedLeader() {
    var voters = Configuration.of(List.of(P1, P2, P3));
    var follower = given().inTerm(1).withoutIncarnations().follower();
    follower.receives(append(1, P2, at(term(0), index(0)), entry(1, voters), entry(1, voters)));
    var leadersReport = new IncarnationMismatch(P3, Term.of(2), LogIndex.of(1), incarnationOf(P1));
    follower.receives(leadersReport);
    assertThat(follower.status().incarnationMismatch())
        .as("before the follower knows that p3 is the leader")
        .isFalse();

    follower.receives(append(2, P3, at(term(1), index(1))), leadersReport);
    assertThat(follower.status().incarnationMismatch()).isTrue();

    // A newer configuration of the current leader does override the report.
    follower.receives(append(2, P3, at(term(1), index(1)), entry(2, voters)));
    assertThat(follower.status().incarnationMismatch()).isFalse();

    follower.receives(leadersReport);
    assertThat(follower.status().incarnationMismatch()).isFalse();
  }

  @Test
  @DisplayName("a peer that is told that it has lost its disk refuses waiting and new reads")
  void refusesReads() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, at(term(0), index(0))));
    var waiting = follower.receivesRead("?", ReadConsistency.follower());
    follower.receives(mismatch(2));
    assertThat(waiting.receiveMessage().getError()).isInstanceOf(NotLeader.class);
    var late = follower.receivesRead("?", ReadConsistency.follower());
    assertThat(late.receiveMessage().getError()).isInstanceOf(NotLeader.class);
  }
}
