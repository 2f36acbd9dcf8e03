package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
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

  private void completed(OnKey command, String result) {
    history.called("c", command).returned(result);
  }

  private void requireLinearizable() {
    RegisterOrder.requireLinearizable(history);
  }

  @Test
  @DisplayName("a stale read is reported")
  void staleRead() {
    completed(new Put("k", "a"), "");
    completed(new Put("k", "b"), "a");
    completed(new Get("k"), "a");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("had returned before");
  }

  @Test
  @DisplayName("a lost write is reported: two writes overwrite the same value")
  void lostWrite() {
    completed(new Put("k", "a"), "");
    completed(new Put("k", "b"), "");
    assertThatThrownBy(this::requireLinearizable)
        .hasMessageContaining("overwritten the same value");
  }

  @Test
  @DisplayName("a write that took effect twice is reported")
  void appliedTwice() {
    history.called("c", new Put("k", "a")).unknown();
    completed(new Get("k"), "a");
    completed(new Put("k", "b"), "a");
    // This write finds "a" again, so the first write must have taken effect a second time.
    completed(new Put("k", "c"), "a");
    assertThatThrownBy(this::requireLinearizable)
        .hasMessageContaining("overwritten the same value");
  }

  @Test
  @DisplayName("a value that was never written is reported")
  void neverWritten() {
    completed(new Get("k"), "a");
    assertThatThrownBy(this::requireLinearizable).hasMessageContaining("never written");
  }

  @Test
  @DisplayName("a linearizable history with a thousand writes of unknown outcome is accepted")
  void manyUnknown() {
    for (var i = 0; i < 1000; i++) {
      history.called("c", new Put("k", "u" + i)).unknown();
    }
    for (var i = 999; i >= 0; i--) {
      completed(new Get("k"), "u" + i);
    }
    assertThatCode(this::requireLinearizable).doesNotThrowAnyException();
  }

  @Test
  @DisplayName("a history in which a value is written twice is rejected as invalid input")
  void valueWrittenTwice() {
    completed(new Put("k", "a"), "");
    completed(new Put("k", "a"), "a");
    assertThatThrownBy(this::requireLinearizable).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @FullTier
  @DisplayName(
      "on thousands of small histories, the verdict equals that of the general linearizability"
          + " search")
  void sameAsSearch() {
    var linearizable = 0;
    var histories = 4000;
    for (var seed = 0; seed < histories; seed++) {
      var randomHistory = new RandomHistory(seed).history();
      var expected = Linearizability.of(new Registers()).check(randomHistory);
      assertThat(expected).as("seed %d", seed).isNotInstanceOf(Verdict.Undecided.class);
      var isLinearizable = expected instanceof Verdict.Linearizable;
      if (isLinearizable) {
        linearizable++;
        assertThatCode(() -> RegisterOrder.requireLinearizable(randomHistory))
            .as("seed %d: %s", seed, randomHistory.operations())
            .doesNotThrowAnyException();
      } else {
        assertThatThrownBy(
                () -> RegisterOrder.requireLinearizable(randomHistory),
                "seed %d: %s",
                seed,
                randomHistory.operations())
            .isInstanceOf(AssertionError.class);
      }
    }
    assertThat(linearizable).isBetween(histories / 4, histories * 3 / 4);
  }

  /**
   * Generates a history of a few clients on one register. Some replies are lost, and some results
   * are stale.
   */
  private static final class RandomHistory {
    private final SplittableRandom random;
    private final History history = new History();
    private final ArrayList<String> pastValues = new ArrayList<>();
    private final ArrayList<OnKey> unanswered = new ArrayList<>();
    private String value = "";
    private int written;

    private RandomHistory(long seed) {
      random = new SplittableRandom(seed);
      pastValues.add("");
    }

    /** A call that has not returned. Its result is null until the call has been executed. */
    private record PendingCall(History.Call call, OnKey command, String result) {}

    private History history() {
      var pending = new ArrayList<PendingCall>();
      for (var i = 0; i < 12; i++) {
        var command = command();
        var call = history.called("c" + i, command);
        if (random.nextInt(4) == 0) {
          call.unknown();
          unanswered.add(command);
        } else {
          pending.add(new PendingCall(call, command, null));
        }
        while (pending.size() > 3 || (!pending.isEmpty() && random.nextBoolean())) {
          step(pending);
        }
      }
      while (!pending.isEmpty()) {
        step(pending);
      }
      return history;
    }

    private void step(ArrayList<PendingCall> pending) {
      if (!unanswered.isEmpty() && random.nextInt(3) == 0) {
        apply(unanswered.remove(random.nextInt(unanswered.size())));
        return;
      }
      var chosen = pending.remove(random.nextInt(pending.size()));
      if (chosen.result() == null) {
        var result =
            random.nextInt(12) == 0
                ? pastValues.get(random.nextInt(pastValues.size()))
                : apply(chosen.command());
        pending.add(new PendingCall(chosen.call(), chosen.command(), result));
      } else {
        chosen.call().returned(chosen.result());
      }
    }

    private OnKey command() {
      return switch (random.nextInt(4)) {
        case 0 -> new Get("k");
        case 1 ->
            new CompareAndSet(
                "k", pastValues.get(random.nextInt(pastValues.size())), "v" + ++written);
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
      pastValues.add(next);
    }
  }
}
