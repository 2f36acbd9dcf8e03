package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.testkit.ProbedPeer;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.PreVote;
import io.pekkoraft.testkit.Rpc.RequestVote;
import io.pekkoraft.testkit.Rpc.VoteReply;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the features of the test kit's {@link ProbedPeer} itself, such as restarts, a stalled disk
 * and manual time. The other tests in this package use that class to test the rules in Figure 2 of
 * the Raft paper.
 */
class ProbedPeerTest extends ProbedGroup {
  @Test
  @DisplayName("a restart loses the stalled writes")
  void losesStalledWrites() {
    givenFollower(disk(1));
    p1.stallDisk();
    p1.tell(new RequestVote(term(2), P2, index(0), term(0)));
    assertThat(p1.persisted()).isEqualTo(disk(1));
    p1.restart();
    p1.tell(new RequestVote(term(2), P3, index(0), term(0)));
    p3.expectMessage(new VoteReply(term(2), P1, true));
    expectNothing();
  }

  @Test
  @DisplayName("a failure of the peer reaches the test, and a restart ends it")
  void reportsAFailure() {
    givenFollower(disk(1));
    p1.tell(new AppendEntries(term(1), P2, index(0), term(0), List.of(), index(0)));
    assertThatThrownBy(
            () -> p1.tell(new AppendEntries(term(1), P3, index(0), term(0), List.of(), index(0))))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Two leaders in term 1");
    assertThatThrownBy(p1::status).isInstanceOf(AssertionError.class);
    p1.restart();
    assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName("a closed peer refuses messages")
  void closed() {
    givenFollower(disk(1));
    p1.close();
    assertThatThrownBy(p1::status).hasMessageContaining("has stopped");
  }

  @Test
  @DisplayName("a peer restarts from its snapshot")
  void restartsFromASnapshot() {
    p1 = ProbedPeer.of(P1, Text::new).spawn(kit.system());
    propose("x").expectMessage(StatusReply.success("x"));
    var done = kit.<StatusReply<LogPosition>>createTestProbe();
    p1.tell(new ClientMessage.TakeSnapshot(done.ref()));
    assertThat(done.receiveMessage().isSuccess()).isTrue();
    p1.restart();
    propose("y").expectMessage(StatusReply.success("xy"));
  }

  @Test
  @DisplayName("a leader whose probes are silent steps down in one jump of manual time")
  void checkQuorum() {
    givenLeader(disk(1));
    time.timePasses(Duration.ofSeconds(1));
    assertThat(p1.status().isLeader()).isFalse();
  }

  @Test
  @DisplayName("an election timeout of minutes ends in manual time, and not earlier")
  void longTimeout() {
    var settings = ConfigFactory.parseString("election-timeout { min = 1m, max = 2m }");
    p1 = groupOfThree().withPersisted(disk(1)).withSettings(settings).spawn(kit.system());
    time.timePasses(Duration.ofSeconds(59));
    expectNothing();
    time.timePasses(Duration.ofSeconds(61));
    p2.expectMessageClass(PreVote.class);
  }

  @Test
  @DisplayName("a group or a disk that no peer can have is refused")
  void refusesMistakes() {
    assertThatThrownBy(() -> groupOfThree().withProbe(P1, p2.ref()))
        .hasMessageContaining("already has a peer p1");
    assertThatThrownBy(() -> disk(1, 2)).hasMessageContaining("must not decrease or exceed");
    assertThatThrownBy(() -> disk(3, 2, 1)).hasMessageContaining("must not decrease");
  }
}
