package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.guide.Prices.GetPrice;
import io.pekkoraft.guide.Prices.Price;
import io.pekkoraft.guide.Prices.SetPrice;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Runs the code examples of docs/raft/notifications.md and docs/raft/timers.md. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class PricesTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.client.timeout = 40s")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  private RaftGroup spawn(String name) {
    return RaftGroup.spawn(kit.system(), name, PeerId.setOf("p1"), Prices::new);
  }

  @Test
  @DisplayName("a subscription from now on gets the next price")
  void fromNow() throws Exception {
    var prices = spawn("now");
    var system = kit.system();

    var next = prices.subscribe(Price.class).runWith(Sink.head(), system);
    prices.propose(new SetPrice(250));

    assertThat(await(next).values()).containsExactly(new Price(250));
  }

  static Source<Price, NotUsed> currentAndLater(RaftGroup prices) {
    return RestartSource.withBackoff(
        RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(10), 0.2),
        () ->
            Source.completionStage(prices.readWithIndex(new GetPrice()))
                .flatMapConcat(current ->
                    prices
                        .subscribe(Price.class, current.index())
                        .mapConcat(Notification::values)
                        .prepend(Source.single(current.result()))));
  }

  @Test
  @DisplayName("a read and a subscription give the current price and all later ones")
  void readAndFollow() throws Exception {
    var prices = spawn("follow");
    await(prices.propose(new SetPrice(100)));
    var queue = currentAndLater(prices).runWith(Sink.queue(), kit.system());

    assertThat(await(queue.pull())).contains(new Price(100));
    await(prices.propose(new SetPrice(200)));
    assertThat(await(queue.pull())).contains(new Price(200));
    queue.cancel();
  }

  @Test
  @DisplayName("a simulated subscriber outlives the leader")
  void simulated() {
    Simulation.of(Prices::new)
        .run(cluster -> {
          var subscriber = cluster.subscribe(Price.class, LogIndex.ZERO);
          cluster.replicate(new SetPrice(100), 3);
          cluster.crash(cluster.awaitLeader());
          cluster.newClient().propose(new SetPrice(200));
          cluster.await("both prices", () -> subscriber.values().size() == 2);
          assertThat(subscriber.values()).containsExactly(new Price(100), new Price(200));
        });
  }

  @Test
  @DisplayName("a subscription to a prefix gets only its keys")
  void byPrefix() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "keys", PeerId.setOf("p1"), KeyedMachine::new);
    var after = LogIndex.ZERO;
    var changes = group.subscribe(Changed.class, Keys.prefix("/config/"), after);

    await(group.propose(Write.of("/pods/1", "/config/port")));

    assertThat(await(changes.runWith(Sink.head(), kit.system())).values())
        .extracting(Changed::key)
        .containsExactly("/config/port");
  }

  @Test
  @DisplayName("the local state is read on the application's executor")
  void localState() throws Exception {
    var prices = spawn("local");
    var executor = kit.system().executionContext();
    await(prices.propose(new SetPrice(250)));

    var cents =
        prices
            .localState(Price.class, ReadConsistency.linearizable())
            .thenApplyAsync(
                local -> {
                  try (local) {
                    return local.state().cents();
                  }
                },
                executor);

    assertThat(await(cents)).isEqualTo(250);
  }

  record Export(Term token) {}

  static Behavior<String> exporter(Term term, ActorRef<Export> storage) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay("tick", "tick", Duration.ZERO, Duration.ofMinutes(1));
      return Behaviors.receiveMessage(tick -> {
        storage.tell(new Export(term));
        return Behaviors.same();
      });
    });
  }

  @Test
  @DisplayName("the leader's actor passes its term on")
  void leaderActor() {
    var prices = spawn("exported");
    var probe = kit.<Export>createTestProbe();
    var storage = probe.ref();

    prices.spawnWhileLeader("exporter", term -> exporter(term, storage));

    probe.expectMessage(new Export(Term.of(1)));
  }
}
