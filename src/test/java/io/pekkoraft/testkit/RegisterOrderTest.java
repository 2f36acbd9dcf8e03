package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.testkit.Registers.CompareAndSet;
import io.pekkoraft.testkit.Registers.Get;
import io.pekkoraft.testkit.Registers.OnKey;
import io.pekkoraft.testkit.Registers.Put;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Linearizability;
import io.pekkoraft.testkit.linearizability.Verdict;
import java.util.ArrayList;
import java.util.SplittableRandom;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RegisterOrderTest {
  private final History history = new History();

  private void done(OnKey command, String answer) {
    history.called("c", command).returned(answer);
  }

  private void requireLinearizable() {
    RegisterOrder.requireLinearizable(history);
  }

  @Test
  @DisplayName("a stale read is reported")
  void staleRead() {
    done(new Put("k", "a"), "");
    done(new Put("k", "b"), "a");
    done(new Get("k"), "a");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("had returned before");
  }

  @Test
  @DisplayName("a lost write is reported: two writes follow the same value")
  void lostWrite() {
    done(new Put("k", "a"), "");
    done(new Put("k", "b"), "");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("two values follow");
  }

  @Test
  @DisplayName("a write that took effect twice is reported")
  void twice() {
    history.called("c", new Put("k", "a")).unknown();
    done(new Get("k"), "a");
    done(new Put("k", "b"), "a");
    done(new Put("k", "c"), "a");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("two values follow");
  }

  @Test
  @DisplayName("a value that was never written is reported")
  void neverWritten() {
    done(new Get("k"), "a");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("never written");
  }

  @Test
  @DisplayName("a history may have a thousand writes whose outcome is unknown")
  void manyUnknown() {
    for (var i = 0; i < 1000; i++) {
      history.called("c", new Put("k", "u" + i)).unknown();
    }
    for (var i = 999; i >= 0; i--) {
      done(new Get("k"), "u" + i);
    }
    assertThatCode(this::requireLinearizable).doesNotThrowAnyException();
  }

  @Test
  @DisplayName("a history in which a value is written twice is refused")
  void notDistinct() {
    done(new Put("k", "a"), "");
    done(new Put("k", "a"), "a");
    assertThatThrownBy(this::requireLinearizable).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName(
      "on thousands of small histories, the verdict equals that of the general linearizability"
          + " search")
  void sameAsSearch() {
    var linearizable = 0;
    var histories = 4000;
    for (var seed = 0; seed < histories; seed++) {
      var some = new RandomHistory(seed).history();
      var expected = Linearizability.of(new Registers()).check(some);
      assertThat(expected).as("seed %d", seed).isNotInstanceOf(Verdict.Undecided.class);
      var isLinearizable = expected instanceof Verdict.Linearizable;
      if (isLinearizable) {
        linearizable++;
        assertThatCode(() -> RegisterOrder.requireLinearizable(some))
            .as("seed %d: %s", seed, some.operations())
            .doesNotThrowAnyException();
      } else {
        assertThatThrownBy(
                () -> RegisterOrder.requireLinearizable(some),
                "seed %d: %s",
                seed,
                some.operations())
            .isInstanceOf(AssertionError.class);
      }
    }
    assertThat(linearizable).isBetween(histories / 4, histories * 3 / 4);
  }

  /** A few clients of one register; some replies are lost, and some results are stale. */
  private static final class RandomHistory {
    private final SplittableRandom random;
    private final History history = new History();
    private final ArrayList<String> past = new ArrayList<>();
    private final ArrayList<OnKey> unanswered = new ArrayList<>();
    private String value = "";
    private int written;

    private RandomHistory(long seed) {
      random = new SplittableRandom(seed);
      past.add("");
    }

    private record Open(History.Call call, OnKey command, String answer) {}

    private History history() {
      var open = new ArrayList<Open>();
      for (var i = 0; i < 12; i++) {
        var command = command();
        var call = history.called("c" + i, command);
        if (random.nextInt(4) == 0) {
          call.unknown();
          unanswered.add(command);
        } else {
          open.add(new Open(call, command, null));
        }
        while (open.size() > 3 || (!open.isEmpty() && random.nextBoolean())) {
          step(open);
        }
      }
      while (!open.isEmpty()) {
        step(open);
      }
      return history;
    }

    private void step(ArrayList<Open> open) {
      if (!unanswered.isEmpty() && random.nextInt(3) == 0) {
        apply(unanswered.remove(random.nextInt(unanswered.size())));
        return;
      }
      var one = open.remove(random.nextInt(open.size()));
      if (one.answer() == null) {
        var answer =
            random.nextInt(12) == 0 ? past.get(random.nextInt(past.size())) : apply(one.command());
        open.add(new Open(one.call(), one.command(), answer));
      } else {
        one.call().returned(one.answer());
      }
    }

    private OnKey command() {
      return switch (random.nextInt(4)) {
        case 0 -> new Get("k");
        case 1 -> new CompareAndSet("k", past.get(random.nextInt(past.size())), "v" + ++written);
        default -> new Put("k", "v" + ++written);
      };
    }

    private String apply(OnKey command) {
      var before = value;
      if (command instanceof Put put) {
        set(put.value());
      } else if (command instanceof CompareAndSet cas && cas.expected().equals(before)) {
        set(cas.value());
      }
      return before;
    }

    private void set(String next) {
      value = next;
      past.add(next);
    }
  }
}
