package io.pekkoraft.internal.store.writer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import io.pekkoraft.internal.store.Workload;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@ModelChecked
class QueueBudgetLincheckTest {
  private static final long MIB = 1 << 20;

  @Test
  @DisplayName("queues that borrow and return memory concurrently leave exactly the spare memory")
  void borrowAndReturn() {
    Interleavings.check(
        100,
        threads -> {
          // Each of the two queues owns 2 MiB, and they may borrow another 4 MiB.
          var budget = new QueueBudget(8 * MIB, 8 * MIB);
          var first = budget.open(Workload.LARGE_WRITE, 2);
          var second = budget.open(Workload.LARGE_WRITE, 2);
          threads.run(() -> borrowAndReturn(first), () -> borrowAndReturn(second));
          first.add(6 * MIB - 1);
          assertTrue(first.hasRoom(), "spare memory has leaked");
          first.add(1);
          assertFalse(first.hasRoom(), "the budget exceeds its limit");
          assertTrue(second.hasRoom(), "a queue has lost its own part");
        });
  }

  private static void borrowAndReturn(QueueBudget.Account queue) {
    queue.add(3 * MIB);
    queue.add(-3 * MIB);
  }
}
