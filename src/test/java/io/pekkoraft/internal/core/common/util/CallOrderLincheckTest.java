package io.pekkoraft.internal.core.common.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@ModelChecked
class CallOrderLincheckTest {
  @Test
  @DisplayName("calls that arrive while an earlier call ends all run, one at a time and in order")
  void callsDuringCompletion() {
    Interleavings.check(
        100,
        threads -> {
          var order = new CallOrder(Runnable::run);
          var first = new CompletableFuture<Integer>();
          var second = new CompletableFuture<Integer>();
          order.run("key", () -> first);
          threads.run(
              () -> first.complete(1),
              () -> order.run("key", () -> first.isDone() ? second : null));
          var third =
              order.run("key", () -> CompletableFuture.completedFuture(3)).toCompletableFuture();
          assertFalse(third.isDone(), "a call has overtaken an earlier one");
          second.complete(2);
          assertEquals(3, third.getNow(null));
          assertTrue(order.isIdle("key"));
        });
  }
}
