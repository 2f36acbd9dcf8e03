package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.delivery.ConsumerController.SequencedMessage;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.delivery.ShardingProducerController;
import org.apache.pekko.cluster.sharding.typed.delivery.ShardingProducerController.RequestNext;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceInit;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.ReplicaId;
import org.apache.pekko.persistence.typed.ReplicationId;
import org.apache.pekko.persistence.typed.delivery.EventSourcedProducerQueue;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.ReplicatedEventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.ReplicatedEventSourcing;
import org.apache.pekko.persistence.typed.javadsl.ReplicationContext;
import org.apache.pekko.serialization.JSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the replicated plugins with the Pekko modules that build on Pekko Persistence, such as
 * reliable delivery, remembered entities in Cluster Sharding, and Replicated Event Sourcing.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class PekkoModulesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SETTINGS =
      """
      b.journal = ${pekko-raft.persistence.journal} { namespace = b }
      b.snapshots = ${pekko-raft.persistence.snapshot-store} { namespace = b }
      b.query = ${pekko-raft.persistence.query} { write-plugin = b.journal }
      pekko.actor {
        serializers.orders = "io.pekkoraft.internal.store.plugin.PekkoModulesTest$PausingSerializer"
        serialization-bindings."io.pekkoraft.internal.store.plugin.PekkoModulesTest$Order" = orders
      }
      """;

  @AutoClose private PersistenceSystems systems;
  private ActorSystem<Void> system;

  record Order(String text) {}

  /** Holds each write until {@link #pause} completes. */
  public static final class PausingSerializer extends JSerializer {
    private static volatile CompletableFuture<Boolean> pause;

    @Override
    public int identifier() {
      return 9002;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object order) {
      pause.join();
      return ((Order) order).text().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      return new Order(new String(bytes, StandardCharsets.UTF_8));
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    systems = new PersistenceSystems(directory);
    system = systems.start("data", SETTINGS);
    await(Notebook.write(system, "Warm|1", "a"));
  }

  /** A sharding producer with its durable queue. */
  private final class Producer {
    final TestProbe<ShardingEnvelope<SequencedMessage<Order>>> region = TestProbe.create(system);
    final TestProbe<RequestNext<Order>> requests = TestProbe.create(system);
    final ActorRef<ShardingProducerController.Command<Order>> controller;

    Producer(String id, String settings) {
      var config =
          ConfigFactory.parseString(settings)
              .atPath("durable-queue")
              .withFallback(
                  system
                      .settings()
                      .config()
                      .getConfig("pekko.reliable-delivery.sharding.producer-controller"));
      var queue = EventSourcedProducerQueue.<Order>create(PersistenceId.ofUniqueId(id));
      controller =
          system.systemActorOf(
              ShardingProducerController.create(
                  Order.class,
                  id,
                  region.ref(),
                  Optional.of(queue),
                  ShardingProducerController.Settings$.MODULE$.create(config)),
              "producer-" + UUID.randomUUID(),
              Props.empty());
      controller.tell(new ShardingProducerController.Start<>(requests.ref()));
    }

    void send(String... texts) {
      var next = requests.receiveMessage(TIMEOUT).sendNextTo();
      List.of(texts).forEach(text -> next.tell(new ShardingEnvelope<>("1", new Order(text))));
    }

    String firstDelivered() {
      return ((Order) region.receiveMessage(TIMEOUT).message().message()).text();
    }
  }

  @Test
  @DisplayName("a write that takes 4 s costs no message of reliable delivery")
  void reliableDelivery() {
    PausingSerializer.pause = new CompletableFuture<>();
    var producer = new Producer("paused", "");

    producer.send("a", "b");
    PausingSerializer.pause.completeOnTimeout(true, 4, TimeUnit.SECONDS);

    assertThat(producer.firstDelivered()).isEqualTo("a");
  }

  @Test
  @DisplayName(
      "a producer stops instead of repeating a write, and its successor delivers the message")
  void longOutage() {
    PausingSerializer.pause = new CompletableFuture<>();
    var producer = new Producer("stalled", "request-timeout = 10s");

    producer.send("a", "b");
    try {
      producer.region.expectTerminated(producer.controller, TIMEOUT);
    } finally {
      PausingSerializer.pause.complete(true);
    }

    assertThat(new Producer("stalled", "").firstDelivered()).isEqualTo("a");
  }

  @Test
  @DisplayName("settings with which reliable delivery would lose messages are refused")
  void losingSettings() {
    for (var queue : ReliableDeliveryCheck.QUEUES) {
      for (var setting : List.of(queue + ".retry-attempts = 2", queue + ".request-timeout = 60s")) {
        assertThatThrownBy(() -> systems.start("refused", setting))
            .hasMessageContainingAll(setting, "lose messages");
      }
    }
    assertThatThrownBy(() -> systems.start("refused", "pekko-raft.persistence.timeout = 3s"))
        .hasMessageContaining("lose messages");
  }

  @Test
  @DisplayName(
      "the includes shorten no timeout after which a shard with remembered entities restarts")
  void shardTimeouts() {
    for (var timeout : List.of("waiting-for-state-timeout", "updating-state-timeout")) {
      var key = "pekko.cluster.sharding." + timeout;
      assertThat(ConfigFactory.load("pekko-raft").getDuration(key))
          .isGreaterThanOrEqualTo(ConfigFactory.defaultReference().getDuration(key));
    }
  }

  @Test
  @DisplayName("remembered entities start without a message after a restart of the cluster")
  void rememberedEntities() throws Exception {
    var key = EntityTypeKey.create(String.class, "Remembered");
    var ids = IntStream.range(0, 200).mapToObj(Integer::toString).toList();
    var settings =
        """
        include classpath("pekko-raft")
        pekko-raft.placement.replicas = 1
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
        pekko.cluster.sharding { remember-entities = on, remember-entities-store = eventsourced }
        pekko.cluster.sharding.number-of-shards = 4
        """
            .formatted(FreePorts.next());
    for (var addressed : List.of(ids, List.<String>of())) {
      var node = systems.start("remembered", settings);
      var started = ConcurrentHashMap.<String>newKeySet();
      var region =
          ClusterSharding.get(node)
              .init(
                  Entity.of(
                      key,
                      entity -> {
                        started.add(entity.getEntityId());
                        return Behaviors.ignore();
                      }));
      awaitUntil(() -> {
        addressed.forEach(id -> region.tell(new ShardingEnvelope<>(id, "start")));
        return started.containsAll(ids);
      });
      PersistenceSystems.stop(node);
    }
  }

  @Test
  @DisplayName("PersistenceInit completes")
  void persistenceInit() throws Exception {
    await(PersistenceInit.initializeDefaultPlugins(system, TIMEOUT));
  }

  /** Reports each event that it applies. */
  private static final class Replica
      extends ReplicatedEventSourcedBehavior<String, String, String> {
    private final ConcurrentLinkedQueue<String> applied;

    Replica(ReplicationContext context, ConcurrentLinkedQueue<String> applied) {
      super(context);
      this.applied = applied;
    }

    @Override
    public String journalPluginId() {
      return replica().equals("b") ? "b.journal" : PluginSections.JOURNAL;
    }

    @Override
    public String snapshotPluginId() {
      return replica().equals("b") ? "b.snapshots" : "";
    }

    private String replica() {
      return getReplicationContext().replicaId().id();
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String, String, String> commandHandler() {
      return (state, text) -> Effect().persist(text);
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return (state, text) -> {
        applied.add(replica() + " has " + text);
        return state;
      };
    }
  }

  private ActorRef<String> replica(String name, ConcurrentLinkedQueue<String> applied) {
    return system.systemActorOf(
        ReplicatedEventSourcing.perReplicaJournalConfig(
            new ReplicationId("Replicated", "1", new ReplicaId(name)),
            Map.of(
                new ReplicaId("a"), "pekko-raft.persistence.query", new ReplicaId("b"), "b.query"),
            context -> new Replica(context, applied)),
        "replica-" + name,
        Props.empty());
  }

  @Test
  @DisplayName("Replicated Event Sourcing exchanges events between two namespaces")
  void replicatedEventSourcing() throws Exception {
    var applied = new ConcurrentLinkedQueue<String>();
    replica("a", applied).tell("x");
    replica("b", applied).tell("y");

    awaitUntil(() -> applied.size() >= 4);
    assertThat(applied).containsExactlyInAnyOrder("a has x", "a has y", "b has x", "b has y");
  }
}
