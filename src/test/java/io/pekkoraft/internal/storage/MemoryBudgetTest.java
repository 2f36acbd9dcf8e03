package io.pekkoraft.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftException.Overloaded;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1024 * 1024;

  private final MemoryBudget budget = new MemoryBudget(100 * MIB);

  /** The peers that were asked to compact their logs. */
  private final List<String> asked = new ArrayList<>();

  private MemoryBudget.Account open(String name) {
    return budget.open(() -> asked.add(name));
  }

  @Test
  @DisplayName("the budget is the size in the setting, or a quarter of the heap with auto")
  void size() {
    var auto = ConfigFactory.load();
    assertThat(MemoryBudget.of(auto, 600 * MIB).max()).isEqualTo(150 * MIB);

    var given = ConfigFactory.parseString("pekko-raft.memory-budget = 64 MiB");
    assertThat(MemoryBudget.of(given, 600 * MIB).max()).isEqualTo(64 * MIB);
  }

  @Test
  @DisplayName("a budget that is too small is rejected with the name of the setting")
  void tooSmall() {
    assertThatThrownBy(() -> new MemoryBudget(1)).hasMessageContaining("pekko-raft.memory-budget");
  }

  @Test
  @DisplayName(
      "above half of the budget, the largest logs are compacted, and only as many as needed")
  void asksTheLargest() {
    var small = open("small");
    var large = open("large");
    var larger = open("larger");
    small.holds(5 * MIB);
    large.holds(20 * MIB);
    larger.holds(25 * MIB);
    assertThat(asked).isEmpty();

    small.holds(6 * MIB);
    assertThat(asked).containsExactly("larger");
    assertThat(larger.isAsked()).isTrue();
    small.holds(7 * MIB);
    assertThat(asked).hasSize(1);

    large.holds(45 * MIB);
    assertThat(asked).containsExactly("larger", "large");
    assertThat(small.isAsked()).isFalse();
  }

  @Test
  @DisplayName(
      "a peer that stops while it is asked to compact does not prevent later requests to others")
  void stopsWhileAsked() throws InterruptedException {
    var large = open("large");
    large.holds(60 * MIB);
    large.answered();
    var stopping = open("stopping");
    stopping.holds(9 * MIB);
    var stop = new Thread(stopping::close);
    var next =
        budget.open(
            () -> {
              if (stop.getState() == Thread.State.NEW) {
                stop.start();
                while (stop.getState() != Thread.State.BLOCKED) {
                  Thread.onSpinWait();
                }
              }
            });
    next.holds(11 * MIB);
    var last = open("last");
    last.holds(20 * MIB);
    last.answered();
    assertThatThrownBy(budget::requireRoom).isInstanceOf(Overloaded.class);
    assertThat(asked).containsExactly("large", "last", "stopping");
    stop.join();
    next.answered();

    large.holds(69 * MIB);
    large.answered();
    asked.clear();
    assertThatThrownBy(budget::requireRoom).isInstanceOf(Overloaded.class);
    assertThat(asked).isNotEmpty();
  }

  @Test
  @DisplayName(
      "if the largest log can't be compacted, the next one is, and the largest one again later")
  void asksInTurn() {
    var stuck = open("stuck");
    var other = open("other");
    stuck.holds(50 * MIB);
    other.holds(20 * MIB);
    assertThat(asked).containsExactly("stuck");

    stuck.answered();
    other.holds(31 * MIB);
    assertThat(asked).containsExactly("stuck", "other");

    other.answered();
    for (var size = 32; size < 50; size++) {
      other.holds(size * MIB);
    }
    assertThat(asked).startsWith("stuck", "other", "stuck");
  }

  @Test
  @DisplayName(
      "if a large log can't be compacted, small logs are compacted so that commands are still"
          + " accepted")
  void smallLogsToo() {
    var stuck = open("stuck");
    var small = IntStream.range(0, 8).mapToObj(i -> open("small")).toList();
    stuck.holds(80 * MIB);
    stuck.answered();

    for (var round = 0; round < 5; round++) {
      small.forEach(one -> one.holds(5 * MIB / 2));
      stuck.answered();
      small.stream()
          .filter(MemoryBudget.Account::isAsked)
          .forEach(
              one -> {
                one.holds(0);
                one.answered();
              });
      assertThatCode(budget::requireRoom).doesNotThrowAnyException();
    }
  }

  @Test
  @DisplayName("memory that can't be freed does not cause compactions with each write")
  void asksSeldom() {
    var stuck = open("stuck");
    var other = open("other");
    stuck.holds(60 * MIB);
    stuck.answered();
    other.holds(15 * MIB);
    assertThat(asked).containsExactly("stuck");

    other.holds(25 * MIB);
    assertThat(asked).containsExactly("stuck", "other");
  }

  @Test
  @DisplayName("while the budget is used up, commands are refused with the name of the setting")
  void full() {
    var one = open("one");
    var two = open("two");
    one.holds(60 * MIB);
    assertThatCode(budget::requireRoom).doesNotThrowAnyException();
    two.holds(40 * MIB);
    assertThatThrownBy(budget::requireRoom)
        .isInstanceOf(Overloaded.class)
        .hasMessageContaining(100 * MIB + " bytes (pekko-raft.memory-budget)");
    assertThat(budget.isOverdrawn()).isFalse();

    one.close();
    assertThat(budget.used()).isEqualTo(40 * MIB);
    assertThatCode(budget::requireRoom).doesNotThrowAnyException();
  }

  @Test
  @DisplayName("a refused command also causes compactions")
  void refusalsAsk() {
    var one = open("one");
    one.holds(100 * MIB);
    one.answered();
    asked.clear();
    for (var i = 0; i < 4; i++) {
      assertThatThrownBy(budget::requireRoom).isInstanceOf(Overloaded.class);
    }

    assertThat(asked).containsExactly("one");
  }
}
