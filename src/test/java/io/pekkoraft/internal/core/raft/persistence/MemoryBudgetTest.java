package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1024 * 1024;

  private final MemoryBudget budget = new MemoryBudget(100 * MIB);

  /** The peers that were asked to free memory. */
  private final List<String> asked = new ArrayList<>();

  private MemoryBudget.Account open(String name) {
    return budget.open(() -> asked.add(name));
  }

  @Test
  @DisplayName("the budget is the configured size, or a quarter of the heap if the setting is auto")
  void sizeFromSetting() {
    var auto = ConfigFactory.load();
    assertThat(MemoryBudget.of(auto, 600 * MIB).max()).isEqualTo(150 * MIB);

    var explicit = ConfigFactory.parseString("pekko-raft.memory-budget = 64 MiB");
    assertThat(MemoryBudget.of(explicit, 600 * MIB).max()).isEqualTo(64 * MIB);
  }

  @Test
  @DisplayName("a budget that is too small is rejected, and the error names the setting")
  void rejectsTooSmallBudget() {
    assertThatThrownBy(() -> new MemoryBudget(1)).hasMessageContaining("pekko-raft.memory-budget");
  }

  @Test
  @DisplayName(
      "when more than half of the budget is used, the peers that hold the most are asked to free"
          + " memory, but only as many as needed")
  void asksTheLargest() {
    var small = open("small");
    var large = open("large");
    var larger = open("larger");
    small.setUsedBytes(5 * MIB);
    large.setUsedBytes(20 * MIB);
    larger.setUsedBytes(25 * MIB);
    assertThat(asked).isEmpty();

    small.setUsedBytes(6 * MIB);
    assertThat(asked).containsExactly("larger");
    assertThat(larger.isAskedToFreeMemory()).isTrue();
    small.setUsedBytes(7 * MIB);
    assertThat(asked).hasSize(1);

    large.setUsedBytes(45 * MIB);
    assertThat(asked).containsExactly("larger", "large");
    assertThat(small.isAskedToFreeMemory()).isFalse();
  }

  @Test
  @DisplayName(
      "a peer that stops while it is asked to free memory does not prevent others from being asked"
          + " later")
  void stopsWhileAsked() {
    var stopping = open("stopping");
    stopping.setUsedBytes(60 * MIB);

    stopping.close();
    open("other").setUsedBytes(51 * MIB);

    assertThat(asked).containsExactly("stopping", "other");
  }

  @Test
  @DisplayName(
      "if the peer that holds the most memory can't free it, the next peer is asked before the"
          + " first is asked again")
  void asksInTurn() {
    var stuck = open("stuck");
    var other = open("other");
    stuck.setUsedBytes(50 * MIB);
    other.setUsedBytes(20 * MIB);
    assertThat(asked).containsExactly("stuck");

    stuck.finishedFreeing();
    other.setUsedBytes(31 * MIB);
    assertThat(asked).containsExactly("stuck", "other");

    other.finishedFreeing();
    for (var size = 32; size < 50; size++) {
      other.setUsedBytes(size * MIB);
    }
    assertThat(asked).startsWith("stuck", "other", "stuck");
  }

  @Test
  @DisplayName(
      "if a peer can't free its large share of the budget, peers with small shares are asked, so"
          + " that commands are still accepted")
  void asksSmallPeersIfLargeOneCannotFree() {
    var stuck = open("stuck");
    var small = IntStream.range(0, 8).mapToObj(i -> open("small")).toList();
    stuck.setUsedBytes(80 * MIB);
    stuck.finishedFreeing();

    for (var round = 0; round < 5; round++) {
      small.forEach(account -> account.setUsedBytes(5 * MIB / 2));
      stuck.finishedFreeing();
      small.stream()
          .filter(MemoryBudget.Account::isAskedToFreeMemory)
          .forEach(account -> {
            account.setUsedBytes(0);
            account.finishedFreeing();
          });
      assertThat(budget.used()).isLessThan(budget.max());
    }
  }

  @Test
  @DisplayName(
      "memory that can't be freed raises the usage at which peers are asked to free memory")
  void unfreeableMemoryRaisesThreshold() {
    var stuck = open("stuck");
    var other = open("other");
    stuck.setUsedBytes(60 * MIB);
    stuck.finishedFreeing();
    other.setUsedBytes(15 * MIB);
    assertThat(asked).containsExactly("stuck");

    other.setUsedBytes(25 * MIB);
    assertThat(asked).containsExactly("stuck", "other");
  }

  @Test
  @DisplayName("a peer has the memory available that the other peers do not hold")
  void available() {
    var one = open("one");
    var two = open("two");

    one.setUsedBytes(60 * MIB);
    two.setUsedBytes(10 * MIB);
    assertThat(one.available()).isEqualTo(90 * MIB);
    assertThat(two.available()).isEqualTo(40 * MIB);

    one.close();
    assertThat(budget.used()).isEqualTo(10 * MIB);
    assertThat(two.available()).isEqualTo(100 * MIB);
  }

  @Test
  @DisplayName("half of an equal share is available to a peer even if the others exceed the budget")
  void guaranteedShare() {
    var small = open("small");

    open("large").setUsedBytes(150 * MIB);

    assertThat(small.available()).isEqualTo(25 * MIB);
  }
}
