package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a peer sends votes, acknowledgements and lease promises only after the corresponding
 * state is durable (thesis §10.2.1), and that other replies do not wait for the disk unnecessarily.
 */
class OutboxTest {

  @Test
  @DisplayName("a rejection does not wait until entries are durable")
  void rejectionsDoNotWait() {
    var follower = given().inTerm(1).follower();
    follower.diskStalls();
    follower.receives(append(1, P2, at(term(0), index(0)), entry(1, "x")));
    follower.receives(append(1, P2, at(term(1), index(5))));
    follower.sends(P2, rejected(P1, 5, at(term(1), index(1))));
  }

  @Test
  @DisplayName(
      "a follower with a stalled disk answers each heartbeat round at once, and acknowledges only"
          + " its durable entries")
  void answersRoundsAtOnce() {
    var follower = given().inTerm(1).withEntriesOfTerms(1, 1).follower();
    follower.diskStalls();
    follower.receives(
        inRound(1, append(1, P2, at(term(1), index(2)), entry(1, "x"))),
        inRound(1, append(1, P2, at(term(1), index(3)), entry(1, "y"))));
    follower.receives(inRound(2, append(1, P2, at(term(1), index(4)))));
    assertThat(follower.sentTo(P2, AppendAccepted.class))
        .containsExactly(inRound(1, accepted(P1, 2)), inRound(2, accepted(P1, 2)));
    follower.diskRecovers();
    assertThat(follower.sentTo(P2, AppendAccepted.class)).contains(inRound(2, accepted(P1, 4)));
  }

  @Test
  @DisplayName("a stalled disk does not delay the reply to a request whose entries are all durable")
  void answersForDurableEntries() {
    var follower = given().inTerm(1).withEntriesOfTerms(1, 1).follower();
    follower.diskStalls();
    follower.receives(inRound(1, append(1, P2, at(term(1), index(2)), entry(1, "x"))));
    follower.receives(
        inRound(2, append(1, P2, at(term(1), index(2)))),
        inRound(3, append(1, P2, at(term(1), index(2)))));
    assertThat(follower.sentTo(P2, AppendAccepted.class))
        .extracting("round")
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  @DisplayName("no heartbeat round is answered in a term that is not durable yet")
  void newTermIsNotDurable() {
    var follower = given().inTerm(1).withEntriesOfTerms(1).follower();
    follower.diskStalls();
    follower.receives(inRound(1, append(2, P2, at(term(1), index(1)))));
    assertThat(follower.sentTo(P2, AppendAccepted.class)).isEmpty();
  }

  @Test
  @DisplayName(
      "a reply that waits for the disk is not replaced by a reply to an older heartbeat round")
  void roundsOutOfOrder() {
    var follower = given().inTerm(1).follower();
    follower.diskStalls();
    var request = append(1, P2, at(term(0), index(0)), entry(1, "x"));
    follower.receives(inRound(7, request), inRound(3, request));
    follower.diskRecovers();
    assertThat(follower.sentTo(P2, AppendAccepted.class)).extracting("round").contains(7L);
  }

  @Test
  @DisplayName("if several rejections wait until the term is durable, only the latest is sent")
  void rejectionsDuringAStall() {
    var follower = given().inTerm(0).follower();
    follower.diskStalls();
    for (var round = 1; round <= 3; round++) {
      follower.receives(inRound(round, append(1, P2, at(term(1), index(5)))));
    }
    follower.sendsNothing();
    follower.diskRecovers();
    assertThat(follower.sentTo(P2, AppendRejected.class)).extracting("round").containsExactly(3L);
  }
}
