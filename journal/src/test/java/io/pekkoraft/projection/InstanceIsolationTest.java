package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a projection instance whose handler blocks or fails does not stop other work on the
 * node, and that an operator can see the problem.
 */
@FullTier
class InstanceIsolationTest extends ProjectionFixture {
  private final Set<String> places = ConcurrentHashMap.newKeySet();
  private final Set<String> onOtherThreads = ConcurrentHashMap.newKeySet();

  /** Notes the thread on which a piece of the application's code runs. */
  private <T> T at(String place, T result) {
    var thread = Thread.currentThread().getName();
    if (!thread.contains("pekko-raft.projection-dispatcher")) {
      onOtherThreads.add(place + " on " + thread);
    }
    places.add(place);
    return result;
  }

  /** Completes on a thread of the store, like the reply of an entity. */
  private <T> CompletionStage<T> later(T result) {
    return stored.state(Optional.empty()).thenApply(state -> result);
  }

  @Test
  @DisplayName("while more handlers block than the node has cores, all else goes on")
  void blockedHandlers() throws Exception {
    var server = new Semaphore(0);
    var instances = 8 + Runtime.getRuntime().availableProcessors();
    var mail = View.of(name + "Mail", Long.class);
    var admin = RaftStore.get(system).projections();
    try {
      for (var key = 0; key < instances; key++) {
        spawn(
            RaftProjection.atLeastOnce(
                ProjectionId.of(name, "" + key),
                new Numbers(1),
                () ->
                    Handler.fromFunction(number -> {
                      server.acquireUninterruptibly();
                      return completedFuture(Done.done());
                    })));
        spawn(
            RaftProjection.exactlyOnce(
                ProjectionId.of(mail.name(), "" + key),
                new Numbers(1),
                mail,
                (rows, number) -> server.acquireUninterruptibly()));
      }
      awaitValue(server::getQueueLength, waiting -> waiting == 2 * instances);

      var other = View.of(name + "Other", Long.class);
      spawn(
          RaftProjection.exactlyOnce(
              ProjectionId.of(other.name(), "1"),
              new Numbers(3),
              other,
              (rows, number) -> rows.put("last", number)));
      awaitValue(() -> await(ViewReader.of(system, other).get("last")), Optional.of(3L)::equals);
      await(admin.pause(name));
      assertThat(await(admin.status(name)).state()).isEqualTo(State.PAUSED);
      assertThat(await(Health.get(system).alive()).problems()).isEmpty();
      await(CompletableFuture.runAsync(() -> {}, system.executionContext()));
    } finally {
      server.release(Integer.MAX_VALUE);
    }
  }

  @Test
  @DisplayName("each piece of the application's code runs on the dispatcher of projections")
  void dispatcher() throws Exception {
    var initial =
        RaftProjection.withInitialOffset(
            new WatchedNumbers(2), () -> at("initial offset", later(Optional.of(0L))));
    spawn(
        RaftProjection.groupedWithin(id, initial, () -> at("factory", new RefusingGroups()))
            .withGroup(2, LONG)
            .withRecoveryStrategy(HandlerRecoveryStrategy.retryAndSkip(1, SHORT))
            .withStatusObserver(new Observer()));
    awaitOffset(2L);
    stopAll();

    var flow = FlowWithContext.<Long, ProjectionContext>create().map(it -> at("flow", Done.done()));
    spawn(RaftProjection.atLeastOnceFlow(id, new WatchedNumbers(3), flow));
    awaitOffset(3L);
    stopAll();

    spawn(RaftProjection.atMostOnce(id, new WatchedNumbers(4), WithActor::new));
    awaitUntil(() -> places.contains("actor"));

    var view =
        View.of(name + "View", Long.class)
            .withIndex(ViewIndex.<Long>number("value", value -> at("index", value)));
    spawn(
        RaftProjection.exactlyOnce(
                ProjectionId.of(view.name(), "1"),
                new WatchedNumbers(2),
                view,
                (rows, number) -> rows.update("sum", 0L, sum -> at("view", sum + number)))
            .withStatusObserver(new Observer()));
    awaitValue(() -> await(ViewReader.of(system, view).get("sum")), Optional.of(3L)::equals);
    stopAll();

    assertThat(onOtherThreads).isEmpty();
    assertThat(places).contains("initial offset", "error", "stop", "flow", "index", "progress");
  }

  private final class WatchedNumbers extends Numbers {
    WatchedNumbers(long last) {
      super(last);
    }

    @Override
    public CompletionStage<Source<Long, NotUsed>> source(
        Supplier<CompletionStage<Optional<Long>>> offset) {
      return at("open", super.source(offset))
          .thenCompose(numbers ->
              later(numbers.map(it -> at("source", it)).async().map(it -> at("map", it))));
    }

    @Override
    public Long extractOffset(Long number) {
      return at("offset", number);
    }
  }

  /** Fails for a whole group, so that the group is retried and then halved. */
  private final class RefusingGroups extends Handler<List<Long>> {
    @Override
    public CompletionStage<Done> start() {
      return at("start", later(Done.done()));
    }

    @Override
    public CompletionStage<Done> process(List<Long> group) {
      return at("process", later(group.size()))
          .thenApply(size -> Optional.of(Done.done()).filter(it -> size == 1).orElseThrow());
    }

    @Override
    public CompletionStage<Done> stop() {
      return at("stop", later(Done.done()));
    }
  }

  private final class WithActor extends ActorHandler<Long, Long> {
    WithActor() {
      super(Behaviors.receiveMessage(number -> at("actor", Behaviors.same())));
    }

    @Override
    public CompletionStage<Done> process(ActorRef<Long> actor, Long number) {
      actor.tell(number);
      return at("at most once", completedFuture(Done.done()));
    }
  }

  private final class Observer extends StatusObserver<Long> {
    @Override
    public void started(ProjectionId id) {
      at("started", id);
    }

    @Override
    public void failed(ProjectionId id, Throwable cause) {
      at("failed", id);
    }

    @Override
    public void stopped(ProjectionId id) {
      at("stopped", id);
    }

    @Override
    public void beforeProcess(ProjectionId id, Long envelope) {
      at("before", id);
    }

    @Override
    public void afterProcess(ProjectionId id, Long envelope) {
      at("after", id);
    }

    @Override
    public void offsetProgress(ProjectionId id, Long envelope) {
      at("progress", id);
    }

    @Override
    public void error(
        ProjectionId id, Long envelope, Throwable cause, HandlerRecoveryStrategy strategy) {
      at("error", id);
    }
  }

  @Test
  @DisplayName("a projection that keeps failing is a problem of the cluster, and fails no probe")
  void keepsFailing() throws Exception {
    var isBroken = new AtomicBoolean(true);
    spawn(
        RaftProjection.atLeastOnce(
            id,
            new Numbers(1),
            () ->
                Handler.fromFunction(number ->
                    isBroken.get()
                        ? CompletableFuture.failedStage(new IllegalStateException("ann@home"))
                        : completedFuture(Done.done()))));

    var problem = awaitValue(this::problems, found -> !found.isEmpty()).get(0);
    assertThat(problem.description())
        .contains(name, "one instance")
        .doesNotContain("ann@home", "instance 1");
    awaitUntil(() -> await(Health.get(system).ready()).isHealthy());
    assertThat(await(Health.get(system).alive()).problems()).isEmpty();

    isBroken.set(false);
    await(RaftStore.get(system).projections().resume(name));
    awaitValue(this::offsets, Map.of("1", 1L)::equals);
    awaitValue(this::problems, List::isEmpty);
  }

  private List<Problem> problems() throws Exception {
    return await(ClusterMonitor.get(system).status()).problems(Problem.Kind.PROJECTION_FAILING);
  }
}
