package io.pekkoraft.internal.core.raft.follower;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.read.FollowerLag;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests when a follower answers the linearizable reads of its own node. */
class OwnPeerReadsTest {
  private final PeerUnderTest follower = given().inTerm(1).follower();

  @BeforeEach
  void applyOneEntry() {
    follower.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "x")));
    follower.clearOutput();
  }

  private TestInbox<StatusReply<String>> read() {
    return follower.receivesRead("?", OwnPeerRead.CONSISTENCY);
  }

  private List<ReadIndexRequest> requests() {
    return follower.sentTo(P2, ReadIndexRequest.class);
  }

  private void receivesReadIndex(long readIndex) {
    follower.receives(
        new ReadIndexReply(P2, term(1), requests().getLast().number(), index(readIndex)));
  }

  private static void assertRedirected(TestInbox<StatusReply<String>> read) {
    assertThat(read.hasMessages()).as("the read is answered").isTrue();
    assertThat(read.receiveMessage().getError())
        .isInstanceOfSatisfying(NotLeader.class, it -> assertThat(it.leader()).contains(P2));
  }

  @Test
  @DisplayName("reads share only a request that was sent after they had arrived")
  void sharesOnlyLaterRequests() {
    var first = read();
    var later = List.of(read(), read());
    assertThat(first.hasMessages()).isFalse();

    receivesReadIndex(1);
    assertThat(first.receiveMessage().getValue()).isEqualTo("x");
    assertThat(later).noneMatch(TestInbox::hasMessages);

    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "y")));
    receivesReadIndex(2);
    assertThat(later).allSatisfy(it -> assertThat(it.receiveMessage().getValue()).isEqualTo("x,y"));
    assertThat(requests()).hasSize(2);
  }

  @Test
  @DisplayName("a linearizable read without the mark is redirected")
  void unmarked() {
    assertRedirected(follower.receivesRead("?", ReadConsistency.linearizable()));
  }

  @Test
  @DisplayName(
      "a follower that does not know the read index to be committed redirects at once, until it"
          + " has caught up, whereas a follower read waits")
  void lacksTheReadIndex() {
    var confirmed = read();
    var waiting = read();
    var patient = follower.receivesRead("?", ReadConsistency.follower());

    receivesReadIndex(2);
    List.of(confirmed, waiting, read()).forEach(OwnPeerReadsTest::assertRedirected);
    assertThat(patient.hasMessages()).isFalse();

    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "y")));
    var afterward = read();
    receivesReadIndex(2);
    receivesReadIndex(2);
    assertThat(patient.receiveMessage().getValue()).isEqualTo("x,y");
    assertThat(afterward.receiveMessage().getValue()).isEqualTo("x,y");
    assertThat(List.of(confirmed, waiting)).noneMatch(TestInbox::hasMessages);
  }

  @Test
  @DisplayName("a follower that lacks committed entries redirects without asking the leader")
  void lacksEntries() {
    follower.receives(append(1, P2, at(term(1), index(9)), 9));

    assertRedirected(read());
    assertThat(requests()).isEmpty();
  }

  @Test
  @DisplayName("a read is redirected if the leader sends heartbeats but no read index")
  void noReadIndex() {
    var read = read();
    follower.advanceTime(Duration.ofMillis(499));
    follower.receives(append(1, P2, at(term(1), index(1)), 1));
    assertThat(read.hasMessages()).isFalse();

    follower.advanceTime(Duration.ofMillis(1));
    follower.receives(append(1, P2, at(term(1), index(1)), 1));
    assertRedirected(read);
  }

  @Test
  @DisplayName("a follower is behind while a committed entry waits too long to be applied")
  void appliesLate() {
    var lag = new FollowerLag(50);
    lag.update(index(5), index(5), index(3), 100);
    lag.update(index(7), index(7), index(4), 140);

    assertThat(lag.isBehind(index(7), index(4), 149)).isFalse();
    assertThat(lag.isBehind(index(7), index(4), 150)).isTrue();
    assertThat(lag.isBehind(index(7), index(5), 150)).isFalse();
  }

  @Test
  @DisplayName("a follower that has lost data rejects the read")
  void underRepair() {
    var damaged = given().inTerm(1).afterJournalLoss(1).follower();
    damaged.receives(append(1, P2, at(term(0), index(0)), 0));

    assertRedirected(damaged.receivesRead("?", OwnPeerRead.CONSISTENCY));
  }
}
