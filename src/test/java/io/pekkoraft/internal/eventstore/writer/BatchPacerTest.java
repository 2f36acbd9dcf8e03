package io.pekkoraft.internal.eventstore.writer;

import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class BatchPacerTest {
  private static final Duration MILLISECOND = Duration.ofMillis(1);
  private static final Duration LONG_QUEUE = Duration.ofMillis(50);

  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node node = group.new Node();
  private int ids;

  @BeforeEach
  void elect() {
    group.elect(node, 0);
    group.settle();
  }

  /** The writes of the node's other groups. */
  private void load(int windows, int writesPerWindow, Duration queued) {
    for (var window = 0; window < windows; window++) {
      for (var write = 1; write <= writesPerWindow; write++) {
        if (write == writesPerWindow) {
          group.host.pass(BatchPacer.WINDOW);
        }
        node.pacer.arrived(node.pacer.nanoTime() - queued.toNanos());
      }
    }
  }

  private Duration delayOfBatchWith(int writes) {
    for (var write = 0; write < writes; write++) {
      node.submit(append("A|" + ids++, 1, 1));
      group.decide();
    }
    var delay = Duration.ZERO;
    for (; group.uncommitted.isEmpty() && group.host.hasTimers(); delay = delay.plus(MILLISECOND)) {
      group.host.pass(MILLISECOND);
    }
    assertThat(group.uncommitted).hasSize(1);
    group.settle();
    return delay;
  }

  @Test
  @DisplayName("on a saturated node, a batch lingers for a bounded time, or until it is large")
  void saturated() {
    load(10, 100, LONG_QUEUE);

    assertThat(delayOfBatchWith(10)).isEqualTo(ScriptedGroup.MAX_LINGER);
    assertThat(delayOfBatchWith(BatchPipeline.LARGE_BATCH_WRITES)).isZero();
  }

  @Test
  @DisplayName("a node that keeps up does not linger, not even after one pause")
  void keepingUp() {
    load(10, 10_000, Duration.ofNanos(100_000));
    assertThat(delayOfBatchWith(1)).isZero();

    load(1, 10_000, LONG_QUEUE);
    assertThat(delayOfBatchWith(1)).isZero();
  }

  @Test
  @DisplayName("lingering ends when processors are idle, although its bursts still queue")
  void idleProcessors() {
    load(10, 10_000, LONG_QUEUE);
    node.processorLoad = 0.5;
    load(6, 10_000, LONG_QUEUE);

    assertThat(delayOfBatchWith(1)).isZero();
  }

  @Test
  @DisplayName("the pause of a backup does not wait for a lingering batch")
  void pause() {
    load(10, 100, LONG_QUEUE);
    node.submit(append("A|1", 1, 1));
    group.decide();
    assertThat(group.uncommitted).isEmpty();

    node.writer.pause(Duration.ofSeconds(1), () -> {});
    group.decide();
    assertThat(group.uncommitted).hasSize(1);
  }

  @Test
  @DisplayName("few writers do not linger, however slow the node is")
  void fewWriters() {
    load(10, 10, LONG_QUEUE);

    assertThat(delayOfBatchWith(1)).isZero();
  }

  @Test
  @DisplayName("the first write after a load does not linger")
  void afterLoad() {
    load(10, 10_000, LONG_QUEUE);
    for (var write = 0; write < 10_000; write++) {
      node.pacer.arrived(node.pacer.nanoTime() - LONG_QUEUE.toNanos());
    }
    group.host.pass(Duration.ofSeconds(5));

    assertThat(delayOfBatchWith(1)).isZero();
  }
}
