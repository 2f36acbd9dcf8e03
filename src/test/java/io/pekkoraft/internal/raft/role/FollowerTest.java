package io.pekkoraft.internal.raft.role;

import static io.pekkoraft.internal.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.raft.role.SampleGroup.refusal;
import static io.pekkoraft.internal.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.Term;
import io.pekkoraft.internal.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.raft.protocol.Envelope;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.raft.rules.SafetyViolation;
import io.pekkoraft.internal.raft.rules.log.EntryBatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** The rules for a follower. The numbers in the test names are those of the paper's Figure 2. */
class FollowerTest {
  @Nested
  @DisplayName("AppendEntries RPC, receiver (Figure 2)")
  class Appends {
    @Test
    @DisplayName("1. a request of an older term is rejected, and the reply contains the newer term")
    void rejectsAnOlderTerm() {
      var follower = given().inTerm(3).withEntriesOfTerms(1).follower();
      follower.receives(append(2, P2, at(term(1), index(1)), entry(2, "x")));
      follower.sends(P2, rejected(P1, Term.of(3), 1, at(term(1), index(1))));
      assertThat(follower.lastIndex()).isEqualTo(1);
      assertThat(follower.status().leader()).isEmpty();
    }

    @Test
    @DisplayName(
        "2. a request that would leave a gap is rejected, and the reply contains the log's last"
            + " position")
    void rejectsAGap() {
      var follower = given().inTerm(1).withEntriesOfTerms(1, 1).follower();
      follower.receives(append(1, P2, at(term(1), index(5)), entry(1, "x")));
      follower.sends(P2, rejected(P1, 5, at(term(1), index(2))));
      assertThat(follower.lastIndex()).isEqualTo(2);
    }

    @Test
    @DisplayName(
        "2. if the entry at the previous index has another term, the rejection's hint skips all"
            + " entries of that term")
    void rejectsAnotherTerm() {
      var follower = given().inTerm(4).withEntriesOfTerms(1, 1, 3, 3, 3).follower();
      follower.receives(append(4, P2, at(term(2), index(5)), entry(4, "x")));
      follower.sends(P2, rejected(P1, Term.of(4), 5, at(term(1), index(2))));
      assertThat(follower.lastIndex()).isEqualTo(5);
    }

    @Test
    @DisplayName("3. a conflicting entry and all entries after it are removed")
    void removesAConflict() {
      var follower = given().inTerm(4).withEntriesOfTerms(1, 2, 2, 2).follower();
      follower.receives(append(4, P2, at(term(1), index(1)), entry(3, "x")));
      follower.sends(P2, accepted(P1, Term.of(4), 2));
      assertThat(follower.lastIndex()).isEqualTo(2);
      assertThat(follower.written())
          .containsExactly(
              new LogTruncated(LogIndex.of(2)),
              new EntriesAppended(LogIndex.of(2), EntryBatch.of(entry(3, "x"))));
    }

    @Test
    @DisplayName(
        "3. a delayed request with entries that the log already has does not truncate the log")
    void keepsMatchingEntries() {
      var follower = given().inTerm(1).withEntriesOfTerms(1, 1, 1).follower();
      follower.receives(append(1, P2, at(term(0), index(0)), entry(1, "c1")));
      follower.sends(P2, accepted(P1, 1));
      assertThat(follower.lastIndex()).isEqualTo(3);
      assertThat(follower.written()).isEmpty();
    }

    @Test
    @DisplayName("4. only the new entries of a request are appended, in one peer event")
    void appendsOnlyNewEntries() {
      var follower = given().inTerm(1).withEntriesOfTerms(1, 1).follower();
      follower.receives(
          append(1, P2, at(term(1), index(1)), entry(1, "c2"), entry(1, "c3"), entry(1, "c4")));
      follower.sends(P2, accepted(P1, 4));
      assertThat(follower.written())
          .containsExactly(
              new EntriesAppended(LogIndex.of(3), EntryBatch.of(entry(1, "c3"), entry(1, "c4"))));
    }

    @Test
    @DisplayName("5. the commit index follows the leader's, up to the last entry of the request")
    void commitsThroughTheRequest() {
      var follower = given().inTerm(4).withEntriesOfTerms(1, 2, 2, 2).follower();
      var leaderCommitIndex = 9;
      follower.receives(append(4, P2, at(term(1), index(1)), leaderCommitIndex));
      assertThat(follower.commitIndex()).isEqualTo(1);
      follower.sends(P2, accepted(P1, Term.of(4), 1));
    }

    @Test
    @DisplayName(
        "an acknowledgement covers the entries of the request, not later ones of an earlier leader")
    void acknowledgesThroughTheRequest() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1, 1, 1).follower();
      follower.receives(append(2, P2, at(term(1), index(2))));
      follower.sends(P2, accepted(P1, Term.of(2), 2));
    }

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
    @DisplayName("committed entries are applied in order")
    void appliesInOrder() {
      var follower = given().inTerm(1).withEntriesOfTerms(1, 1, 1).follower();
      follower.receives(append(1, P2, at(term(1), index(3)), 2));
      assertThat(follower.status().lastApplied()).isEqualTo(LogIndex.of(2));
    }

    @Test
    @DisplayName("committed entries are applied in batches of at most max-apply-batch")
    void appliesInBatches() {
      var follower =
          given()
              .inTerm(1)
              .withEntriesOfTerms(1, 1, 1, 1, 1)
              .withSettings("max-apply-batch = 2")
              .follower();
      follower.kit().run(new Envelope(GROUP, append(1, P2, at(term(1), index(5)), 5)));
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
  @DisplayName("Rules for servers (Figure 2)")
  class Rules {
    @Test
    @DisplayName(
        "a restarted peer has its term, vote and log, but has committed and applied nothing")
    void startsFromItsDisk() {
      var peer = given().inTerm(3).havingVotedFor(P3).withEntriesOfTerms(1, 2).follower();
      assertThat(peer.term()).isEqualTo(Term.of(3));
      assertThat(peer.status().votedFor()).contains(P3);
      assertThat(peer.lastIndex()).isEqualTo(2);
      assertThat(peer.commitIndex()).isZero();
      assertThat(peer.status().lastApplied()).isEqualTo(LogIndex.ZERO);
    }

    @Test
    @DisplayName("a peer that sees a newer term adopts it and clears its vote")
    void adoptsANewerTerm() {
      var follower = given().inTerm(1).havingVotedFor(P3).follower();
      follower.receives(append(5, P2, at(term(0), index(0))));
      assertThat(follower.term()).isEqualTo(Term.of(5));
      assertThat(follower.status().votedFor()).isEmpty();
      assertThat(follower.status().leader()).contains(P2);
      assertThat(follower.written()).containsExactly(new TermStarted(Term.of(5)));
      follower.sends(P2, accepted(P1, Term.of(5), 0));
    }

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
