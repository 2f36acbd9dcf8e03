package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Checks the store's global order of writes, which the offsets define. All readers must see the
 * same offset for a write. A write must be ordered after the writes that were acknowledged to the
 * same process before it was sent. If all clocks agree, it must also be ordered after the writes
 * that had been acknowledged to any other process.
 */
final class OrderOracle {
  private final Hosts hosts;

  // The writes are known by their values.
  private final Map<Integer, Long> offsets = new HashMap<>();
  private final Map<Integer, Integer> causes = new LinkedHashMap<>();
  private final Map<Node, Integer> lastOfProcess = new HashMap<>();
  private int lastOfAll;
  private boolean hasOneClock;

  OrderOracle(Hosts hosts) {
    this.hosts = hosts;
  }

  /** The scenario changes no clock. */
  void expectOneClock() {
    hasOneClock = true;
  }

  void acknowledged(Node process, Written write) {
    lastOfProcess.put(process, write.value());
    lastOfAll = write.value();
  }

  void sent(Node process, Written write) {
    causes.put(write.value(), hasOneClock ? lastOfAll : lastOfProcess.getOrDefault(process, 0));
  }

  void read(Written write, long offset) {
    if (!write.isEmpty() && offsets.computeIfAbsent(write.value(), first -> offset) != offset) {
      hosts.fail("Two readers have different offsets for the write " + write.value() + ".");
    }
  }

  void requireCausalOrder() {
    causes.forEach((effect, cause) ->
        assertThat(offsets.getOrDefault(effect, Long.MAX_VALUE))
            .as(
                "the offset of the write %d, which was sent after %d was acknowledged",
                effect, cause)
            .isGreaterThan(offsets.getOrDefault(cause, 0L)));
  }
}
