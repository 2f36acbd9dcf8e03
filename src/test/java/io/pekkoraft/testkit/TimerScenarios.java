package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.testkit.Alarms.Cancel;
import io.pekkoraft.testkit.Alarms.Ring;
import io.pekkoraft.testkit.Alarms.Start;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Scenarios for the timers of a state machine, using {@link Alarms}. In every scenario, the
 * simulator's oracles check that no timer fires early or twice.
 */
public final class TimerScenarios {
  private static final Duration SLACK = Duration.ofMillis(100);

  private TimerScenarios() {}

  private static void run(long seed, String settings, Consumer<Cluster> scenario) {
    Simulation.of(Alarms::new).seed(seed).settings(settings).linearizable().run(scenario);
  }

  private static long rings(Cluster cluster) {
    return cluster.running().stream()
        .mapToLong(id -> cluster.applied(id).stream().filter(Ring.class::isInstance).count())
        .max()
        .orElse(0);
  }

  /** Starts a timer, and returns the time at which it is due. */
  private static Duration start(Cluster cluster, Duration delay) {
    var leader = cluster.awaitLeader();
    var due = cluster.time().plus(delay);
    var request = cluster.propose(leader, Alarms.once("t", delay));
    cluster.await(
        "all peers have the timer", () -> cluster.appliedBy((Start) request.message()) == 3);
    return due;
  }

  private static void awaitRing(Cluster cluster, Duration latest) {
    cluster.await("the timer fires", latest.minus(cluster.time()), () -> rings(cluster) == 1);
  }

  public static void idleGroup(long seed) {
    run(
        seed,
        "heartbeat-interval = 1s, election-timeout { min = 3s, max = 6s }",
        cluster -> {
          var due = start(cluster, Duration.ofHours(1));
          var leader = cluster.awaitLeader();
          cluster.runFor(due.minus(cluster.time()).minusMillis(1));
          assertThat(cluster.status(leader).orElseThrow().lastIndex().value())
              .as("a stamp in each minute, and more near the end")
              .isBetween(60L, 120L);
          awaitRing(cluster, due.plus(SLACK));
        });
  }

  public static void jumpingWallClocks(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var due = start(cluster, Duration.ofSeconds(3));
          cluster.peers().forEach(id -> cluster.skewWallClock(id, Duration.ofHours(1)));
          var request = cluster.propose(cluster.awaitLeader(), new Cancel("other", 0));
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(Instant.ofEpochMilli(request.result().timestampMillis()))
              .isBetween(
                  Instant.parse("2026-01-01T01:00:00Z"), Instant.parse("2026-01-01T01:00:05Z"));
          cluster.peers().forEach(id -> cluster.skewWallClock(id, Duration.ofHours(-1)));
          awaitRing(cluster, due.plus(SLACK));
        });
  }

  /** Leaders change five times as often as an idle one would stamp. */
  public static void frequentElections(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var due = start(cluster, Duration.ofSeconds(10));
          while (rings(cluster) == 0) {
            assertThat(cluster.time()).isLessThan(due.plusMillis(500));
            cluster.admin().transfer(cluster.awaitLeader(), Optional.empty());
            cluster.runFor(Duration.ofMillis(200));
          }
          assertThat(cluster.newestTerm().value()).isGreaterThan(40);
        });
  }

  public static void frequentRestarts(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var due = start(cluster, Duration.ofSeconds(3));
          while (rings(cluster) == 0) {
            assertThat(cluster.time()).isLessThan(due.plusSeconds(3));
            cluster.peers().forEach(cluster::restart);
            cluster.awaitLeader();
            cluster.runFor(Duration.ofMillis(50));
          }
        });
  }

  /** The timer is late by the time in which no peer ran, and a tenth of its delay. */
  public static void restartFromSnapshots(long seed) {
    run(
        seed,
        "snapshots { min-entries = 1, max-entries = 1, keep-size = 0 }",
        cluster -> {
          var due = start(cluster, Duration.ofSeconds(20));
          cluster.runFor(Duration.ofSeconds(15));
          cluster.peers().forEach(cluster::losePower);
          cluster.runFor(Duration.ofSeconds(3));
          cluster.peers().forEach(cluster::start);
          awaitRing(cluster, due.plusSeconds(3 + 2).plus(SLACK));
        });
  }

  /**
   * A follower runs on while the others are down for long. They start a timer by their clock, which
   * has lost that time, and the follower must fire it by their clock too.
   */
  public static void successorWithLaterClock(long seed) {
    run(
        seed,
        "",
        cluster -> {
          cluster.replicate(new Cancel("none", 0), 3);
          var survivor = cluster.others(cluster.awaitLeader()).get(0);
          cluster.isolate(survivor);
          cluster.others(survivor).forEach(cluster::crash);
          cluster.runFor(Duration.ofSeconds(5));
          cluster.others(survivor).forEach(cluster::start);
          cluster.awaitLeader();
          cluster.heal();
          var due = start(cluster, Duration.ofSeconds(2));
          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(survivor));
          awaitRing(cluster, due.plus(SLACK));
        });
  }

  /** Each timer is restarted at about the moment at which the leader appends its entry. */
  public static void restartUnderWay(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          cluster.slowDisks(Duration.ofMillis(5));
          for (var i = 0; i < 30; i++) {
            cluster.propose(leader, new Start("t", 50, 1, i));
            cluster.runFor(Duration.ofMillis(35 + i));
          }
        });
  }

  public static void retriedStart(long seed) {
    run(
        seed,
        "client { resend-after = 100ms, timeout = 10s }",
        cluster -> {
          var client = cluster.newClient();
          var first = client.propose(new Cancel("none", 0));
          cluster.await("the session is open", () -> first.outcome() == Request.Outcome.DONE);
          client.dropReplies();
          var request = client.propose(Alarms.once("t", Duration.ofMillis(500)));
          awaitRing(cluster, cluster.time().plusMillis(500).plus(SLACK));
          cluster.runFor(Duration.ofSeconds(2));
          client.reconnect();
          cluster.await("the reply arrives", () -> request.outcome() == Request.Outcome.DONE);
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(rings(cluster)).isOne();
          assertThat(cluster.coverage().of(Coverage.Kind.SESSION)).containsKey("sent again");
        });
  }

  /** A client's command waits for at most one batch of the 3000 timers that are due. */
  public static void manyAtOnce(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          var due = cluster.time().plusSeconds(1);
          for (var i = 0; i < 3000; i++) {
            cluster.propose(leader, Alarms.once("t" + i, Duration.ofSeconds(1)));
          }
          cluster.runFor(Duration.ofMillis(900));
          cluster.slowDisks(Duration.ofMillis(10));
          cluster.runFor(due.plusMillis(5).minus(cluster.time()));
          var command = new Cancel("none", 0);
          cluster.propose(leader, command);
          cluster.await("all timers have fired", () -> rings(cluster) == 3000);
          assertThat(cluster.applied(leader).indexOf(command)).isBetween(3001, 3000 + 1024);
        });
  }

  public static void skippedCommand(long seed) {
    run(
        seed,
        "",
        cluster -> {
          cluster.replicate(new Start("poison", 100, -1, 0), 3);
          cluster.await(
              "the peers can't apply the timer",
              () -> cluster.oracles().applyFailures().size() == 3);
          cluster.await(
              "an operator has skipped its entry",
              () -> {
                cluster.peers().forEach(cluster.admin()::skipEntry);
                return cluster.oracles().applyFailures().isEmpty();
              });
          cluster.runFor(Duration.ofSeconds(1)); // A leader that can't apply an entry hands over.
          awaitRing(cluster, start(cluster, Duration.ofSeconds(1)).plus(SLACK));
          assertThat(cluster.status(cluster.awaitLeader()).orElseThrow().pendingTimers()).isZero();
        });
  }

  /** The run ends, although the log never stops growing. */
  public static void periodicTimer(long seed) {
    run(
        seed,
        "",
        cluster -> {
          cluster.replicate(new Start("t", 5, Integer.MAX_VALUE, 0), 3);
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(rings(cluster)).isBetween(100L, 250L);
        });
  }

  /** Sets a timer to an instant, and returns the virtual time at which the wall clocks show it. */
  private static Duration startAt(Cluster cluster, Duration after) {
    var leader = cluster.awaitLeader();
    var due = cluster.time().plus(after);
    var command = new Alarms.StartAt("t", after.toMillis(), 0);
    cluster.propose(leader, command);
    cluster.await("all peers have the timer", () -> cluster.appliedBy(command) == 3);
    return due;
  }

  /** The timer waits while the clocks are set back, and fires when they jump past its instant. */
  public static void instantFollowsWallClock(long seed) {
    run(
        seed,
        "",
        cluster -> {
          startAt(cluster, Duration.ofSeconds(2));
          var leader = cluster.awaitLeader();
          var lastIndex = cluster.status(leader).orElseThrow().lastIndex();
          cluster.peers().forEach(id -> cluster.skewWallClock(id, Duration.ofHours(-1)));
          cluster.runFor(Duration.ofSeconds(4));
          assertThat(cluster.status(leader).orElseThrow().lastIndex())
              .as("neither the timer's entry nor a stamp")
              .isEqualTo(lastIndex);
          cluster.skewWallClock(leader, Duration.ZERO);
          awaitRing(cluster, cluster.time().plusSeconds(1).plus(SLACK));
        });
  }

  /**
   * Only the leader's clock counts, so the timer fires when a peer with a later time is elected.
   */
  public static void instantAfterElection(long seed) {
    run(
        seed,
        "",
        cluster -> {
          startAt(cluster, Duration.ofMinutes(30));
          var ahead = cluster.others(cluster.awaitLeader()).get(0);
          cluster.skewWallClock(ahead, Duration.ofHours(1));
          cluster.runFor(Duration.ofSeconds(2));
          assertThat(rings(cluster)).isZero();
          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(ahead));
          awaitRing(cluster, cluster.time().plus(SLACK));
        });
  }

  /** The time in which all peers are down counts. They start from snapshots. */
  public static void instantAfterDowntime(long seed) {
    run(
        seed,
        "snapshots { min-entries = 1, max-entries = 1, keep-size = 0 }",
        cluster -> {
          var due = startAt(cluster, Duration.ofSeconds(10));
          cluster.runFor(Duration.ofSeconds(1));
          cluster.peers().forEach(cluster::losePower);
          cluster.runFor(Duration.ofSeconds(5));
          cluster.peers().forEach(cluster::start);
          awaitRing(cluster, due.plus(SLACK));

          cluster.replicate(new Alarms.StartAt("missed", 10_000, 0), 3);
          cluster.peers().forEach(cluster::losePower);
          cluster.runFor(Duration.ofSeconds(11));
          cluster.peers().forEach(cluster::start);
          cluster.awaitLeader();
          cluster.await("the missed timer fires at once", SLACK, () -> rings(cluster) == 2);
        });
  }

  public static void failingCommand(long seed) {
    run(
        seed,
        "snapshots { min-entries = 1, max-entries = 1, keep-size = 0 }",
        cluster -> {
          cluster.replicate(new Start("billing-run", 10, 0, 0), 3);
          cluster.runFor(Duration.ofSeconds(1));
          var first = cluster.awaitLeader();
          assertThat(LeaderActorScenarios.problems(cluster, first, Problem.Kind.TIMER_FAILED))
              .singleElement()
              .asString()
              .contains("\"billing-run\"", "on purpose");
          assertThat(
                  LeaderActorScenarios.problems(
                      cluster, cluster.others(first).get(0), Problem.Kind.TIMER_FAILED))
              .isEmpty();

          cluster.crash(first);
          var second = cluster.awaitLeader();
          assertThat(LeaderActorScenarios.problems(cluster, second, Problem.Kind.TIMER_FAILED))
              .hasSize(1);

          cluster.start(first);
          cluster.replicate(new Start("report", 10, 0, 0), 3);
          cluster.runFor(Duration.ofSeconds(1));
          cluster.peers().forEach(cluster::crash);
          cluster.peers().forEach(cluster::start);
          var third = cluster.awaitLeader();
          cluster.runFor(Duration.ofSeconds(1));
          cluster.skewWallClock(third, Duration.ofHours(25));
          assertThat(LeaderActorScenarios.problems(cluster, third, Problem.Kind.TIMER_FAILED))
              .as("a day after a restart from snapshots")
              .hasSize(2);
          cluster.skewWallClock(third, Duration.ZERO);

          cluster.replicate(new Start("billing-run", 10, 1, 0), 3);
          cluster.replicate(new Alarms.Cancel("report", 0), 3);
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(LeaderActorScenarios.problems(cluster, third, Problem.Kind.TIMER_FAILED))
              .as("after the timers were started again or canceled")
              .isEmpty();
        });
  }

  /** A schedule that computes its delay from the timestamp gets negative delays after an outage. */
  public static void scheduleAfterOutage(long seed) {
    Simulation.of(Grid::new)
        .seed(seed)
        .run(cluster -> {
          var start = cluster.earliestWallClock().toEpochMilli();
          cluster.replicate(new Grid.Tick(start), 3);
          cluster.peers().forEach(cluster::losePower);
          cluster.runFor(Duration.ofSeconds(7));
          cluster.peers().forEach(cluster::start);
          cluster.runFor(Duration.ofSeconds(6));
          assertThat(cluster.applied(cluster.awaitLeader()))
              .containsExactlyElementsOf(
                  LongStream.rangeClosed(0, 6)
                      .mapToObj(i -> new Grid.Tick(start + i * 2000))
                      .toList());
        });
  }

  /** Ticks every two seconds. */
  private static final class Grid extends StateMachine<Grid.Tick> {
    record Tick(long dueMillis) implements Command<Boolean>, CborSerializable {}

    @Override
    public Tick emptyState() {
      return new Tick(0);
    }

    @Override
    public CommandHandler<Tick> commandHandler() {
      return (context, last, command) -> {
        var tick = (Tick) command;
        var next = new Tick(tick.dueMillis() + 2000);
        var delay = Duration.between(context.timestamp(), Instant.ofEpochMilli(next.dueMillis()));
        return Effect().persist(tick).thenStartTimer("grid", delay, next).thenReply(true);
      };
    }
  }
}
