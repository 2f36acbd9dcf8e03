package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CallOrderTest {
  @Test
  @DisplayName("a call waits for the earlier call of its id, even if that fails, and for no other")
  void waits() {
    var order = new CallOrder(Runnable::run);
    var write = new CompletableFuture<Long>();
    order.run("a", () -> write);

    var sameId = order.run("a", () -> CompletableFuture.completedStage(1));
    assertThat(order.run("b", () -> CompletableFuture.completedStage(2))).isCompletedWithValue(2);
    assertThat(sameId).isNotDone();

    write.completeExceptionally(new IllegalStateException());
    assertThat(sameId).isCompletedWithValue(1);
  }
}
