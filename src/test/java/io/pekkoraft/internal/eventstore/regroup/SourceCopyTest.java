package io.pekkoraft.internal.eventstore.regroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Each part has one batch, unless the old group has released it. */
class SourceCopyTest implements EventClient {
  private final Grouping grouping = Grouping.first(1).begun(1);
  private final SourceCopy copy =
      new SourceCopy(this, Runnable::run, Runnable::run, grouping.change().orElseThrow(), 0);
  private CopyPosition stored = positionAt(5);
  private final List<Long> readAfter = new ArrayList<>();
  private boolean isReleased;

  private static CopyPosition positionAt(long batch) {
    return new CopyPosition(7, batch, 0, Bytes.EMPTY, 0);
  }

  @Test
  @DisplayName("a copy is lost only if the new group is still at the position that can't go on")
  void formerRegrouper() {
    isReleased = true;
    assertThat(isLost()).isTrue();
    stored = positionAt(9); // Another regrouper has copied further, and released the batches.
    assertThat(isLost()).isFalse();
  }

  @Test
  @DisplayName("a part that was read ahead is used only if it continues the new group's position")
  void readsAhead() {
    copy.round(100, false, true, 0);
    assertThat(readAfter).containsExactly(5L, 6L);

    stored = positionAt(9);
    copy.round(100, false, true, 0);
    copy.round(100, false, false, 0);

    assertThat(readAfter).containsExactly(5L, 6L, 7L, 9L);
    assertThat(stored).isEqualTo(positionAt(10));
  }

  private boolean isLost() {
    return copy.round(100, false, false, 0).toCompletableFuture().join().isLost();
  }

  @Override
  public GroupLayout layout() {
    return grouping.layout();
  }

  @Override
  @SuppressWarnings("unchecked") // Each request gets a result of its type.
  public <R> CompletionStage<R> ask(GroupLayout layout, EventRequest<R> request, Duration timeout) {
    return CompletableFuture.completedStage((R) answer(request));
  }

  private Object answer(EventRequest<?> request) {
    if (request instanceof Export export) {
      readAfter.add(export.from().batch());
      var step = new Exported.Step(Bytes.EMPTY, positionAt(export.from().batch() + 1));
      return new Exported(isReleased ? List.of() : List.of(step), false, isReleased, 0, 0, 0);
    } else if (request instanceof Import part && part.from().equals(stored)) {
      part.steps().forEach(step -> stored = step.to());
    }
    return request instanceof Import ? stored : Done.done();
  }
}
