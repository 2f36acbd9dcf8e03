package io.pekkoraft.internal.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.placement.GroupingSource;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Group 0, which has committed batch 10, is copied into the groups 1 and 2. */
class RegroupingWaitTest implements GroupingSource, EventClient {
  private Grouping grouping = Grouping.first(1).begun(2);
  private final Map<Integer, Long> copied = new HashMap<>(Map.of(1, 10L, 2, 9L));
  private Bytes nextKey = Bytes.EMPTY;
  private long nanos;
  private boolean isLate;
  private final RegroupingWait wait = new RegroupingWait(this, this, group -> 10, () -> nanos);

  @Override
  public Grouping grouping() {
    return grouping;
  }

  @Override
  public CompletionStage<Grouping> changeGrouping(UnaryOperator<Grouping> change) {
    grouping = change.apply(grouping);
    return CompletableFuture.completedStage(grouping);
  }

  @Override
  public GroupLayout layout() {
    return grouping.layout();
  }

  @Override
  @SuppressWarnings("unchecked")
  public <R> CompletionStage<R> ask(GroupLayout layout, EventRequest<R> request, Duration timeout) {
    assertThat(((Import) request).steps()).isEmpty();
    var batch = copied.get(layout.numberOfSlice(request.slice()));
    return batch == null
        ? CompletableFuture.failedStage(new IllegalStateException("no leader"))
        : CompletableFuture.completedStage((R) new CopyPosition(1, batch, 1, nextKey, 0));
  }

  /** A wait that ends with the last of these events, and not before. */
  private static Waiter endingAfter(Runnable... events) {
    return (subject, condition) -> {
      for (var event : events) {
        assertThat(condition.getAsBoolean()).isFalse();
        event.run();
      }
      assertThat(condition.getAsBoolean()).isTrue();
    };
  }

  @Test
  @DisplayName("a pass waits until each new group has answered that it has the last batch")
  void copy() {
    wait.untilDeletionsAreCopied(
        endingAfter(() -> copied.remove(2), () -> nanos = Long.MAX_VALUE, () -> copied.put(2, 10L)),
        () -> isLate);
    assertThat(grouping.change()).isPresent();
  }

  @Test
  @DisplayName("a pass waits until the copy has left a row at which it stood, which may be deleted")
  void positionAtARow() {
    nextKey = Bytes.wrap(new byte[] {'w', 1});
    wait.untilDeletionsAreCopied(
        endingAfter(
            () -> copied.put(2, 10L),
            () -> copied.put(2, 11L),
            () -> nextKey = Bytes.wrap(new byte[] {'w', 2})),
        () -> isLate);
  }

  @Test
  @DisplayName("a copy that stands still is cancelled when the deadline is near, but not at once")
  void stalled() {
    isLate = true;
    wait.untilDeletionsAreCopied(
        endingAfter(() -> nanos = RegroupingWait.MIN_WAIT.toNanos(), () -> {}), () -> isLate);
    assertThat(grouping.lastEnd()).contains(Grouping.End.ERASURE_DUE);
  }

  @Test
  @DisplayName("a pass waits until the replaced groups have left the table, and this node")
  void replaced() {
    grouping = grouping.sealing().switched(0);
    var own = new ArrayList<>(List.of(0, 1));
    wait.untilUnusedGroupsAreDeleted(
        endingAfter(() -> grouping = grouping.finished(), () -> own.remove(0)), () -> own);
  }

  @Test
  @DisplayName("a pass waits until the groups of a cancelled regrouping have left this node")
  void cancelled() {
    grouping = grouping.cancelled();
    var own = new ArrayList<>(List.of(2, 0));
    wait.untilUnusedGroupsAreDeleted(endingAfter(() -> own.remove(0)), () -> own);
  }
}
