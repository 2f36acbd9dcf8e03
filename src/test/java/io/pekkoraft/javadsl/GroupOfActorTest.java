package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests groups that are tied to the actor that has spawned them. */
class GroupOfActorTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Set<PeerId> PEERS = PeerId.setOf("p1");
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.temporary-data-dir = on")
              .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
              .withFallback(ConfigFactory.load()));

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  /** An actor that spawns a group at each start, and fails at each message. */
  private static Behavior<String> owner(
      Function<ActorContext<String>, RaftGroup> spawn, ActorRef<RaftGroup> spawned) {
    return Behaviors.supervise(
            Behaviors.<String>setup(context -> {
              spawned.tell(spawn.apply(context));
              return Behaviors.receive((_, message) -> {
                throw new IllegalStateException(message);
              });
            }))
        .onFailure(SupervisorStrategy.restart().withLoggingEnabled(false));
  }

  private static Behavior<String> job(ActorRef<String> events) {
    return Behaviors.setup(_ -> {
      events.tell("started");
      return Behaviors.receive(String.class)
          .onSignal(
              PostStop.class,
              _ -> {
                events.tell("stopped");
                return Behaviors.same();
              })
          .build();
    });
  }

  @Test
  @DisplayName("a group and its leader's actor restart with their actor, and stop with it")
  void restartsAndStops() throws Exception {
    var groups = KIT.createTestProbe(RaftGroup.class);
    var jobs = KIT.createTestProbe(String.class);
    var owner =
        KIT.spawn(
            owner(
                context -> {
                  var group = RaftGroup.spawn(context, "tied", PEERS, SumMachine::new);
                  group.spawnWhileLeader("job", _ -> job(jobs.ref()));
                  return group;
                },
                groups.ref()));

    for (var sum = 1; sum <= 3; sum++) {
      assertThat(await(groups.receiveMessage(PATIENCE).propose(new Add(1)))).isEqualTo(sum);
      jobs.expectMessage(PATIENCE, "started");
      if (sum < 3) {
        owner.tell("fail");
      } else {
        KIT.stop(owner, PATIENCE);
      }
      jobs.expectMessage(PATIENCE, "stopped");
    }

    assertThat(ExplanationCollector.localGroups(KIT.system())).doesNotContain("tied");
  }

  @Test
  @DisplayName("deleting a tied group leaves its actor running")
  void deletes() throws Exception {
    var groups = KIT.createTestProbe(RaftGroup.class);
    var owner =
        KIT.spawn(
            owner(
                context -> RaftGroup.spawn(context, "deleted", PEERS, SumMachine::new),
                groups.ref()));
    var group = groups.receiveMessage(PATIENCE);
    await(group.propose(new Add(5)));

    await(group.delete());
    owner.tell("fail");

    assertThat(await(groups.receiveMessage(PATIENCE).propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName("stopping the handle from before a restart does not disturb the new peers")
  void formerHandle() throws Exception {
    var groups = KIT.createTestProbe(RaftGroup.class);
    var owner =
        KIT.spawn(
            owner(
                context -> RaftGroup.spawn(context, "former", PEERS, SumMachine::new),
                groups.ref()));
    var former = groups.receiveMessage(PATIENCE);
    owner.tell("fail");
    await(groups.receiveMessage(PATIENCE).propose(new Add(1)));

    assertThat(former.stop().toCompletableFuture()).as("no peer was asked").isCompleted();
  }

  @Test
  @DisplayName("the error of a second spawn says how to tie the group to an actor")
  void advice() throws Exception {
    await(RaftGroup.spawn(KIT.system(), "free", PEERS, SumMachine::new).propose(new Add(1)));

    assertThatThrownBy(() -> RaftGroup.spawn(KIT.system(), "free", PEERS, SumMachine::new))
        .hasMessageContaining("pass its ActorContext to RaftGroup.spawn");
  }

  @Test
  @FullTier
  @DisplayName("the peer of a group on several nodes restarts with its actor")
  void overNodes() throws Exception {
    try (var nodes = new ConnectedNodes("pekko-raft.client.timeout = 50s", "p1", "p2")) {
      var system = nodes.system("p1");
      var settings = RaftSettings.create(system);
      var addresses = nodes.addresses();
      var groups = TestProbe.create(RaftGroup.class, system);
      var other = nodes.system("p2");
      RaftGroup.spawn(
          other, "sum", PeerId.of("p2"), addresses, SumMachine::new, RaftSettings.create(other));
      var owner =
          system.systemActorOf(
              owner(
                  context ->
                      RaftGroup.spawn(
                          context, "sum", PeerId.of("p1"), addresses, SumMachine::new, settings),
                  groups.ref()),
              "owner",
              Props.empty());
      await(RaftClient.start(groups.receiveMessage(PATIENCE)).propose(new Add(42)));

      owner.tell("fail");

      assertThat(await(groups.receiveMessage(PATIENCE).read(new SumMachine.Get()))).isEqualTo(42);
    }
  }
}
