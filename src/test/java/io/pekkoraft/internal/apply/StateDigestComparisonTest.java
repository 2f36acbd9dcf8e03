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

  private final StateDigestComparison states = new StateDigestComparison(P1);

  private static LogIndex at(long index) {
    return LogIndex.of(index);
  }

  @Test
  @DisplayName("a follower with another digest at the same index is reported once")
  void differs() {
    assertThat(states.add(P2, at(5), 7)).isEmpty();
    assertThat(states.add(P1, at(5), 7)).isEmpty();
    assertThat(states.add(P1, at(9), 8)).isEmpty();

    var difference = new Difference(P2, at(5), at(9));
    assertThat(states.add(P2, at(9), 1)).containsExactly(difference);
    assertThat(states.add(P3, at(9), 8)).isEmpty();

    states.add(P1, at(12), 8);
    assertThat(states.add(P2, at(12), 1)).isEmpty();
    assertThat(states.differences()).containsExactly(difference);
  }

  @Test
  @DisplayName("a follower's digest that arrives before the leader's is compared later")
  void followerFirst() {
    states.add(P2, at(5), 1);
    states.add(P3, at(5), 7);
    assertThat(states.add(P1, at(5), 7)).containsExactly(new Difference(P2, LogIndex.ZERO, at(5)));
  }

  @Test
  @DisplayName("digests of different indexes and late digests are not compared")
  void otherIndexes() {
    states.add(P1, at(5), 7);
    assertThat(states.add(P2, at(6), 1)).isEmpty();

    for (var index = 10; index < 20; index++) {
      states.add(P1, at(index), 7);
    }
    assertThat(states.add(P2, at(5), 1)).isEmpty();
    assertThat(states.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a follower whose state equals the leader's again is no longer reported, even if an older"
          + " digest arrives later")
  void equalAgain() {
    states.add(P1, at(5), 7);
    states.add(P1, at(6), 8);
    assertThat(states.add(P2, at(5), 1)).hasSize(1);

    states.add(P2, at(6), 8);
    assertThat(states.differences()).isEmpty();
    assertThat(states.add(P2, at(5), 1)).isEmpty();
    assertThat(states.differences()).isEmpty();
  }
}
