package io.pekkoraft.internal.cluster.placement.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReconcilePaceTest {
  private final ReconcilePace<String> pace = new ReconcilePace<>();

  private long dueAmong(int ticks, String inputs, boolean isWaiting) {
    return IntStream.range(0, ticks).filter(tick -> pace.isDue(inputs, isWaiting)).count();
  }

  @Test
  @DisplayName("after 40 ticks with the same inputs, only every eighth tick works")
  void steady() {
    assertThat(dueAmong(40, "a", false)).isEqualTo(40);
    assertThat(dueAmong(40, "a", false)).isEqualTo(5);
  }

  @Test
  @DisplayName("the first tick with changed inputs works, and so do the following ones")
  void change() {
    dueAmong(41, "a", false);

    assertThat(dueAmong(40, "b", false)).isEqualTo(40);
  }

  @Test
  @DisplayName("each tick works while the actor waits for something")
  void waiting() {
    assertThat(dueAmong(100, "a", true)).isEqualTo(100);
  }
}
