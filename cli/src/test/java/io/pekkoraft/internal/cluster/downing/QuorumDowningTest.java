package io.pekkoraft.internal.cluster.downing;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.core.transport.node.NodeTraffic;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.store.plugin.EvictedNode;
import io.pekkoraft.tool.demo.NetworkPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests the quorum-based downing that {@code include "pekko-raft"} enables, on real nodes that run
 * Pekko's Cluster Sharding and a cluster singleton. The test kills nodes and breaks network links,
 * and checks that the shards and the singleton move to other nodes.
 */
@FullTier
class QuorumDowningTest {
  private static final EntityTypeKey<Notebook.Write> KEY =
      EntityTypeKey.create(Notebook.Write.class, "Note");
  private static final int ENTITIES = 30;

  private final NodeTraffic traffic = new NodeTraffic();

  /** By identity, because typed actor systems with the same name are equal. */
  private final Set<ActorSystem<?>> running = Collections.newSetFromMap(new IdentityHashMap<>());

  private final List<String> singletonEvents = new CopyOnWriteArrayList<>();

  private final Allocation allocation = new Allocation();

  /** Spreads the shards evenly, and rebalances only on request. */
  private static final class Allocation extends AbstractShardAllocationStrategy {
    private final AtomicReference<Address> nodeToEmpty = new AtomicReference<>();

    @Override
    public Future<ActorRef> allocateShard(
        ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> regions) {
      return Future.successful(
          Collections.min(
              regions.keySet(), Comparator.comparing(region -> regions.get(region).size())));
    }

    @Override
    public Future<Set<String>> rebalance(
        Map<ActorRef, IndexedSeq<String>> regions, Set<String> inProgress) {
      var node = nodeToEmpty.getAndSet(null);
      return Future.successful(
          regions.keySet().stream()
              .filter(region -> region.path().address().equals(node))
              .flatMap(region -> CollectionConverters.asJava(regions.get(region)).stream())
              .collect(Collectors.toSet()));
    }
  }

  private ActorSystem<?> start(PersistenceSystems systems, String name, String role) {
    var system =
        systems.startNode(
            name,
            role,
            """
            pekko-raft.downing.trust-refused-connections = off # the default
            # The lease must outlast the switch to a relay, which waits for node.unreachable-after.
            pekko-raft.downing.lease = 7s
            pekko.remote.artery.advanced.test-mode = on
            pekko.cluster.sharding.rebalance-interval = 500ms
            pekko.coordinated-shutdown.phases.before-service-unbind.timeout = 3m
            """);
    ClusterSharding.get(system)
        .init(
            Entity.of(KEY, entity -> new Notebook("Note|" + entity.getEntityId()))
                .withAllocationStrategy(allocation));
    ClusterSingleton.get(system)
        .init(
            SingletonActor.of(singleton(), "singleton")
                .withSettings(ClusterSingletonSettings.create(system).withRole("app")));
    running.add(system);
    return system;
  }

  private Behavior<String> singleton() {
    return Behaviors.setup(context -> {
      singletonEvents.add("started");
      return Behaviors.receive(String.class)
          .onSignal(
              PostStop.class,
              signal -> {
                singletonEvents.add("stopped");
                return Behaviors.same();
              })
          .build();
    });
  }

  private void awaitLeases() throws Exception {
    for (var system : running) {
      awaitUntil(() ->
          Cluster.get(system).selfMember().status() == MemberStatus.up()
              && DowningExtension.get(system).remainingLease().isPresent());
    }
  }

  private void cut(ActorSystem<?> one, ActorSystem<?> other) {
    NetworkPartition.isolate(one, Stream.of(other.address()));
    traffic.cut(one.address(), other.address());
  }

  private static CompletionStage<String> write(
      ActorSystem<?> system, int entity, Duration timeout, String... texts) {
    return ClusterSharding.get(system)
        .entityRefFor(KEY, "e" + entity)
        .ask(replyTo -> new Notebook.Write(List.of(texts), replyTo), timeout);
  }

  private void awaitAllEntities(ActorSystem<?> system) throws Exception {
    awaitUntil(() -> Cluster.get(system).state().members().size() == running.size());
    for (var entity : IntStream.range(0, ENTITIES).toArray()) {
      awaitValue(
          () ->
              await(
                  write(system, entity, Duration.ofSeconds(1)).exceptionally(Throwable::toString)),
          "x"::equals);
    }
  }

  @Test
  @DisplayName(
      "shards and a singleton move after a kill, a partition and a cut link; a node that stops"
          + " late is fenced; a leave evicts no node")
  void failsOver(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory, traffic.setup())) {
      var coordinator = start(systems, "n1", "store");
      var client = start(systems, "n2", "store");
      start(systems, "n3", "store");
      var isolated = start(systems, "a1", "app");
      awaitUntil(() -> !singletonEvents.isEmpty());
      var leaving = start(systems, "a2", "app");
      var cutOff = start(systems, "b1", "other");
      awaitLeases();
      for (var entity = 0; entity < ENTITIES; entity++) {
        await(write(client, entity, Notebook.TIMEOUT, "x"));
      }
      var placement = Node.get(client).placement();
      var victims =
          Stream.of(coordinator, isolated, cutOff)
              .map(system -> Node.get(system).placement().incarnation().orElseThrow())
              .toList();
      var oldEntity = EvictedNode.startEntity(cutOff, "Evicted|1");
      var mayStop = new CompletableFuture<Done>();
      CoordinatedShutdown.get(cutOff)
          .addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "stop-late", () -> mayStop);

      running.remove(coordinator);
      NetworkPartition.isolate(coordinator, running.stream().map(ActorSystem::address));
      RaftNode.get(coordinator).disconnect();
      coordinator.terminate();
      awaitAllEntities(client);

      running.remove(isolated);
      running.forEach(other -> cut(isolated, other));
      cut(cutOff, client);
      running.remove(cutOff);
      allocation.nodeToEmpty.set(isolated.address());
      assertThat(client.settings().config().getDuration("pekko.cluster.sharding.handoff-timeout"))
          .as("how long a rebalance from the failed node holds its shards")
          .hasSeconds(15);
      awaitAllEntities(client);
      assertThat(awaitValue(() -> singletonEvents, events -> events.size() >= 3))
          .containsExactly("started", "stopped", "started");
      traffic.heal();
      EvictedNode.assertFenced(oldEntity, cutOff, client, "Evicted|1");
      mayStop.complete(Done.done());
      for (var evicted : List.of(isolated, cutOff)) {
        await(evicted.getWhenTerminated());
        assertThat(CoordinatedShutdown.get(evicted).getShutdownReason())
            .contains(CoordinatedShutdown.clusterDowningReason());
      }

      running.remove(leaving);
      await(CoordinatedShutdown.get(leaving).runAll(CoordinatedShutdown.unknownReason()));
      awaitAllEntities(client);
      assertThat(placement.evictions())
          .extracting(Eviction::node)
          .containsExactlyInAnyOrderElementsOf(victims);
      assertThat(placement.evictions())
          .extracting(Eviction::reason)
          .containsExactlyInAnyOrder(Reason.LEASE_EXPIRED, Reason.LEASE_EXPIRED, Reason.LINK_CUT);
    }
  }
}
