package io.pekkoraft.internal.cluster.downing;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.cluster.downing.rules.RemovalPermit;
import io.pekkoraft.internal.core.common.pekko.ExclusiveActors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link RemovalMailbox}, {@link StopDeadline} and {@link LeaveDeadline} against the real
 * Pekko Cluster, whose internals they use. The rest of the library does not run.
 */
@FullTier
class DownedMemberTest {
  private static final EntityTypeKey<Runnable> KEY = EntityTypeKey.create(Runnable.class, "Task");
  private static final Behavior<Runnable> RUNNER =
      Behaviors.receiveMessage(task -> {
        task.run();
        return Behaviors.same();
      });

  private final List<ActorSystem<?>> systems = new ArrayList<>();

  private ActorSystem<?> join() throws Exception {
    var include = ConfigFactory.parseResources("pekko-raft-cluster.conf");
    var config =
        ConfigFactory.parseString(
                """
                pekko.actor.provider = cluster
                pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                pekko.cluster { jmx.enabled = off, gossip-interval = 100ms, downing-provider-class = "" }
                pekko.cluster.periodic-tasks-initial-delay = 100ms
                """)
            .withFallback(include.withOnlyPath("pekko.cluster"))
            .withFallback(include.withOnlyPath("pekko.actor.mailbox.raft-removal"))
            .withFallback(include.withOnlyPath("pekko.actor.deployment.\"/cluster/core/daemon\""));
    var system = ActorSystem.create(Behaviors.empty(), "app", config);
    systems.add(system);
    var cluster = Cluster.get(system);
    cluster.join(systems.getFirst().address());
    awaitUntil(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    return system;
  }

  @AfterEach
  void stop() throws Exception {
    systems.forEach(ActorSystem::terminate);
    for (var system : systems) {
      await(system.getWhenTerminated());
    }
  }

  @Test
  @DisplayName("Pekko removes a member that has downed itself only when the permit allows it")
  void removalWaitsForPermit() throws Exception {
    var leader = join();
    var victim = Cluster.get(join());
    var cluster = Cluster.get(leader);
    var refusals = new AtomicInteger();
    DowningExtension.get(leader).setRemovalPermit((_, _) -> refusals.incrementAndGet() < 0);
    awaitUntil(() -> cluster.failureDetector().isMonitoring(victim.selfAddress()));

    victim.down(victim.selfAddress());
    awaitUntil(() ->
        cluster
            .state()
            .members()
            .forall(member ->
                member.equals(cluster.selfMember())
                    || member.status().equals(MemberStatus.down())));
    QuorumFailureDetector.override(
        cluster.system().eventStream(), Map.of(victim.selfAddress().toString(), false));
    awaitUntil(() -> refusals.get() >= 5 || cluster.state().members().size() == 1);
    assertThat(cluster.state().members().size()).isEqualTo(2);

    DowningExtension.get(leader)
        .setRemovalPermit(RemovalPermit.of(Set.of(victim.selfUniqueAddress().longUid()), false));
    awaitUntil(() -> cluster.state().members().size() == 1);
  }

  @Test
  @DisplayName("a graceful leave needs no permit")
  void leaveIsNotDelayed() throws Exception {
    var leader = join();
    var leaving = Cluster.get(join());
    DowningExtension.get(leader).setRemovalPermit(RemovalPermit.of(Set.of(), false));

    leaving.leave(leaving.selfAddress());

    awaitUntil(() -> Cluster.get(leader).state().members().size() == 1);
  }

  @Test
  @DisplayName("an entity that is blocked when its node is downed misses the deadline")
  void blockedEntity() throws Exception {
    var system = join();
    var missed = new CompletableFuture<String>();
    StopDeadline.watch(system.classicSystem(), Duration.ZERO, missed::complete);
    var sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(KEY, _ -> RUNNER));
    var started = new CompletableFuture<Boolean>();
    var released = new CompletableFuture<Boolean>();
    try {
      sharding
          .entityRefFor(KEY, "blocked")
          .tell(() -> {
            started.complete(true);
            released.join();
          });
      await(started);
      // The shard gets another child, which waits for the entities to stop and is not one itself.
      var classic = system.classicSystem();
      classic
          .actorSelection("/system/sharding/Task")
          .tell(ShardRegion.gracefulShutdownInstance(), null);
      var stopper = classic.actorSelection("/system/sharding/Task/*/HandOffStopper");
      awaitUntil(
          () -> await(stopper.resolveOne(Duration.ofMillis(100)).handle((ref, _) -> ref != null)));

      Cluster.get(system).down(system.address());

      assertThat(await(missed)).endsWith("/blocked");
    } finally {
      released.complete(true);
    }
  }

  /** Starts the singleton on the oldest member, and returns once it has begun to run the task. */
  private void runInSingleton(Runnable task) throws Exception {
    var started = new CompletableFuture<Boolean>();
    systems.stream()
        .map(system -> ClusterSingleton.get(system).init(SingletonActor.of(RUNNER, "runner")))
        .toList()
        .getFirst()
        .tell(() -> {
          started.complete(true);
          task.run();
        });
    await(started);
  }

  /** Starts a second member, which removes only members that have confirmed their exit. */
  private Cluster joinSuccessor() throws Exception {
    var successor = join();
    DowningExtension.get(successor).setRemovalPermit(RemovalPermit.of(Set.of(), false));
    return Cluster.get(successor);
  }

  @Test
  @DisplayName("a node that leaves with a blocked singleton stays a member and misses the deadline")
  void blockedWhileLeaving() throws Exception {
    var leaving = join().classicSystem();
    var successor = joinSuccessor();
    var missed = new CompletableFuture<String>();
    StopDeadline.watch(leaving, Duration.ZERO, missed::complete);
    LeaveDeadline.enforce(leaving, Duration.ZERO);
    var released = new CompletableFuture<Boolean>();
    try {
      runInSingleton(released::join);

      CoordinatedShutdown.get(leaving).runAll(CoordinatedShutdown.unknownReason());

      awaitUntil(() -> missed.isDone() || successor.state().members().size() == 1);
      assertThat(successor.state().members().size()).isEqualTo(2);
      assertThat(await(missed)).endsWith("/runner");
    } finally {
      released.complete(true);
    }
  }

  @Test
  @DisplayName("a leaving node waits for the handover of a singleton only if a member stays")
  void handover() throws Exception {
    var leaving = join().classicSystem();
    runInSingleton(() -> {});
    await(LeaveDeadline.awaitHandover(leaving, Duration.ofHours(1)));

    var successor = joinSuccessor();
    runInSingleton(() -> {});
    var handedOver = LeaveDeadline.awaitHandover(leaving, Duration.ofHours(1));
    assertThat(handedOver).isNotDone();
    // The wait polls with the system's scheduler, so the system must not terminate before it ends.
    var shutdown = CoordinatedShutdown.get(leaving);
    shutdown.addTask(CoordinatedShutdown.PhaseClusterExiting(), "handover", () -> handedOver);
    shutdown.runAll(CoordinatedShutdown.unknownReason());

    await(handedOver);
    awaitUntil(() -> successor.state().members().size() == 1);
  }

  @Test
  @DisplayName("a singleton counts as running until it stops, unlike Pekko's own singletons")
  void singleton() throws Exception {
    var system = join();
    ClusterSharding.get(system).init(Entity.of(KEY, _ -> RUNNER));
    var proxy = ClusterSingleton.get(system).init(SingletonActor.of(RUNNER, "runner"));
    var started = new CompletableFuture<Boolean>();
    proxy.tell(() -> started.complete(true));
    await(started);
    assertThat(ExclusiveActors.anyRunning(system.classicSystem()).orElseThrow().name())
        .isEqualTo("runner");

    proxy.tell(() -> {
      throw new IllegalStateException("The failure stops the singleton.");
    });

    awaitUntil(() -> ExclusiveActors.anyRunning(system.classicSystem()).isEmpty());
  }
}
