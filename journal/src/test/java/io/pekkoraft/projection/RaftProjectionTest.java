package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.runtime.StoreProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.projection.javadsl.RaftProjection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.OffsetVerification;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.javadsl.ActorHandler;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.ProjectionManagement;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.javadsl.VerifiableSourceProvider;
import org.apache.pekko.projection.testkit.javadsl.ProjectionTestKit;
import org.apache.pekko.stream.AbruptTerminationException;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests projections that store only their offsets in the event store, and have no view. The tests
 * use Pekko's own {@code ProjectionBehavior}, {@code ProjectionManagement} and projection test kit.
 */
@FullTier
class RaftProjectionTest extends ProjectionFixture {
  private final List<Object> seen = new CopyOnWriteArrayList<>();

  private <E> Handler<E> recording() {
    return failingIf(envelope -> false);
  }

  private <E> Handler<E> failingIf(Predicate<E> fails) {
    return Handler.fromFunction(envelope -> {
      if (fails.test(envelope)) {
        throw new IllegalStateException("Bad envelope");
      }
      seen.addAll(envelope instanceof List<?> group ? group : List.of(envelope));
      return completedFuture(Done.done());
    });
  }

  /**
   * A source that records the offset at which it begins. Its envelopes are their own offsets. It
   * verifies no partition, like Kafka's source with the cooperative assignor.
   */
  private class Fixed extends SourceProvider<Object, Object>
      implements VerifiableSourceProvider<Object, Object> {
    final CompletableFuture<Optional<Object>> begunAt = new CompletableFuture<>();
    final List<Object> envelopes;

    Fixed(Object... envelopes) {
      this.envelopes = List.of(envelopes);
    }

    Optional<Object> runToEnd(String key) throws Exception {
      spawn(RaftProjection.atLeastOnce(ProjectionId.of(name, key), this, () -> recording()));
      assertThat(awaitReport(Report::hasEnded).lastFailure()).isEmpty();
      stopAll();
      return await(begunAt);
    }

    @Override
    public CompletionStage<Source<Object, NotUsed>> source(
        Supplier<CompletionStage<Optional<Object>>> offset) {
      return offset.get().thenApply(begunAt::complete).thenApply(done -> Source.from(envelopes));
    }

    @Override
    public Object extractOffset(Object envelope) {
      return envelope;
    }

    @Override
    public long extractCreationTime(Object envelope) {
      return 0;
    }

    @Override
    public OffsetVerification verifyOffset(Object offset) {
      return offset.equals("revoked") || offset instanceof MergeableOffset
          ? OffsetVerification.verificationFailure("Revoked")
          : OffsetVerification.verificationSuccess();
    }
  }

  private static MergeableOffset<Long> partitions(Map<String, Long> entries) {
    return new MergeableOffset<>(
        scala.collection.immutable.Map.from(CollectionConverters.asScala(entries)));
  }

  @Test
  @DisplayName("each kind of projection continues at the offset that another has stored")
  void kinds() throws Exception {

    spawn(RaftProjection.atLeastOnce(id, new Numbers(2), this::recording));
    awaitOffset(2L);
    stopAll();
    spawn(RaftProjection.groupedWithin(id, new Numbers(4), this::recording).withGroup(2, LONG));
    awaitOffset(4L);
    stopAll();
    spawn(RaftProjection.atMostOnce(id, new Numbers(6), this::recording));
    awaitOffset(6L);
    stopAll();
    spawn(
        RaftProjection.atLeastOnceFlow(
            id,
            new Numbers(8),
            FlowWithContext.<Long, ProjectionContext>create()
                .map(seen::add)
                .map(it -> Done.done())));
    awaitOffset(8L);

    assertThat(seen).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
  }

  @Test
  @DisplayName("each of Pekko's offset types is read back as it was stored")
  void offsetTypes() throws Exception {

    var uuid = UUID.fromString("49225740-2019-11ea-a752-ffae2393b6e4");
    Optional<Object> before = Optional.empty();
    for (var offset :
        List.of(
            "text",
            1,
            2L,
            Offset.sequence(3),
            Offset.timeBasedUUID(uuid),
            Offset.timestamp(Instant.ofEpochSecond(5, 6)),
            "end")) {
      assertThat(new Fixed(offset).runToEnd("1")).isEqualTo(before);
      before = Optional.of(offset);
    }
  }

  @Test
  @DisplayName("all instances share the partitions of a mergeable offset, and a batch stores each")
  void mergeable() throws Exception {

    new Fixed(partitions(Map.of("a", 1L)), partitions(Map.of("b", 7L)), partitions(Map.of("a", 2L)))
        .runToEnd("1");

    assertThat(new Fixed(partitions(Map.of("b", 8L))).runToEnd("2"))
        .contains(partitions(Map.of("a", 2L, "b", 7L)));
    assertThat(offsets()).isEqualTo(Map.of("a", 2L, "b", 8L));
  }

  @Test
  @DisplayName("a handler does not get a partition again that its source reads from the beginning")
  void replayedPartition() throws Exception {
    var first = partitions(Map.of("a", 1L));
    var second = partitions(Map.of("a", 2L));
    var third = partitions(Map.of("a", 5L));

    new Fixed(first, second, first, second, third).runToEnd("1");

    assertThat(seen).containsExactly(first, second, third);
  }

  /** Has the name and the accessor of the settings of Pekko's Kafka connector. */
  public record ConsumerSettings(Map<String, String> properties) {
    public String getProperty(String name) {
      return properties.get(name);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "group.id, g, false, auto.offset.reset",
    "auto.offset.reset, latest, false, auto.offset.reset",
    "auto.offset.reset, earliest, true, enable.auto.commit",
    "auto.offset.reset, earliest, false, read_committed"
  })
  @DisplayName("a Kafka consumer with an unsafe setting is refused, also inside another provider")
  void kafkaSettings(String key, String value, String commits, String wrong) throws Exception {
    var kafka =
        new Fixed("record") {
          final Object settings =
              new ConsumerSettings(Map.of(key, value, "enable.auto.commit", commits));
        };
    var wrapper =
        new Fixed("record") {
          final Object delegate = kafka;
        };

    spawn(RaftProjection.atLeastOnce(id, wrapper, this::recording));

    assertThat(awaitFailure()).contains("This Kafka consumer would", wrong);
    assertThat(seen).isEmpty();
  }

  @Test
  @DisplayName("an envelope that its source does not verify is neither processed nor stored")
  void verification() throws Exception {

    new Fixed("kept", "revoked").runToEnd("1");

    assertThat(seen).containsExactly("kept");
    awaitOffset("kept");
  }

  @Test
  @DisplayName(
      "the open group is processed when the source fails, and max-restarts ends the restarts")
  void openGroup() throws Exception {

    var starts = new AtomicInteger();
    var failing =
        new Numbers(4) {
          @Override
          Source<Long, NotUsed> after(long offset) {
            starts.incrementAndGet();
            return super.after(offset)
                .map(number -> Optional.of(number).filter(it -> it < 4).orElseThrow());
          }
        };
    spawn(RaftProjection.groupedWithin(id, failing, this::recording).withGroup(100, LONG));

    assertThat(awaitFailure()).contains("NoSuchElementException");
    assertThat(seen).containsExactly(1L, 2L, 3L);
    assertThat(starts).hasValue(3);
  }

  @Test
  @DisplayName("a failing handler makes no earlier envelope repeat")
  void failingHandler() throws Exception {

    spawn(
        RaftProjection.atLeastOnce(id, new Numbers(5), () -> failingIf(it -> it == 3))
            .withSaveOffset(100, LONG));

    assertThat(awaitFailure()).contains("Bad envelope");
    assertThat(seen).containsExactly(1L, 2L);
  }

  @Test
  @DisplayName("of a group, only the envelope that fails is skipped")
  void skipInGroup() throws Exception {

    spawn(
        RaftProjection.groupedWithin(
                id, new Numbers(5), () -> failingIf(group -> group.contains(3L)))
            .withGroup(5, LONG)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitOffset(5L);
    assertThat(seen).containsExactly(1L, 2L, 4L, 5L);
  }

  @Test
  @DisplayName("a stop does not wait for a retry, and does not skip its envelope")
  void stopDuringRetry() throws Exception {

    spawn(
        RaftProjection.atLeastOnce(id, new Numbers(3), () -> failingIf(it -> it == 2))
            .withRecoveryStrategy(HandlerRecoveryStrategy.retryAndSkip(1, LONG)));
    awaitReport(report -> report.lastFailure().isPresent());

    stopAll();

    assertThat(offsets()).isEqualTo(Map.of("1", 1L));
  }

  @Test
  @DisplayName("ProjectionManagement works, also during a back-off")
  void management() throws Exception {

    var management = ProjectionManagement.get(system);
    spawn(
        RaftProjection.atLeastOnce(id, new Numbers(3), () -> failingIf(it -> it == 2))
            .withRestartBackoff(LONG, LONG, 0));
    awaitReport(report -> report.lastFailure().isPresent());
    // Pekko drops a request until the behavior's subscription has reached its topic.
    awaitUntil(() ->
        await(
            management
                .isPaused(id)
                .thenApply(it -> true)
                .toCompletableFuture()
                .completeOnTimeout(false, 1, TimeUnit.SECONDS)));
    assertThat(await(management.<Long>getOffset(id))).contains(1L);

    await(management.updateOffset(id, 2L));
    awaitOffset(3L);
    await(management.pause(id));
    await(management.clearOffset(id));
    assertThat(await(management.isPaused(id))).isTrue();
    assertThat(await(management.getOffset(id))).isEmpty();
    await(management.resume(id));

    awaitOffset(1L);
    assertThat(seen).containsExactly(1L, 3L, 1L);
  }

  @Test
  @DisplayName("the observer sees each step, and a restart waits until the handler has stopped")
  void lifecycle() throws Exception {

    Supplier<Handler<Long>> handler =
        () ->
            new Handler<>() {
              @Override
              public CompletionStage<Done> process(Long number) {
                return seen.contains("failed")
                    ? completedFuture(Done.done())
                    : CompletableFuture.failedFuture(new IllegalStateException());
              }

              @Override
              public CompletionStage<Done> stop() {
                return stored
                    .state(Optional.empty())
                    .thenRun(() -> seen.add("handler stopped"))
                    .thenApply(done -> Done.done());
              }
            };
    spawn(
        RaftProjection.atLeastOnce(id, new Numbers(1), handler)
            .withRecoveryStrategy(HandlerRecoveryStrategy.retryAndFail(1, SHORT))
            .withStatusObserver(new Observer()));
    awaitOffset(1L);
    stopAll();

    assertThat(seen)
        .containsExactly(
            "started",
            "before",
            "error",
            "error",
            "handler stopped",
            "failed",
            "stopped",
            "started",
            "before",
            "after",
            "progress",
            "handler stopped",
            "stopped");
  }

  private final class Observer extends StatusObserver<Long> {
    @Override
    public void started(ProjectionId id) {
      seen.add("started");
    }

    @Override
    public void failed(ProjectionId id, Throwable cause) {
      seen.add("failed");
    }

    @Override
    public void stopped(ProjectionId id) {
      seen.add("stopped");
    }

    @Override
    public void beforeProcess(ProjectionId id, Long envelope) {
      seen.add("before");
    }

    @Override
    public void afterProcess(ProjectionId id, Long envelope) {
      seen.add("after");
    }

    @Override
    public void offsetProgress(ProjectionId id, Long envelope) {
      seen.add("progress");
    }

    @Override
    public void error(
        ProjectionId id, Long envelope, Throwable cause, HandlerRecoveryStrategy strategy) {
      seen.add("error");
    }
  }

  @Test
  @DisplayName("an initial offset is asked for once, and does not count after a rebuild")
  void initialOffset() throws Exception {

    var calls = new AtomicLong();
    var source =
        RaftProjection.withInitialOffset(
            new Numbers(2), () -> completedFuture(Optional.of(calls.incrementAndGet())));
    spawn(RaftProjection.atLeastOnce(id, source, this::recording));
    awaitOffset(2L);
    stopAll();
    spawn(RaftProjection.atLeastOnce(id, source, this::recording));

    clear(false);

    awaitOffset(2L);
    assertThat(seen).containsExactly(2L, 1L, 2L);
    assertThat(calls).hasValue(1);
  }

  @Test
  @DisplayName("an empty initial offset is remembered, so the former table can be removed")
  void emptyInitialOffset() throws Exception {
    var first = new Fixed();
    spawn(
        RaftProjection.atLeastOnce(
            id,
            RaftProjection.withInitialOffset(first, () -> completedFuture(Optional.empty())),
            this::recording));
    assertThat(await(first.begunAt)).isEmpty();
    stopAll();

    var withoutTable =
        RaftProjection.withInitialOffset(
            new Fixed("first"),
            () -> CompletableFuture.failedStage(new IllegalStateException("No such database")));
    spawn(RaftProjection.atLeastOnce(id, withoutTable, this::recording));

    assertThat(awaitReport(Report::hasEnded).lastFailure()).isEmpty();
    assertThat(seen).containsExactly("first");
  }

  @Test
  @DisplayName(
      "a running instance does not bring a dropped projection back, but joins a new one that does")
  void drop() throws Exception {

    spawn(RaftProjection.atLeastOnce(id, new Numbers(1), this::recording));
    awaitOffset(1L);

    clear(true);

    awaitUntil(() -> LocalInstances.get(system).reports().isEmpty());
    assertThat(await(stored.state(Optional.empty())).header().exists()).isFalse();
    assertThat(seen).containsExactly(1L);

    spawn(RaftProjection.atLeastOnce(ProjectionId.of(name, "2"), new Numbers(1), this::recording));
    awaitValue(this::offsets, Map.of("1", 1L, "2", 1L)::equals);
  }

  @Test
  @DisplayName("the abrupt end of a stream of the application is a failure like any other")
  void abruptEnd() throws Exception {

    var failure = new AbruptTerminationException(system.classicSystem().deadLetters());
    spawn(
        RaftProjection.atLeastOnce(
            id,
            new Numbers(1),
            () -> Handler.fromFunction(number -> CompletableFuture.failedFuture(failure))));

    assertThat(awaitFailure()).contains("AbruptTerminationException");
  }

  @Test
  @DisplayName(
      "a source that asks for its offsets again repeats nothing that a rival has committed")
  void rebalance() throws Exception {

    var envelope = partitions(Map.of("a", 1L));
    var readOffset = new CompletableFuture<Supplier<CompletionStage<Optional<Object>>>>();
    var delivery = new CompletableFuture<Object>();
    var slow =
        new Fixed() {
          @Override
          public CompletionStage<Source<Object, NotUsed>> source(
              Supplier<CompletionStage<Optional<Object>>> offset) {
            return offset
                .get()
                .thenApply(any ->
                    readOffset.complete(offset)
                        ? Source.completionStage(delivery)
                        : Source.empty());
          }
        };
    spawn(RaftProjection.atMostOnce(id, slow, this::recording));
    await(readOffset);
    spawn(
        RaftProjection.atMostOnce(
            ProjectionId.of(name, "2"), new Fixed(envelope), this::recording));
    awaitReport(Report::hasEnded);

    await(await(readOffset).get());
    delivery.complete(envelope);

    awaitReport(it -> it.key().equals(id.key()) && it.hasEnded());
    assertThat(seen).containsExactly(envelope);
  }

  /** A store that can lose its last writes, as in the recovery of a lost quorum. */
  private static final class ForgetfulStore implements TestClient {
    final List<EventRequest<?>> requests = new ArrayList<>();
    InMemoryEventGroup group = emptyGroup();

    static InMemoryEventGroup emptyGroup() {
      return new InMemoryEventGroup(ProjectionRules.DECIDER, 128 << 10, () -> 1_000_000);
    }

    synchronized void loseFromFirst(Class<?> kind) {
      var kept = requests.stream().takeWhile(it -> !kind.isInstance(it)).toList();
      requests.subList(kept.size(), requests.size()).clear();
      group = emptyGroup();
      kept.forEach(group::execute);
    }

    @Override
    public GroupLayout layout() {
      return new GroupLayout(1);
    }

    @Override
    public synchronized <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
      requests.add(request);
      return completedFuture(group.execute(request));
    }
  }

  @Test
  @DisplayName("an idle instance notices that the store has lost its commit, or a rebuild")
  void lostWrites() throws Exception {

    var store = new ForgetfulStore();
    stored = new StoredProjection(name, store, LONG);
    var projection = RaftProjection.atLeastOnce(id, new Numbers(1), this::recording);
    var running = ((StoreProjection<?, ?>) projection).run(system, stored);
    try {
      awaitOffset(1L);
      store.loseFromFirst(Commit.class);
      awaitOffset(1L);

      clear(false);
      awaitOffset(1L);
      store.loseFromFirst(Commit.class);
      awaitOffset(1L);
    } finally {
      await(PayloadCodec.toJava(running.stop()));
    }
  }

  @Test
  @DisplayName("Projection's test kit runs a projection whose handler is an actor")
  void testKit() throws Exception {

    Supplier<Handler<Long>> handler =
        () ->
            new ActorHandler<Long, Long>(
                Behaviors.receiveMessage(number -> {
                  seen.add(number);
                  return Behaviors.same();
                })) {
              @Override
              public CompletionStage<Done> process(ActorRef<Long> actor, Long number) {
                actor.tell(number);
                return completedFuture(Done.done());
              }
            };

    ProjectionTestKit.create(system)
        .run(
            RaftProjection.atLeastOnce(id, new Numbers(2), handler),
            Duration.ofMinutes(1),
            () -> assertThat(seen).containsExactly(1L, 2L));

    assertThat(offsets()).isEqualTo(Map.of("1", 2L));
  }
}
