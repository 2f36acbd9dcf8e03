package io.pekkoraft.internal.projection.view;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.view.HandlerCall.Step;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.projection.View;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests edge cases of a view transaction: reads that see the event store at different instants, and
 * a change that the store rejects as too large.
 */
class RowBufferTest {
  private static final View<Long> VIEW = View.of("sums", Long.class);

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.empty());
  private final InMemoryEventGroup group =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1);

  /** Runs once, before the next scan. */
  private Runnable beforeScan = () -> {};

  private final EventClient client =
      new TestClient() {
        @Override
        public GroupLayout layout() {
          return new GroupLayout(1);
        }

        @Override
        public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
          if (request instanceof ScanRows) {
            var action = beforeScan;
            beforeScan = () -> {};
            action.run();
          }
          return CompletableFuture.completedStage(group.execute(request));
        }
      };

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void commit(String instance, List<Consumer<TableCall<Long>>> handlers) {
    var stored = new StoredProjection(VIEW.name(), client, Duration.ZERO);
    var registration =
        group.execute(new Register(VIEW.name(), 0, instance, Optional.of(List.of()), List.of()));
    var codec = new ViewCodec(new MemoryView.Values(new PayloadCodec(kit.system())), VIEW);
    var steps = handlers.stream().<Step>map(it -> call -> it.accept(TableCall.of(call))).toList();
    var result =
        new ViewWriter(kit.system(), new InstanceRun(stored, instance, 0, registration), codec)
            .commitSome(steps, count -> List.of(), count -> List.of());
    assertThat(CompletionStages.await(result).failure()).isEmpty();
  }

  @Test
  @DisplayName("a change that only the store finds too large is a failure of its envelope")
  void refusedByStore() {
    var view = View.of(VIEW.name(), byte[].class);
    var stored = new StoredProjection(view.name(), client, Duration.ZERO);
    var run = new InstanceRun(stored, "a", 0, new Registration(1, 1 << 20));
    var codec = new ViewCodec(new MemoryView.Values(new PayloadCodec(kit.system())), view);
    Step step = call -> TableCall.<byte[]>of(call).put("large", new byte[200 << 10]);

    var result =
        new ViewWriter(kit.system(), run, codec)
            .commitSome(List.of(step), count -> List.of(), count -> List.of());

    assertThat(CompletionStages.await(result).failure())
        .containsInstanceOf(RowFault.Unstorable.class);
    assertThat(group.lastBatch()).isZero();
  }

  @Test
  @DisplayName(
      "an update by a query changes the row that the query has seen, not an older lookup of it")
  void lookupBeforeRange() {
    commit("a", List.of(rows -> rows.put("sum", 1L)));
    beforeScan = () -> commit("b", List.of(rows -> rows.update("sum", 0L, it -> it + 10)));

    commit(
        "a",
        List.of(rows -> rows.updateAll(VIEW.byKey(), it -> it + 100), rows -> rows.get("sum")));

    commit("a", List.of(rows -> assertThat(rows.get("sum")).hasValue(111L)));
  }
}
