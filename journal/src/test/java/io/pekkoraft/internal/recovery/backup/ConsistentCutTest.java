package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.store.replica.Fence;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConsistentCutTest {
  private static final int GROUPS = 3;

  /**
   * Before the cut's request with the given number, each group commits a batch, despite its pause.
   */
  private static List<Long> handlesWithWritesBefore(int request) {
    var requests = new AtomicInteger();
    IntFunction<CompletionStage<Long>> lastBatch =
        group ->
            CompletableFuture.completedStage(requests.getAndIncrement() < request ? 1000L : 1001L);
    var handles = new ArrayList<Long>();
    ConsistentCut.collectTwice(
            GROUPS,
            group -> lastBatch.apply(group).whenComplete((handle, failure) -> handles.add(handle)),
            group -> lastBatch.apply(group).thenApply(batch -> new Fence(1, batch, 0, List.of())))
        .join();
    return handles;
  }

  @Test
  @DisplayName("groups that stand still give a cut")
  void still() {
    assertThat(handlesWithWritesBefore(2 * GROUPS)).containsExactly(1000L, 1000L, 1000L);
  }

  @Test
  @DisplayName(
      "a cut fails if the groups change at any point between its first read handle and its last"
          + " read")
  void changed() {
    IntStream.range(1, 2 * GROUPS)
        .forEach(request ->
            assertThatThrownBy(() -> handlesWithWritesBefore(request))
                .hasMessageContaining("has applied a write while it should have been paused"));
  }
}
