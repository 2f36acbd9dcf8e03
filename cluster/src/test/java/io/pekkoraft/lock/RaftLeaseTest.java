package io.pekkoraft.lock;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.coordination.lease.LeaseUsageSettings;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.concurrent.duration.FiniteDuration;

/**
 * Tests {@link RaftLease}, the implementation of Pekko's lease API, on real actor systems. The
 * tests call the API directly, and also through Cluster Singleton and Cluster Sharding.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class RaftLeaseTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final String ONE_NODE_CLUSTER =
      """
      pekko.actor.provider = cluster
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.cluster {
        jmx.enabled = off
        sharding { use-lease = "pekko-raft.lease", lease-retry-interval = 100ms }
      }
      """;

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  "pekko-raft { client.timeout = 40s, lease.heartbeat-timeout = 2 minutes }")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
  private final RaftGroup group =
      RaftGroup.spawn(kit.system(), "locks", PeerId.setOf("p1", "p2", "p3"), Locks::stateMachine);
  private final List<ActorSystem<?>> systems = new ArrayList<>();

  @AfterAll
  void shutdown() {
    systems.forEach(ActorTestKit::shutdown);
    kit.shutdownTestKit();
  }

  private ActorSystem<?> system(String settings) {
    var config = ConfigFactory.parseString(settings).withFallback(kit.system().settings().config());
    var system = ActorSystem.create(Behaviors.empty(), "shop", config);
    systems.add(system);
    return system;
  }

  private ActorSystem<?> clusterOfItsOwn(Locks locks) {
    var system = system(ONE_NODE_CLUSTER);
    RaftLease.init(system, locks);
    Cluster.get(system).manager().tell(Join.create(Cluster.get(system).selfMember().address()));
    return system;
  }

  private static void startSingleton(ActorSystem<?> system, Behavior<String> behavior) {
    var lease = new LeaseUsageSettings("pekko-raft.lease", FiniteDuration.apply(100, "ms"));
    var settings = ClusterSingletonSettings.create(system).withLeaseSettings(lease);
    ClusterSingleton.get(system).init(SingletonActor.of(behavior, "job").withSettings(settings));
  }

  private static Lease lease(ActorSystem<?> system, String name, String owner) {
    return LeaseProvider.get(Adapter.toClassic(system)).getLease(name, "pekko-raft.lease", owner);
  }

  private static Behavior<String> reporting(String name, TestProbe<String> events) {
    return Behaviors.setup(context -> {
      events.ref().tell(name + " starts");
      return Behaviors.receive(String.class)
          .onAnyMessage(message -> Behaviors.same())
          .onSignal(
              PostStop.class,
              signal -> {
                events.ref().tell(name + " stops");
                return Behaviors.same();
              })
          .build();
    });
  }

  @Test
  @DisplayName(
      "of two clusters, one runs the singleton; it outlasts an election, and it and a shard stop at"
          + " a loss")
  void splitBrain() throws Exception {
    var events = kit.createTestProbe(String.class);
    var secondLocks = Locks.start(kit.system(), group);
    var first = clusterOfItsOwn(Locks.start(kit.system(), group));
    startSingleton(first, reporting("first", events));
    events.expectMessage(PATIENCE, "first starts");
    var second = clusterOfItsOwn(secondLocks);
    startSingleton(second, reporting("second", events));
    var key = EntityTypeKey.create(String.class, "entity");
    ClusterSharding.get(second).init(Entity.of(key, context -> reporting("entity", events)));
    ClusterSharding.get(second).entityRefFor(key, "1").tell("start");
    events.expectMessage(PATIENCE, "entity starts");

    awaitUntil(() -> await(group.admin().transferLeadership().handle((to, e) -> e == null)));
    events.expectNoMessage(Duration.ofMillis(500));

    // Pekko releases the lease when the node begins to leave, and then stops the singleton.
    Cluster.get(first).manager().tell(Leave.create(Cluster.get(first).selfMember().address()));
    assertThat(events.receiveSeveralMessages(2, PATIENCE))
        .containsExactlyInAnyOrder("first stops", "second starts");

    await(secondLocks.close());
    assertThat(events.receiveSeveralMessages(2, PATIENCE))
        .containsExactlyInAnyOrder("second stops", "entity stops");
  }

  @Test
  @DisplayName("a lease can be acquired again by its owner, and its operations keep their order")
  void contract() throws Exception {
    var system = system("");
    var mine = lease(system, "contract", "me");
    var theirs = lease(system, "contract", "them");
    assertThatThrownBy(() -> await(mine.acquire())).hasMessageContaining("RaftLease.init");
    var locks = Locks.start(kit.system(), group);
    RaftLease.init(system, locks);

    var both = List.of(mine.acquire(), mine.acquire());
    assertThat(List.of(await(both.get(0)), await(both.get(1)))).containsOnly(true);
    assertThat(await(theirs.acquire())).isFalse();
    assertThat(await(theirs.release())).isTrue();
    awaitUntil(() -> await(group.admin().transferLeadership().handle((to, e) -> e == null)));
    assertThat(mine.checkLease()).isTrue();
    assertThat(theirs.checkLease()).isFalse();

    mine.release();
    mine.acquire();
    assertThat(await(mine.release())).isTrue();
    assertThat(mine.checkLease()).isFalse();
    var loss = new CompletableFuture<Optional<Throwable>>();
    assertThat(await(theirs.acquire(loss::complete))).isTrue();

    locks.close();
    assertThat(await(loss)).containsInstanceOf(LockException.class);
    assertThat(theirs.checkLease()).isFalse();
    await(theirs.release());
    assertThat(await(locks.contenders("contract"))).as("a lost lease must expire").hasSize(1);
  }

  @Test
  @DisplayName("the split brain resolver's lease-majority is refused, with the alternative")
  void leaseMajority() {
    var system =
        system(
            """
            pekko.cluster.split-brain-resolver {
              active-strategy = lease-majority
              lease-majority.lease-implementation = "pekko-raft.lease"
            }
            """);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> RaftLease.init(system, Locks.start(kit.system(), group)))
        .withMessageContaining("Use the downing");
    assertThatThrownBy(() -> lease(system, "shop-pekko-sbr", "me"))
        .hasStackTraceContaining("Use the downing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"singleton", "sharding.coordinator-singleton"})
  @DisplayName("a lease for all singletons or for the shard coordinator is refused")
  void singletonLease(String section) {
    var key = "pekko.cluster." + section + ".use-lease";
    var system = system(key + " = pekko-raft.lease");

    assertThatIllegalArgumentException()
        .isThrownBy(() -> RaftLease.init(system, Locks.start(kit.system(), group)))
        .withMessageContainingAll("Remove " + key, "withLock");
  }
}
