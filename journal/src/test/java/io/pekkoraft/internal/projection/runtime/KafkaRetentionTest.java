package io.pekkoraft.internal.projection.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaRetentionTest {
  private long start;
  private long stored = 9;
  private boolean isBrokerDown;
  private int queries;
  private int gaps;

  private final KafkaRetention retention =
      new KafkaRetention(this::startOf, () -> Map.of("t-0", stored), () -> gaps++);

  private long startOf(String partition) {
    if (isBrokerDown) {
      throw new IllegalStateException("No broker for " + partition);
    }
    queries++;
    return start;
  }

  @ParameterizedTest
  @CsvSource({"10, 9, 0", "11, 9, 1", "20, 18, 1", "20, 19, 0", "30, 19, 0"})
  @DisplayName("a jump from 9 to 20 is a gap if it has a deleted offset that no instance processed")
  void jump(long start, long stored, int expected) {
    this.start = start;
    this.stored = stored;
    retention.delivered("t-0", 9, 20);

    retention.checkJumps();

    assertThat(gaps).isEqualTo(expected);
    assertThat(retention.hasUncheckedJumps()).isFalse();
  }

  @Test
  @DisplayName("consecutive records need no query, and the jumps of a partition share one")
  void queries() {
    retention.delivered("t-0", 9, 10);
    assertThat(retention.hasUncheckedJumps()).isFalse();

    retention.delivered("t-0", 10, 12);
    retention.delivered("t-0", 12, 14);
    retention.checkJumps();

    assertThat(queries).isOne();
  }

  @Test
  @DisplayName("a failed query leaves the jump to be checked before the next commit")
  void failure() {
    retention.delivered("t-0", 9, 20);
    isBrokerDown = true;

    assertThatThrownBy(retention::checkJumps).hasMessageContaining("No broker");
    assertThat(retention.hasUncheckedJumps()).isTrue();
  }

  @Test
  @DisplayName("a loss without a later record is found at the start of a run, and only once")
  void emptyPartition() {
    start = 20;

    var next = retention.checkPositions(Map.of("t-0", 9L));

    assertThat(next).isEqualTo(Map.of("t-0", 19L));
    assertThat(retention.checkPositions(next)).isEmpty();
    assertThat(gaps).isOne();
  }
}
