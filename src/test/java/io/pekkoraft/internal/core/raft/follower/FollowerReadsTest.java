package io.pekkoraft.internal.core.raft.follower;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests how a follower answers reads (thesis §6.4). */
class FollowerReadsTest {
  private static final ReadConsistency FOLLOWER_READ = ReadConsistency.follower();

  /** A follower of P2 in term 1 that has applied one entry. */
  private static PeerUnderTest follower(String settings) {
    var follower = given().inTerm(1).withSettings(settings).follower();
    follower.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "x")));
    follower.clearOutput();
    return follower;
  }

  /** The number of the last {@link ReadIndexRequest} that the follower has sent. */
  private static long lastRequestNumber(PeerUnderTest follower) {
    var requests = follower.sentTo(P2, ReadIndexRequest.class);
    return requests.get(requests.size() - 1).number();
  }

  /** The leader's reply to the last request. */
  private static ReadIndexReply reply(PeerUnderTest follower, long readIndex) {
    return new ReadIndexReply(P2, Term.of(1), lastRequestNumber(follower), LogIndex.of(readIndex));
  }

  @Test
  @DisplayName(
      "a follower answers a read when it has applied the log through the read index that its leader"
          + " returned")
  void waitsForTheReadIndex() {
    var follower = follower("");
    var read = follower.receivesRead("?", FOLLOWER_READ);
    assertThat(follower.sentTo(P2, ReadIndexRequest.class)).hasSize(1);
    follower.receives(reply(follower, 2));
    assertThat(read.hasMessages()).isFalse();
    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "y")));
    assertThat(read.receiveMessage().getValue()).isEqualTo("x,y");
  }

  @Test
  @DisplayName("a reply to an older ReadIndexRequest is ignored")
  void lateReply() {
    var follower = follower("");
    var first = follower.receivesRead("?", FOLLOWER_READ);
    var old = reply(follower, 1);
    follower.receives(old);
    assertThat(first.hasMessages()).isTrue();
    var second = follower.receivesRead("?", FOLLOWER_READ);
    follower.receives(old);
    assertThat(second.hasMessages()).isFalse();
    follower.receives(reply(follower, 1));
    assertThat(second.hasMessages()).isTrue();
  }

  @Test
  @DisplayName("a reply is ignored if the follower has lost its leader since it sent the request")
  void replyAfterLostLeader() {
    var follower = follower("");
    follower.receivesRead("?", FOLLOWER_READ);
    var old = reply(follower, 1);
    follower.electionTimerExpires();
    follower.receives(append(1, P2, at(term(1), index(1)), 1));
    var read = follower.receivesRead("?", FOLLOWER_READ);
    follower.receives(old);
    assertThat(read.hasMessages()).isFalse();
    follower.receives(reply(follower, 1));
    assertThat(read.hasMessages()).isTrue();
  }

  @Test
  @DisplayName(
      "a follower repeats an unanswered ReadIndexRequest when it next hears from the leader")
  void repeatsTheRequest() {
    var follower = follower("");
    follower.receivesRead("?", FOLLOWER_READ);
    follower.advanceTime(Duration.ofMillis(51)); // The heartbeat interval is 50 ms.
    follower.receives(append(1, P2, at(term(1), index(1)), 1));
    assertThat(follower.sentTo(P2, ReadIndexRequest.class)).hasSize(2);
  }

  @Test
  @DisplayName("a follower refuses linearizable reads")
  void refusesLinearizableReads() {
    assertThat(follower("").receivesRead("?").receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a follower refuses a read while reads.max-pending reads are waiting")
  void overloaded() {
    var follower = follower("reads.max-pending = 1");
    follower.receivesRead("?", FOLLOWER_READ);
    assertThat(follower.receivesRead("?", FOLLOWER_READ).receiveMessage().getError())
        .isInstanceOf(Overloaded.class);
  }

  @Test
  @DisplayName("a follower without a leader refuses reads")
  void noLeader() {
    assertThat(given().follower().receivesRead("?", FOLLOWER_READ).receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("when a follower loses its leader, waiting reads are refused")
  void refusesWaitingReads() {
    var follower = follower("");
    var read = follower.receivesRead("?", FOLLOWER_READ);
    follower.electionTimerExpires();
    assertThat(read.receiveMessage().getError()).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a peer that has lost its leader answers the reads that its state allows")
  void withoutLeader() {
    var peer = follower("reads.index-refresh = 10s");
    peer.receives(append(1, P2, at(term(1), index(1)), 1));
    peer.advanceTime(Duration.ofMillis(51));
    peer.receives(append(1, P2, at(term(1), index(1)), 1));
    peer.receives(reply(peer, 1));
    peer.electionTimerExpires();
    peer.advanceTime(Duration.ofMinutes(30));

    assertThat(answers(peer, ReadConsistency.stale(Duration.ofHours(1)))).isTrue();
    assertThat(answers(peer, ReadConsistency.atLeast(index(1)))).isTrue();
    assertThat(answers(peer, ReadConsistency.stale(Duration.ofMinutes(29)))).isFalse();
    assertThat(answers(peer, ReadConsistency.atLeast(index(2)))).isFalse();
    assertThat(answers(peer, FOLLOWER_READ)).isFalse();
  }

  @Test
  @DisplayName("a peer that has just started answers no stale read, because its state has no age")
  void afterStart() {
    var peer = given().follower();
    assertThat(answers(peer, ReadConsistency.stale(Duration.ofDays(1)))).isFalse();
    assertThat(answers(peer, ReadConsistency.atLeast(index(0)))).isTrue();
  }

  @Test
  @DisplayName("a read index that is not applied yet does not replace the one before it")
  void keepsAppliedReadIndex() {
    var peer = follower("");
    peer.receivesRead("?", FOLLOWER_READ);
    peer.receives(reply(peer, 1));
    peer.advanceTime(Duration.ofSeconds(2));
    peer.receivesRead("?", FOLLOWER_READ);
    peer.receives(reply(peer, 2));
    peer.electionTimerExpires();

    assertThat(answers(peer, ReadConsistency.stale(Duration.ofHours(1)))).isTrue();
    assertThat(answers(peer, ReadConsistency.stale(Duration.ofSeconds(1)))).isFalse();
  }

  private static boolean answers(PeerUnderTest peer, ReadConsistency consistency) {
    return peer.receivesRead("?", consistency).receiveMessage().isSuccess();
  }

  @Test
  @DisplayName("a follower that can't apply an entry refers its reads to the leader")
  void cannotApply() {
    var follower = follower("");
    var waiting = follower.receivesRead("?", FOLLOWER_READ);
    // TextCodec can't deserialize the command "unreadable".
    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "unreadable")));
    var later = follower.receivesRead("?", FOLLOWER_READ);
    for (var read : List.of(waiting, later)) {
      assertThat(read.receiveMessage().getError())
          .isInstanceOfSatisfying(
              NotLeader.class, refusal -> assertThat(refusal.leader()).contains(P2));
    }
  }

  @Test
  @DisplayName("a read at an index waits until the follower has applied that index")
  void waitsForTheGivenIndex() {
    var follower = follower("");
    assertThat(follower.receivesRead("?", ReadConsistency.atLeast(LogIndex.of(1))).hasMessages())
        .isTrue();
    var later = follower.receivesRead("?", ReadConsistency.atLeast(LogIndex.of(2)));
    follower.receives(reply(follower, 2), append(1, P2, at(term(1), index(1)), 2, entry(1, "y")));
    assertThat(later.receiveMessage().getValue()).isEqualTo("x,y");
  }

  @Test
  @DisplayName("a read at an index that the group has never committed is refused")
  void noSuchIndex() {
    var follower = follower("");
    var read = follower.receivesRead("?", ReadConsistency.atLeast(LogIndex.of(9)));
    follower.receives(reply(follower, 1));
    assertThat(read.receiveMessage().getError())
        .isInstanceOfSatisfying(
            CommandRefused.class,
            refused -> assertThat(refused.reason()).isEqualTo(CommandRefused.Reason.NO_SUCH_INDEX));
  }

  @Test
  @DisplayName(
      "a follower measures staleness from the time of its ReadIndexRequest, not of the leader's"
          + " reply")
  void measuresStalenessFromTheRequest() {
    var follower = follower("");
    var stale = ReadConsistency.stale(Duration.ofMillis(100));
    var first = follower.receivesRead("?", stale);
    assertThat(first.hasMessages()).isFalse();
    follower.advanceTime(Duration.ofMillis(60));
    follower.receives(reply(follower, 1));
    assertThat(first.hasMessages()).isTrue();
    follower.advanceTime(Duration.ofMillis(40));
    assertThat(follower.receivesRead("?", stale).hasMessages()).isTrue();
    follower.advanceTime(Duration.ofMillis(1));
    assertThat(follower.receivesRead("?", stale).hasMessages()).isFalse();
  }
}
