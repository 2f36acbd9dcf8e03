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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The old group has released the batches that each export needs. */
class SourceCopyTest implements EventClient {
  private final Grouping grouping = Grouping.first(1).begun(1);
  private final SourceCopy copy =
      new SourceCopy(this, Runnable::run, grouping.change().orElseThrow(), 0);
  private CopyPosition stored = positionAt(5);

  private static CopyPosition positionAt(long batch) {
    return new CopyPosition(7, batch, 0, Bytes.EMPTY, 0);
  }

  @Test
  @DisplayName("a copy is lost only if the new group is still at the position that can't go on")
  void formerRegrouper() {
    assertThat(isLost()).isTrue();
    stored = positionAt(9); // Another regrouper has copied further, and released the batches.
    assertThat(isLost()).isFalse();
  }

  private boolean isLost() {
    return copy.round(100, false, 0).toCompletableFuture().join().isLost();
  }

  @Override
  public GroupLayout layout() {
    return grouping.layout();
  }

  @Override
  @SuppressWarnings("unchecked") // Each request gets a result of its type.
  public <R> CompletionStage<R> ask(GroupLayout layout, EventRequest<R> request, Duration timeout) {
    var lost = new Exported(List.of(), false, /* isLost= */ true, 0, 0, 0);
    return CompletableFuture.completedStage(
        (R) (request instanceof Import ? stored : request instanceof Export ? lost : Done.done()));
  }
}
