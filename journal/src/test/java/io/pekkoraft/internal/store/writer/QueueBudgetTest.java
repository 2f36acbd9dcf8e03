package io.pekkoraft.internal.store.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.Workload;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class QueueBudgetTest {
  private static final int MIB = 1 << 20;

  private final QueueBudget budget = new QueueBudget(24 * MIB, 8 * MIB);

  private static long fill(QueueBudget.Account account) {
    while (account.hasRoom()) {
      account.add(1024);
    }
    return account.bytes();
  }

  @Test
  @DisplayName("all queues together stay within the budget, and each has room beside full ones")
  void bounded() {
    var sizes =
        Stream.of(Workload.values())
            .filter(workload -> workload != Workload.VIEW_WAIT)
            .flatMap(workload -> Stream.generate(() -> budget.open(workload, 16)).limit(16))
            .mapToLong(QueueBudgetTest::fill)
            .summaryStatistics();

    assertThat(sizes.getSum()).isEqualTo(32 * MIB);
    assertThat(sizes.getMin()).isEqualTo(MIB / 8);
  }

  @Test
  @DisplayName("a queue borrows what another has returned, also beside a very large write")
  void borrows() {
    var first = budget.open(Workload.WRITE, 16);
    first.add(-fill(first));
    budget.open(Workload.LARGE_WRITE, 16).add(64 * MIB);

    assertThat(fill(budget.open(Workload.WRITE, 16))).isEqualTo(12 * MIB + MIB / 8);
  }
}
