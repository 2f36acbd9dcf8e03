package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.protocol.ClientMessage.Propose;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits within which a leader accepts commands and reads, and how the leader rejects the
 * requests that exceed these limits.
 */
class LeaderCommandsTest {
  @Test
  @DisplayName("requests beyond the limit of pending requests are refused at once, without effect")
  void tooManyRequests() {
    var leader = given().withSettings("proposals.max-pending = 2, reads.max-pending = 1").leader();
    leader.receivesProposal("a");
    leader.receivesProposal("b");
    leader.receivesRead("?");
    assertThat(leader.receivesProposal("c").receiveMessage().getError())
        .isInstanceOf(Overloaded.class);
    assertThat(leader.receivesRead("?").receiveMessage().getError()).isInstanceOf(Overloaded.class);
    assertThat(leader.lastIndex()).isEqualTo(3);
    leader.receives(accepted(P2, 3));
    assertThat(leader.receivesProposal("c").hasMessages()).isFalse();
  }

  @Test
  @DisplayName("commands beyond the limit of pending bytes are refused at once")
  void tooManyBytes() {
    var leader =
        given().withSettings("proposals { max-pending-size = 10, max-command-size = 10 }").leader();
    leader.receivesProposal("123456");
    assertThat(leader.receivesProposal("12345").receiveMessage().getError())
        .isInstanceOf(Overloaded.class);
    assertThat(leader.receivesProposal("1234").hasMessages()).isFalse();
  }

  @Test
  @DisplayName("an answered request no longer counts towards the limits")
  void answeredRequestsDoNotCount() {
    var leader =
        given()
            .withSettings(
                "proposals { max-pending = 2, max-pending-size = 10, max-command-size = 10 }")
            .leader();
    for (var index = 2; index < 20; index++) {
      var reply = leader.receivesProposal("12345678");
      leader.receives(accepted(P2, index));
      assertThat(reply.receiveMessage().isSuccess()).isTrue();
    }
  }

  @Test
  @DisplayName(
      "entries that wait for the leader's disk count towards max-pending-size, even if they are"
          + " committed")
  void slowDisk() {
    var leader =
        given()
            .withSettings("proposals { max-pending-size = 100, max-command-size = 100 }")
            .leader();
    leader.diskStalls();
    var refused = 0;
    for (var i = 0; i < 50; i++) {
      var reply = leader.receivesProposal("0123456789");
      leader.receives(accepted(P2, leader.lastIndex()), accepted(P3, leader.lastIndex()));
      if (reply.receiveMessage().isError()) {
        refused++;
      }
    }
    // The 50 commands have 500 bytes in total, so most of them exceed the limit of 100 bytes.
    assertThat(refused).isGreaterThan(30);

    leader.diskRecovers();
    var reply = leader.receivesProposal("x");
    leader.receives(accepted(P2, leader.lastIndex()));
    assertThat(reply.receiveMessage().isSuccess()).isTrue();
  }

  @Test
  @DisplayName("a command that exceeds max-command-size is refused and not appended to the log")
  void refusesAnOversizedCommand() {
    var leader = given().withSettings("proposals.max-command-size = 10").leader();
    assertThat(leader.receivesProposal("12345678901").receiveMessage().getError())
        .isInstanceOf(CommandRefused.class)
        .hasMessageContaining("11 bytes")
        .hasMessageContaining("max-command-size");
    assertThat(leader.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("a command that can't be serialized is refused and not appended to the log")
  void refusesAnUnserializableCommand() {
    var leader = given().leader();
    var reply = TestInbox.<StatusReply<String>>create();
    leader.receives(new Propose<>(new Command<String>() {}, reply.getRef()));
    assertThat(reply.receiveMessage().getError()).isInstanceOf(CommandRefused.class);
    assertThat(leader.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("a command that can't be deserialized is refused and not appended to the log")
  void refusesAnUnreadableCommand() {
    var leader = given().leader();
    var reply = leader.receivesProposal("unreadable");
    assertThat(reply.receiveMessage().getError())
        .isInstanceOfSatisfying(
            CommandRefused.class,
            refused ->
                assertThat(refused.reason()).isEqualTo(CommandRefused.Reason.NOT_SERIALIZABLE));
    assertThat(leader.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("the last refusals of a burst are published once, when refusals-interval has passed")
  void publishesEndOfBurst() {
    var leader = leaderAfterFourRefusals();
    leader.heartbeatsFor(Duration.ofMillis(950), accepted(P2, 1), accepted(P3, 1));
    assertThat(refusalCounts(leader)).containsExactly(1L);

    leader.heartbeatsFor(Duration.ofSeconds(2), accepted(P2, 1), accepted(P3, 1));
    assertThat(refusalCounts(leader)).containsExactly(1L, 3L);
  }

  @Test
  @DisplayName("a leader that steps down publishes its remaining refusals")
  void publishesRefusalsAtStepDown() {
    var leader = leaderAfterFourRefusals();
    leader.receives(append(2, P2, at(term(1), index(1))));
    assertThat(refusalCounts(leader)).containsExactly(1L, 3L);
  }

  /** The leader publishes the first refusal at once, and holds back the other three. */
  private static PeerUnderTest leaderAfterFourRefusals() {
    var leader = given().leader();
    for (var i = 0; i < 4; i++) {
      leader.receivesProposal("unreadable");
    }
    return leader;
  }

  private static List<Long> refusalCounts(PeerUnderTest leader) {
    return leader.events(ProposalsRefused.class).stream().map(ProposalsRefused::count).toList();
  }
}
