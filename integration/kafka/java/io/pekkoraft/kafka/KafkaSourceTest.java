package io.pekkoraft.kafka;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.kafka.ConsumerSettings;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Projections over a topic, while instances join and leave its consumer group. */
class KafkaSourceTest {
  private static final int PARTITIONS = 4;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private static Broker broker;
  private static ActorSystem<Void> system;

  /** How a consumer group moves its partitions. */
  enum Protocol {
    EAGER(Map.of("heartbeat.interval.ms", "200")),
    COOPERATIVE(
        Map.of(
            "heartbeat.interval.ms",
            "200",
            "partition.assignment.strategy",
            CooperativeStickyAssignor.class.getName())),
    CONSUMER(Map.of("group.protocol", "consumer"));

    final Map<String, String> properties;

    Protocol(Map<String, String> properties) {
      this.properties = properties;
    }
  }

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    var config =
        """
        include "pekko-raft-persistence"
        include "pekko-raft-test"
        pekko.projection.restart-backoff { min-backoff = 100ms, max-backoff = 1s }
        """;
    system =
        ActorSystem.create(
            Behaviors.empty(), "test", ConfigFactory.load(ConfigFactory.parseString(config)));
    broker = new Broker(directory);
  }

  @AfterAll
  static void stop() throws Exception {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().get();
    broker.close();
  }

  /** The settings of the guide. */
  private static ConsumerSettings<String, String> settings(String group) {
    return ConsumerSettings.create(system, new StringDeserializer(), new StringDeserializer())
        .withBootstrapServers(broker.address)
        .withGroupId(group)
        .withProperty("auto.offset.reset", "earliest")
        .withProperty("isolation.level", "read_committed")
        .withStopTimeout(Duration.ZERO);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a view counts each record once, while partitions stay, move and come back")
  void view(Protocol protocol) throws Exception {
    var name = "view-" + protocol;
    var view = View.of(name, Long.class);
    var topic = new Topic(name, protocol);

    topic.rebalance(
        key ->
            RaftProjection.exactlyOnce(
                ProjectionId.of(name, key),
                topic.provider(),
                view,
                (rows, record) -> {
                  rows.update("count", 0L, count -> count + 1);
                  rows.update("last of " + record.key(), 0L, last -> Long.valueOf(record.value()));
                }),
        partition -> row(view, "last of " + partition));

    assertEquals(topic.written * PARTITIONS, row(view, "count"));
  }

  private static long row(View<Long> view, String key) {
    return ViewReader.of(system, view).get(key).toCompletableFuture().join().orElse(0L);
  }

  @Test
  @DisplayName(
      "an at-least-once handler gets each record, and no partition from its beginning again")
  void atLeastOnce() throws Exception {
    var topic = new Topic("mail", Protocol.EAGER);
    var calls = new ConcurrentHashMap<String, Integer>();
    var last = new ConcurrentHashMap<Integer, Long>();
    Handler<ConsumerRecord<String, String>> handler =
        Handler.fromFunction(
            record -> {
              calls.merge(record.key() + "/" + record.value(), 1, Integer::sum);
              last.merge(record.partition(), Long.valueOf(record.value()), Math::max);
              return completedStage(Done.done());
            });

    topic.rebalance(
        key ->
            RaftProjection.atLeastOnce(
                    ProjectionId.of("mail", key), topic.provider(), () -> handler)
                .withSaveOffset(1, Duration.ofMillis(10)),
        partition -> last.getOrDefault(partition, 0L));

    assertEquals(topic.written * PARTITIONS, calls.size());
    var firstRecords = IntStream.range(0, PARTITIONS).mapToObj(it -> calls.get(it + "/1"));
    assertEquals(List.of(1, 1, 1, 1), firstRecords.toList());
  }

  @Test
  @DisplayName("a consumer that would jump to the end of a partition is refused, with the setting")
  void latest() throws Exception {
    var source =
        new TopicProvider(settings("latest").withProperty("auto.offset.reset", "latest"), "latest");

    var instance = spawnCounter("latest", source);

    awaitFailure("latest", "auto.offset.reset");
    instance.tell(ProjectionBehavior.stopMessage());
  }

  @Test
  @DisplayName("a consumer that would deliver aborted transactions is refused, with the setting")
  void uncommitted() throws Exception {
    var settings = settings("uncommitted").withProperty("isolation.level", "read_uncommitted");

    var instance = spawnCounter("uncommitted", new TopicProvider(settings, "uncommitted"));

    awaitFailure("uncommitted", "read_committed");
    instance.tell(ProjectionBehavior.stopMessage());
  }

  @Test
  @DisplayName("a consumer that would begin at the committed offsets of its group is refused")
  void committedOffsets() throws Exception {
    var topic = new Topic("committed", Protocol.EAGER);
    topic.append();
    broker.commit(topic.name, topic.name, 10);

    var instance = spawnCounter(topic.name, topic.provider());

    awaitFailure(topic.name, "has committed offsets");
    instance.tell(ProjectionBehavior.stopMessage());
  }

  @Test
  @DisplayName("records are refused if the settings of their consumer can't be found")
  void hiddenSettings() throws Exception {
    var topic = new Topic("hidden", Protocol.EAGER);
    topic.append();

    var hiding =
        new SourceProvider<MergeableOffset<Long>, ConsumerRecord<String, String>>() {
          @Override
          public CompletionStage<Source<ConsumerRecord<String, String>, NotUsed>> source(
              Supplier<CompletionStage<Optional<MergeableOffset<Long>>>> offset) {
            return topic.provider().source(offset);
          }

          @Override
          public MergeableOffset<Long> extractOffset(ConsumerRecord<String, String> record) {
            return topic.provider().extractOffset(record);
          }

          @Override
          public long extractCreationTime(ConsumerRecord<String, String> record) {
            return record.timestamp();
          }
        };

    var instance = spawnCounter(topic.name, hiding);

    awaitFailure(topic.name, "in a field");
    instance.tell(ProjectionBehavior.stopMessage());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("a view whose topic is created anew says that it is incomplete")
  void newTopic(boolean keepsRunning) throws Exception {
    var topic = new Topic("anew-" + keepsRunning, Protocol.EAGER);
    var instance = spawnCounter(topic.name, topic.provider());
    topic.append();
    awaitUntil(() -> row(View.of(topic.name, Long.class), "count") == topic.written * PARTITIONS);
    if (!keepsRunning) {
      instance.tell(ProjectionBehavior.stopMessage());
      awaitUntil(() -> status(topic.name).state() == ProjectionStatus.State.STOPPED);
    }

    broker.deleteTopic(topic.name);
    broker.createTopic(topic.name, PARTITIONS);
    broker.append(topic.name, PARTITIONS, List.of("1"));
    instance = keepsRunning ? instance : spawnCounter(topic.name, topic.provider());

    awaitFailure(topic.name, "re-created");
    assertTrue(status(topic.name).isIncomplete());
    instance.tell(ProjectionBehavior.stopMessage());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("a view that has lost records to retention cannot be read until that is accepted")
  void retention(boolean isBeforeStart) throws Exception {
    var topic = new Topic("expired-" + isBeforeStart, Protocol.EAGER);
    var view = View.of(topic.name, Long.class);
    var instance = spawnCounter(topic.name, topic.provider());
    topic.append();
    awaitUntil(() -> row(view, "count") == topic.written * PARTITIONS);
    instance.tell(ProjectionBehavior.stopMessage());
    awaitUntil(() -> status(topic.name).state() == ProjectionStatus.State.STOPPED);

    topic.append();
    Runnable expire = () -> broker.deleteRecords(topic.name);
    var provider = topic.provider();
    if (isBeforeStart) {
      expire.run();
    } else {
      provider.beforeOpening =
          () -> {
            expire.run();
            topic.append();
          };
    }
    instance = spawnCounter(topic.name, provider);

    awaitUntil(() -> status(topic.name).isIncomplete());
    assertThrows(CompletionException.class, () -> row(view, "count"));
    RaftStore.get(system).projections().acceptGap(topic.name).toCompletableFuture().get();
    topic.append();
    awaitUntil(() -> row(view, "count") == topic.written * PARTITIONS - 20);
    instance.tell(ProjectionBehavior.stopMessage());
  }

  private static ActorRef<ProjectionBehavior.Command> spawnCounter(
      String name, SourceProvider<MergeableOffset<Long>, ConsumerRecord<String, String>> source) {
    return spawn(
        RaftProjection.exactlyOnce(
            ProjectionId.of(name, "1"),
            source,
            View.of(name, Long.class),
            (rows, record) -> rows.update("count", 0L, count -> count + 1)));
  }

  private static ProjectionStatus status(String name) throws Exception {
    return RaftStore.get(system).projections().status(name).toCompletableFuture().get();
  }

  private static void awaitFailure(String name, String text) throws Exception {
    awaitUntil(
        () ->
            status(name).instances().stream()
                .flatMap(it -> it.lastFailure().flatMap(last -> last.text()).stream())
                .anyMatch(it -> it.contains(text)));
  }

  /** A topic whose partitions each have the values 1, 2, 3 and so on, and its consumer group. */
  private static final class Topic {
    final String name;
    final Protocol protocol;
    volatile long written;

    Topic(String name, Protocol protocol) throws Exception {
      this.name = name;
      this.protocol = protocol;
      broker.createTopic(name, PARTITIONS);
    }

    TopicProvider provider() {
      // A fetch that waits for long could outlast the look-up of the offsets, and hide a replay.
      var settings = settings(name).withProperty("fetch.max.wait.ms", "50");
      return new TopicProvider(settings.withProperties(protocol.properties), name);
    }

    /**
     * Lets a second instance join and leave, first without writes and then under load.
     *
     * @param lastValue the last value of a partition that the projection has processed
     */
    void rebalance(Function<String, Projection<?>> instance, IntFunction<Long> lastValue)
        throws Exception {
      var first = spawn(instance.apply("1"));
      appendAndAwait(lastValue);
      for (var isLoaded : List.of(false, true)) {
        var second = spawn(instance.apply("2"));
        awaitMembers(2, isLoaded);
        appendAndAwait(lastValue);
        second.tell(ProjectionBehavior.stopMessage());
        awaitMembers(1, isLoaded);
        appendAndAwait(lastValue);
      }
      first.tell(ProjectionBehavior.stopMessage());
    }

    private void awaitMembers(int members, boolean isLoaded) throws Exception {
      awaitUntil(
          () -> {
            if (isLoaded) {
              append();
            }
            return broker.isStable(name, members, PARTITIONS);
          });
    }

    private void appendAndAwait(IntFunction<Long> lastValue) throws Exception {
      append();
      awaitUntil(
          () -> IntStream.range(0, PARTITIONS).allMatch(it -> lastValue.apply(it) == written));
    }

    private void append() {
      var values = IntStream.range(0, 20).mapToObj(it -> Long.toString(++written));
      broker.append(name, PARTITIONS, values.toList());
    }
  }

  private static final AtomicInteger ACTORS = new AtomicInteger();

  private static ActorRef<ProjectionBehavior.Command> spawn(Projection<?> projection) {
    var name = "projection-" + ACTORS.incrementAndGet();
    return system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
  }

  /** A request may fail until its projection or its consumer group exists. */
  private static void awaitUntil(Callable<Boolean> condition) throws Exception {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    Exception failure = null;
    while (System.nanoTime() - deadline < 0) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (ExecutionException e) {
        failure = e;
      }
      Thread.sleep(20); // The interval of the polls.
    }
    throw new AssertionError("The condition did not hold within " + TIMEOUT, failure);
  }
}
