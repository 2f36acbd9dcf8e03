package io.pekkoraft.internal.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.apply.StateDigestComparison.Difference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StateDigestComparisonTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private final StateDigestComparison comparison = new StateDigestComparison(P1);

  private static LogIndex at(long index) {
    return LogIndex.of(index);
  }

  @Test
  @DisplayName(
      "a follower whose digest differs from the leader's at the same index is reported once")
  void differs() {
    assertThat(comparison.add(P2, at(5), 7)).isEmpty();
    assertThat(comparison.add(P1, at(5), 7)).isEmpty();
    assertThat(comparison.add(P1, at(9), 8)).isEmpty();

    var difference = new Difference(P2, at(5), at(9));
    assertThat(comparison.add(P2, at(9), 1)).containsExactly(difference);
    assertThat(comparison.add(P3, at(9), 8)).isEmpty();

    comparison.add(P1, at(12), 8);
    assertThat(comparison.add(P2, at(12), 1)).isEmpty();
    assertThat(comparison.differences()).containsExactly(difference);
  }

  @Test
  @DisplayName("a follower's digest that arrives before the leader's is compared later")
  void followerFirst() {
    comparison.add(P2, at(5), 1);
    comparison.add(P3, at(5), 7);
    assertThat(comparison.add(P1, at(5), 7))
        .containsExactly(new Difference(P2, LogIndex.ZERO, at(5)));
  }

  @Test
  @DisplayName(
      "a digest is not compared if the leader's digest at that index is missing or was discarded")
  void otherIndexes() {
    comparison.add(P1, at(5), 7);
    assertThat(comparison.add(P2, at(6), 1)).isEmpty();

    for (var index = 10; index < 20; index++) {
      comparison.add(P1, at(index), 7);
    }
    assertThat(comparison.add(P2, at(5), 1)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a follower whose state equals the leader's again is no longer reported, even if an older"
          + " digest arrives later")
  void equalAgain() {
    comparison.add(P1, at(5), 7);
    comparison.add(P1, at(6), 8);
    assertThat(comparison.add(P2, at(5), 1)).hasSize(1);

    comparison.add(P2, at(6), 8);
    assertThat(comparison.differences()).isEmpty();
    assertThat(comparison.add(P2, at(5), 1)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }
}
