package io.pekkoraft.internal.core.raft.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@ModelChecked
class MemoryBudgetLincheckTest {
  private static final long MIB = 1 << 20;

  @Test
  @DisplayName("if two peers together exceed half of the budget, one is asked to free memory")
  void concurrentGrowth() {
    Interleavings.check(
        50,
        threads -> {
          var budget = new MemoryBudget(10 * MIB);
          var requests = new AtomicInteger();
          var first = budget.open(requests::incrementAndGet);
          var second = budget.open(requests::incrementAndGet);
          threads.run(() -> first.setUsedBytes(3 * MIB), () -> second.setUsedBytes(4 * MIB));
          assertEquals(7 * MIB, budget.used());
          assertEquals(6 * MIB, first.available());
          assertEquals(1, requests.get());
          assertTrue(second.isAskedToFreeMemory());
        });
  }

  @Test
  @DisplayName("a peer that stops while it is asked to free memory leaves nothing in the budget")
  void closeWhileAsked() {
    Interleavings.check(
        50,
        threads -> {
          var budget = new MemoryBudget(10 * MIB);
          var stopping = budget.open(() -> {});
          stopping.setUsedBytes(4 * MIB);
          var started = new AtomicReference<MemoryBudget.Account>();
          threads.run(
              stopping::close,
              () -> {
                started.set(budget.open(() -> {}));
                started.get().setUsedBytes(2 * MIB);
              });
          assertFalse(stopping.isAskedToFreeMemory());
          assertEquals(2 * MIB, budget.used());
          assertEquals(10 * MIB, budget.sharePerPeer());
          // If bytes of the stopped peer still counted as unfreeable, the threshold would be
          // higher.
          started.get().setUsedBytes(6 * MIB);
          assertTrue(started.get().isAskedToFreeMemory());
        });
  }
}
