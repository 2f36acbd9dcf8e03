package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.schema.GroupContent;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A test client for an in-memory event store with a single event group. The client executes each
 * request immediately on the group's data, without a writer actor. The keys of deleted data are
 * swept (physically removed) only when the test requests it.
 */
public final class InMemoryClient implements TestClient {
  public final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);

  private Runnable beforeNext = () -> {};
  private Class<?> awaited = Void.class;

  /** Lets something happen just before the next request of a kind. */
  public void beforeNext(Class<?> kind, Runnable action) {
    awaited = kind;
    beforeNext = action;
  }

  public long end() {
    return new GroupContent(group).lastOffset();
  }

  @Override
  public GroupLayout layout() {
    return new GroupLayout(1);
  }

  @Override
  @SuppressWarnings("unchecked") // Each answer has the type that its request names.
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    if (awaited.isInstance(request)) {
      awaited = Void.class;
      beforeNext.run();
    }
    return CompletableFuture.supplyAsync(() -> (R) answer(request), Runnable::run);
  }

  private Object answer(EventRequest<?> request) {
    if (request instanceof Watch) {
      return new GroupProgress(end(), end(), 0, 0, Optional.empty(), List.of());
    }
    return request instanceof ReadHeld
        ? new Held(Long.MAX_VALUE, List.of())
        : group.execute(request);
  }
}
