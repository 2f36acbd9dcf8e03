package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.refusal;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior of a follower that Figure 2 of the Raft paper does not specify. The rules of
 * Figure 2 are tested in the package {@code figure2}.
 */
class FollowerTest {
  @Nested
  @DisplayName("Receiving entries")
  class Appends {

    @Test
    @DisplayName("a reply contains the round of its request")
    void echoesTheRound() {
      var follower = given().inTerm(1).follower();
      follower.receives(
          inRound(7, append(1, P2, at(term(0), index(0)), entry(1, "x"))),
          inRound(8, append(1, P2, at(term(1), index(5)))));
      assertThat(follower.sentTo(P2, AppendAccepted.class)).extracting("round").containsOnly(7L);
      assertThat(follower.sentTo(P2, AppendRejected.class)).extracting("round").containsExactly(8L);
    }

    @Test
    @DisplayName("a heartbeat of a newer term is answered only when that term is durable")
    void replyWaitsForTheTerm() {
      var follower = given().inTerm(1).follower();
      follower.diskStalls();
      follower.receives(inRound(1, append(2, P2, at(term(0), index(0)))));
      follower.sendsNothing();
      follower.diskRecovers();
      follower.sends(P2, accepted(P1, term(2), 0));
    }

    @Test
    @DisplayName("entries that arrive during a write are written together in one peer event")
    void batchesEntriesDuringAWrite() {
      var follower = given().inTerm(1).follower();
      follower.diskStalls();
      for (var i = 1; i <= 4; i++) {
        follower.receives(
            append(
                1,
                P2,
                i == 1 ? at(term(0), index(0)) : at(term(1), index(i - 1)),
                entry(1, "c" + i)));
      }
      follower.diskRecovers();
      assertThat(follower.written())
          .containsExactly(
              new EntriesAppended(LogIndex.of(1), EntryBatch.of(entry(1, "c1"))),
              new EntriesAppended(
                  LogIndex.of(2), EntryBatch.of(entry(1, "c2"), entry(1, "c3"), entry(1, "c4"))));
      follower.sends(P2, accepted(P1, 1), accepted(P1, 4));
    }

    @Test
    @DisplayName("a conflict at or below the commit index stops the peer with a SafetyViolation")
    void neverRemovesCommittedEntries() {
      var follower = given().inTerm(1).withEntriesOfTerms(1, 1).follower();
      follower.receives(append(1, P2, at(term(1), index(2)), 2));
      assertThatThrownBy(
              () -> follower.receives(append(2, P2, at(term(1), index(1)), entry(2, "x"))))
          .isInstanceOf(SafetyViolation.class)
          .hasMessageContaining("committed");
    }

    @Test
    @DisplayName("a follower stops with a SafetyViolation if it sees two leaders in one term")
    void twoLeaders() {
      var follower = given().inTerm(1).follower();
      follower.receives(append(1, P2, at(term(0), index(0))));
      assertThatThrownBy(() -> follower.receives(append(1, P3, at(term(0), index(0)))))
          .isInstanceOf(SafetyViolation.class)
          .hasMessageContaining("Two leaders in term 1");
    }
  }

  @Nested
  @DisplayName("Applying committed entries")
  class Applying {

    @Test
    @DisplayName("committed entries are applied in batches of at most max-apply-batch")
    void appliesInBatches() {
      var follower =
          given()
              .inTerm(1)
              .withEntriesOfTerms(1, 1, 1, 1, 1)
              .withSettings("max-apply-batch = 2")
              .follower();
      follower.kit().run(new PeerEnvelope(GROUP, append(1, P2, at(term(1), index(5)), 5)));
      assertThat(follower.status().lastApplied()).isEqualTo(LogIndex.of(2));
      follower.receives(); // Delivers the messages that the follower has sent to itself.
      assertThat(follower.status().lastApplied()).isEqualTo(LogIndex.of(5));
    }

    @Test
    @DisplayName(
        "a follower has caught up when it reaches the first commit index that it received from its"
            + " leader")
    void catchesUp() {
      var follower = given().inTerm(2).withEntriesOfTerms(1).follower();
      assertThat(follower.status().hasCaughtUp())
          .as("before the first message of a leader")
          .isFalse();
      follower.receives(append(2, P2, at(term(2), index(4)), 4));
      assertThat(follower.status().hasCaughtUp()).isFalse();
      assertThat(follower.status().catchUpTarget()).isEqualTo(LogIndex.of(4));
      follower.receives(append(2, P2, at(term(1), index(1)), 5, entry(1, "b"), entry(2, "c")));
      assertThat(follower.status().hasCaughtUp()).isFalse();
      follower.receives(append(2, P2, at(term(2), index(3)), 5, entry(2, "d")));
      assertThat(follower.status().hasCaughtUp())
          .as("caught up, although it lacks one newer entry")
          .isTrue();
    }
  }

  @Nested
  @DisplayName("Messages of clients and strangers")
  class OtherSenders {

    @Test
    @DisplayName("a follower refers clients to the leader")
    void refersToTheLeader() {
      var follower = given().inTerm(1).follower();
      var early = follower.receivesProposal("x").receiveMessage();
      assertThat(early.getError()).isInstanceOf(NotLeader.class);
      assertThat(((NotLeader) early.getError()).leader()).isEmpty();
      follower.receives(append(1, P2, at(term(0), index(0))));
      var reply = follower.receivesProposal("x").receiveMessage();
      assertThat(((NotLeader) reply.getError()).leader()).contains(P2);
      var read = follower.receivesRead("?").receiveMessage();
      assertThat(((NotLeader) read.getError()).leader()).contains(P2);
    }

    @Test
    @DisplayName("replies of peers outside of the group are ignored")
    void ignoresOtherPeers() {
      var nonMember = PeerId.of("non-member");
      var follower = given().inTerm(1).follower();
      follower.receives(
          refusal(nonMember, 9), preVoteReply(nonMember, Term.of(9)).refusing(Term.of(1)));
      assertThat(follower.term()).isEqualTo(Term.of(1));
      follower.sendsNothing();
    }

    @Test
    @DisplayName("messages from another peer that uses this peer's id are ignored")
    void ignoresItsOwnId() {
      var follower = given().inTerm(1).follower();
      follower.receives(
          requestVote(P1, 9, at(term(9), index(9))), append(9, P1, at(term(0), index(0))));
      follower.receives(new PreVote(P1, Term.of(9), at(term(9), index(9))));
      assertThat(follower.term()).isEqualTo(Term.of(1));
      follower.sendsNothing();
    }
  }
}
