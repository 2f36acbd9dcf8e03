package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests when a leader transfers leadership to a peer with a higher leader priority. */
class PreferredLeaderPolicyTest {
  private static final Duration RETURN_LEADERSHIP_AFTER = Duration.ofSeconds(10);

  private final PreferredLeaderPolicy policy = new PreferredLeaderPolicy();

  /**
   * Reports a heartbeat to the policy, and returns the peer to which leadership should be
   * transferred now.
   *
   * @param upToDateSuccessor the preferred peer if it is up to date; otherwise omitted
   */
  private Optional<PeerId> heartbeatAt(long second, PeerId... upToDateSuccessor) {
    return policy.onHeartbeat(
        Stream.of(upToDateSuccessor).findFirst(),
        RETURN_LEADERSHIP_AFTER,
        Duration.ofSeconds(second).toNanos());
  }

  @Test
  @DisplayName(
      "leadership is transferred when the preferred peer has been up to date for the waiting time"
          + " (return-leadership-after)")
  void transfersAfterTheWaitingTime() {
    assertThat(heartbeatAt(5, P2)).isEmpty();
    assertThat(heartbeatAt(14, P2)).isEmpty();
    assertThat(heartbeatAt(15, P2)).contains(P2);
  }

  @Test
  @DisplayName("the waiting time starts again when the preferred peer falls behind")
  void fallsBehind() {
    heartbeatAt(0, P2);
    heartbeatAt(9);
    heartbeatAt(10, P2);
    assertThat(heartbeatAt(19, P2)).isEmpty();
    assertThat(heartbeatAt(20, P2)).contains(P2);
  }

  @Test
  @DisplayName("the waiting time starts again when another peer is preferred")
  void anotherPeer() {
    heartbeatAt(0, P2);
    heartbeatAt(9, P3);
    assertThat(heartbeatAt(10, P3)).isEmpty();
    assertThat(heartbeatAt(19, P3)).contains(P3);
  }

  @Test
  @DisplayName(
      "the waiting time doubles after each failed transfer, up to 64 times its initial length")
  void failedTransfers() {
    var waits = new ArrayList<Long>();
    var last = 0L;
    for (var second = 0L; waits.size() < 9; second++) {
      if (heartbeatAt(second, P2).isPresent()) {
        waits.add(second - last);
        last = second;
      }
    }
    assertThat(waits).isEqualTo(List.of(10L, 20L, 40L, 80L, 160L, 320L, 640L, 640L, 640L));
  }

  // Tests of a leader that uses this policy.

  @Test
  @DisplayName(
      "a leader transfers leadership to a preferred peer that has been up to date for"
          + " return-leadership-after")
  void returnsLeadership() {
    var leader = leaderThatPrefersP3();
    for (var i = 0; i <= 10; i++) {
      assertThat(leader.sent(TimeoutNow.class)).isEmpty();
      heartbeatsFor100Ms(leader, P2, P3);
    }
    assertThat(leader.sentTo(P3, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("a preferred peer that repeatedly stops answering does not become leader")
  void notToAnUnstablePeer() {
    var leader = leaderThatPrefersP3();
    // p3 answers for 600 ms and is then silent for 200 ms, so it is never up to date for 1 s.
    for (var i = 0; i < 40; i++) {
      heartbeatsFor100Ms(leader, i % 8 < 6 ? new PeerId[] {P2, P3} : new PeerId[] {P2});
    }
    assertThat(leader.sent(TimeoutNow.class)).isEmpty();
  }

  @Test
  @DisplayName("the time between failed transfers to a preferred peer doubles")
  void backsOffAfterFailedTransfers() {
    var leader = leaderThatPrefersP3();
    for (var i = 0; i < 200; i++) {
      heartbeatsFor100Ms(leader, P2, P3);
    }
    assertThat(leader.sentTo(P3, TimeoutNow.class)).as("after 1, 3, 7 and 15 s").hasSize(4);
  }

  @Test
  @DisplayName(
      "leadership is not returned to the preferred peer unless return-leadership-after is set")
  void returnIsOff() {
    var leader = given().withSettings("leadership.priorities.p3 = 1").replicatingLeader();
    for (var i = 0; i < 100; i++) {
      heartbeatsFor100Ms(leader, P2, P3);
    }
    assertThat(leader.sent(TimeoutNow.class)).isEmpty();
  }

  private static PeerUnderTest leaderThatPrefersP3() {
    return given()
        .withSettings(
            """
            leadership { priorities { p3 = 2, p2 = 1 }, return-leadership-after = 1s }
            election-timeout { min = 150ms, max = 151ms }
            """)
        .replicatingLeader();
  }

  /** Lets 100 ms pass, and then delivers an acknowledgement from each of {@code answering}. */
  private static void heartbeatsFor100Ms(PeerUnderTest leader, PeerId... answering) {
    leader.heartbeatsFor(Duration.ofMillis(100));
    for (var follower : answering) {
      leader.receives(accepted(follower, 1));
    }
  }
}
