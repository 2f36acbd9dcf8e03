package io.pekkoraft.internal.core.raft.rules.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeartbeatRoundsTest {
  private static final List<PeerId> PEERS =
      List.of("p1", "p2", "p3", "p4", "p5").stream().map(PeerId::of).toList();

  /** The rounds of the leader p1, which was elected at time 100. All times are in nanoseconds. */
  private final HeartbeatRounds rounds = new HeartbeatRounds(PEERS.get(0), 100);

  private void answered(int peerIndex, long round) {
    rounds.answered(PEERS.get(peerIndex), round);
    rounds.updateConfirmed(Configuration.of(PEERS));
  }

  @Test
  @DisplayName("a round is confirmed by a quorum, which includes the leader")
  void quorum() {
    rounds.begin(200);
    answered(1, 1);
    assertThat(rounds.confirmed()).isZero();
    assertThat(rounds.confirmedRoundStart()).isEqualTo(100);

    answered(2, 1);
    assertThat(rounds.confirmed()).isEqualTo(1);
    assertThat(rounds.confirmedRoundStart()).isEqualTo(200);
  }

  @Test
  @DisplayName(
      "the fastest quorum consists of the first peers to answer a round that was sent to all"
          + " followers")
  void fastestQuorum() {
    var configuration = Configuration.of(PEERS);
    rounds.begin(200);
    rounds.sentToAll();
    answered(3, 1);
    assertThat(rounds.fastestQuorum(configuration)).isEmpty();
    answered(4, 1);
    answered(1, 1);
    assertThat(rounds.fastestQuorum(configuration))
        .containsExactlyInAnyOrder(PEERS.get(0), PEERS.get(3), PEERS.get(4));
  }

  @Test
  @DisplayName("the next-fastest follower replaces a forgotten one in the fastest quorum")
  void fastestQuorumAfterForget() {
    var configuration = Configuration.of(PEERS);
    rounds.begin(200);
    rounds.sentToAll();
    answered(3, 1);
    answered(4, 1);
    answered(1, 1);

    rounds.forget(PEERS.get(3));
    assertThat(rounds.fastestQuorum(configuration)).contains(PEERS.get(4), PEERS.get(1));
  }

  @Test
  @DisplayName("the fastest quorum is determined anew when another round is sent to all followers")
  void fastestQuorumAfterNewRound() {
    var configuration = Configuration.of(PEERS);
    rounds.begin(200);
    rounds.sentToAll();
    answered(4, 1);
    answered(1, 1);

    rounds.begin(300);
    rounds.sentToAll();
    answered(2, 1);
    answered(2, 2);
    assertThat(rounds.fastestQuorum(configuration)).isEmpty();
  }

  @Test
  @DisplayName("a reply to a later round also confirms the earlier ones")
  void laterRoundConfirmsEarlier() {
    rounds.begin(200);
    rounds.begin(300);
    rounds.begin(400);
    answered(1, 3);
    answered(2, 2);

    assertThat(rounds.confirmed()).isEqualTo(2);
    assertThat(rounds.confirmedRoundStart()).isEqualTo(300);
  }

  @Test
  @DisplayName("a reply to a round that has not begun counts only for the last round")
  void futureRound() {
    rounds.begin(200);
    answered(1, 99);
    answered(2, 99);
    assertThat(rounds.confirmed()).isEqualTo(1);

    rounds.begin(300);
    answered(3, 0);
    assertThat(rounds.confirmed()).isEqualTo(1);
  }

  @Test
  @DisplayName("a late reply to an earlier round changes nothing")
  void lateReply() {
    rounds.begin(200);
    answered(1, 1);
    answered(2, 1);

    assertThat(rounds.answered(PEERS.get(1), 0)).isFalse();
    assertThat(rounds.confirmed()).isEqualTo(1);
  }

  @Test
  @DisplayName(
      "the number of stored rounds is limited, and a discarded round is assumed to have begun"
          + " earlier than it did")
  void limitsStoredRounds() {
    for (var i = 1; i <= 1000; i++) {
      rounds.begin(100 + i);
    }
    answered(1, 500);
    answered(2, 500);

    assertThat(rounds.confirmed()).isEqualTo(500);
    assertThat(rounds.confirmedRoundStart()).isLessThan(600);
  }

  @Test
  @DisplayName("a single peer is its own quorum")
  void singlePeer() {
    rounds.begin(200);
    rounds.updateConfirmed(Configuration.of(PEERS.subList(0, 1)));

    assertThat(rounds.confirmed()).isEqualTo(1);
    assertThat(rounds.confirmedRoundStart()).isEqualTo(200);
  }
}
