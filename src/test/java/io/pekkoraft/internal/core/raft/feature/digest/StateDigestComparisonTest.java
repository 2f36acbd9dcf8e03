package io.pekkoraft.internal.core.raft.feature.digest;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StateDigestComparisonTest {
  private static final PeerId LEADER = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final long DIGEST_A = 7;
  private static final long DIGEST_B = 8;
  private static final long DIVERGED_DIGEST = 1;

  private final StateDigestComparison comparison = new StateDigestComparison(LEADER);

  private static LogIndex at(long index) {
    return LogIndex.of(index);
  }

  @Test
  @DisplayName(
      "a follower whose digest differs from the leader's at the same index is reported once")
  void differs() {
    assertThat(comparison.add(P2, at(5), DIGEST_A)).isEmpty();
    assertThat(comparison.add(LEADER, at(5), DIGEST_A)).isEmpty();
    assertThat(comparison.add(LEADER, at(9), DIGEST_B)).isEmpty();

    var difference = new Difference(P2, at(5), at(9));
    assertThat(comparison.add(P2, at(9), DIVERGED_DIGEST)).containsExactly(difference);
    assertThat(comparison.add(P3, at(9), DIGEST_B)).isEmpty();

    comparison.add(LEADER, at(12), DIGEST_B);
    assertThat(comparison.add(P2, at(12), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).containsExactly(difference);
  }

  @Test
  @DisplayName("a follower's digest that arrives before the leader's is compared later")
  void followerFirst() {
    comparison.add(P2, at(5), DIVERGED_DIGEST);
    comparison.add(P3, at(5), DIGEST_A);
    assertThat(comparison.add(LEADER, at(5), DIGEST_A))
        .containsExactly(new Difference(P2, LogIndex.ZERO, at(5)));
  }

  @Test
  @DisplayName("a digest is not compared if the leader's digest at that index is missing")
  void leaderDigestMissing() {
    comparison.add(LEADER, at(5), DIGEST_A);

    assertThat(comparison.add(P2, at(6), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a digest is not compared if newer digests have replaced the leader's digest at that index")
  void leaderDigestDiscarded() {
    comparison.add(LEADER, at(5), DIGEST_A);
    for (var index = 10; index < 20; index++) {
      comparison.add(LEADER, at(index), DIGEST_A);
    }
    assertThat(comparison.add(P2, at(5), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a follower whose state equals the leader's again is no longer reported, even if an older"
          + " digest arrives later")
  void equalAgain() {
    comparison.add(LEADER, at(5), DIGEST_A);
    comparison.add(LEADER, at(6), DIGEST_B);
    assertThat(comparison.add(P2, at(5), DIVERGED_DIGEST)).hasSize(1);

    comparison.add(P2, at(6), DIGEST_B);
    assertThat(comparison.differences()).isEmpty();
    assertThat(comparison.add(P2, at(5), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }
}
