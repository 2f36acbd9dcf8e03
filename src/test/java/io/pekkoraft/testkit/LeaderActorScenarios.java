package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Scenarios for the leader's actor, which an application registers with {@code
 * RaftGroup.spawnWhileLeader} and which runs only while the local peer is the leader. {@link
 * LeaderJobs} checks each start of the actor.
 */
public final class LeaderActorScenarios {
  private LeaderActorScenarios() {}

  private static Simulation simulation(long seed) {
    return Simulation.of(PublishingMachine::new).seed(seed);
  }

  /** After a restart of all peers, the new leader needs a while to apply its log. */
  public static void startsAfterReplay(long seed) {
    simulation(seed)
        .settings("max-apply-batch = 1")
        .run(cluster -> {
          var jobs = new LeaderJobs(cluster);
          var leader = jobs.awaitOneOnLeader();
          for (var i = 0; i < 20; i++) {
            cluster.replicate(new Post(i, List.of()), 3);
          }
          cluster.admin().transfer(leader, Optional.empty());
          cluster.await("the job has moved", () -> !jobs.running().containsKey(leader));
          jobs.awaitOneOnLeader();

          cluster.peers().forEach(peer -> cluster.slowHandler(peer, Duration.ofMillis(2)));
          cluster.peers().forEach(cluster::restart);

          jobs.awaitOneOnLeader();
        });
  }

  /** A leader that is cut off stops its job within an election timeout, 300 ms, and a heartbeat. */
  public static void lostQuorum(long seed) {
    cutOff(simulation(seed), Duration.ofMillis(360));
  }

  private static void cutOff(Simulation simulation, Duration limit) {
    simulation.run(cluster -> {
      var jobs = new LeaderJobs(cluster);
      var old = jobs.awaitOneOnLeader();
      var oldTerm = jobs.running().get(old);
      cluster.runFor(Duration.ofSeconds(2));

      cluster.isolate(old);

      cluster.await("the job stops", limit, () -> !jobs.running().containsKey(old));
      assertThat(jobs.running().get(jobs.awaitOneOnLeader())).isGreaterThan(oldTerm);
    });
  }

  /** The only peer stays leader while it can't apply a command. */
  public static void cannotApply(long seed) {
    var isBroken = new AtomicBoolean();
    Simulation.of(() -> new Fragile(isBroken))
        .peers(1)
        .seed(seed)
        .run(cluster -> {
          var jobs = new LeaderJobs(cluster);
          var leader = jobs.awaitOneOnLeader();

          isBroken.set(true);
          cluster.propose(leader, new Fragile.Touch());
          cluster.await("the job stops", () -> jobs.running().isEmpty());
          assertThat(cluster.leader()).contains(leader);

          isBroken.set(false);
          jobs.awaitOneOnLeader();
        });
  }

  /** A machine that lacks a class while it is broken. */
  private static final class Fragile extends StateMachine<Long> {
    record Touch() implements Command<Long>, CborSerializable {}

    private final AtomicBoolean isBroken;

    private Fragile(AtomicBoolean isBroken) {
      this.isBroken = isBroken;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, state, command) -> {
        if (isBroken.get()) {
          throw new NoClassDefFoundError("on purpose");
        }
        return Effect().reply(state);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (state, query) -> state;
    }
  }

  /** The descriptions of a peer's problems of one kind. */
  static List<String> problems(Cluster cluster, PeerId peer, Problem.Kind kind) {
    return cluster.explain(peer).orElseThrow().problems().stream()
        .filter(problem -> problem.kind() == kind)
        .map(Problem::description)
        .toList();
  }

  private static List<String> actorProblems(Cluster cluster, PeerId peer) {
    return problems(cluster, peer, Problem.Kind.LEADER_ACTOR_FAILING);
  }

  /**
   * Registers an actor that fails on the broken peers.
   *
   * @return the peer of each term in which the actor was started
   */
  private static SortedMap<Term, PeerId> registerExport(
      Cluster cluster, Set<PeerId> broken, Duration failsAfter) {
    return registerExport(cluster, broken, failsAfter, new ArrayList<>());
  }

  /**
   * @param working gets each actor that starts on another peer. It fails when it gets a message
   */
  private static SortedMap<Term, PeerId> registerExport(
      Cluster cluster, Set<PeerId> broken, Duration failsAfter, List<ActorRef<String>> working) {
    var starts = new TreeMap<Term, PeerId>();
    cluster.runInEachProcess(process ->
        RaftGroup.of(process.system(), process.group(), Set.of(process.peer()))
            .spawnWhileLeader(
                "export",
                term -> {
                  starts.put(term, process.peer());
                  return broken.contains(process.peer()) ? failing(failsAfter) : working(working);
                }));
    return starts;
  }

  private static Behavior<String> working(List<ActorRef<String>> actors) {
    return Behaviors.setup(context -> {
      actors.add(context.getSelf());
      return Behaviors.receiveMessage(message -> failing(Duration.ZERO));
    });
  }

  private static Behavior<String> failing(Duration after) {
    if (after.isZero()) {
      throw new IllegalStateException("no database");
    }
    return Behaviors.withTimers(timers -> {
      timers.startSingleTimer("timeout", after);
      return Behaviors.receiveMessage(timeout -> failing(Duration.ZERO));
    });
  }

  /**
   * With every other seed, the actor fails only after a timeout that is longer than the backoff.
   */
  public static void failsOnPreferredLeader(long seed) {
    failsOnPreferredLeader(
        seed,
        peer ->
            peer.problems().stream()
                .noneMatch(it -> it.kind() == Problem.Kind.LEADER_ACTOR_FAILING));
  }

  /**
   * @param canTakeOver must reject the peer on which the actor fails, and accept the other peers
   */
  static void failsOnPreferredLeader(long seed, Predicate<Explanation> canTakeOver) {
    var preferred = PeerId.of("p1");
    Simulation.of(Alarms::new)
        .seed(seed)
        .settings("leadership { priorities.p1 = 1, return-leadership-after = 1s }")
        .run(cluster -> {
          var broken = new HashSet<>(Set.of(preferred));
          var starts = registerExport(cluster, broken, Duration.ofSeconds(seed % 2 == 0 ? 3 : 0));
          cluster.await(
              "the actor has moved on from the preferred leader",
              Duration.ofSeconds(30),
              () ->
                  starts.containsValue(preferred)
                      && !starts.get(starts.lastKey()).equals(preferred));
          var term = cluster.newestTerm();
          cluster.runFor(Duration.ofSeconds(10));
          assertThat(cluster.newestTerm()).isEqualTo(term);
          assertThat(actorProblems(cluster, preferred))
              .singleElement()
              .asString()
              .contains("\"export\"", "5 times", "no database");
          assertThat(cluster.peers())
              .filteredOn(peer -> !canTakeOver.test(cluster.explain(peer).orElseThrow()))
              .containsExactly(preferred);

          cluster.admin().transfer(cluster.awaitLeader(), Optional.empty());
          cluster.runFor(Duration.ofSeconds(3));
          assertThat(starts.tailMap(term)).hasSize(2).doesNotContainValue(preferred);

          broken.clear();
          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(preferred));
          cluster.runFor(Duration.ofSeconds(61));
          assertThat(cluster.leader()).contains(preferred);
          assertThat(actorProblems(cluster, preferred)).isEmpty();
        });
  }

  public static void failsEverywhere(long seed) {
    Simulation.of(Alarms::new)
        .seed(seed)
        .run(cluster -> {
          var starts = registerExport(cluster, cluster.peers(), Duration.ZERO);
          cluster.runFor(Duration.ofSeconds(40));
          assertThat(starts.values()).containsExactlyInAnyOrderElementsOf(cluster.peers());
          assertThat(cluster.peers()).allMatch(peer -> actorProblems(cluster, peer).size() == 1);
          cluster.replicate(new Alarms.Cancel("none", 0), 3);
        });
  }

  /**
   * An outage marks two peers, and with every other seed also the third. The actor then works on
   * the third for a while, until it fails everywhere again.
   */
  public static void failsAfterSharedOutage(long seed) {
    Simulation.of(Alarms::new)
        .seed(seed)
        .run(cluster -> {
          var broken = new HashSet<>(cluster.peers());
          var actors = new ArrayList<ActorRef<String>>();
          var starts = registerExport(cluster, broken, Duration.ZERO, actors);
          cluster.await(
              "two peers are marked",
              Duration.ofSeconds(30),
              () ->
                  cluster.peers().stream()
                          .filter(it -> !actorProblems(cluster, it).isEmpty())
                          .count()
                      == 2);
          var third =
              cluster.peers().stream()
                  .filter(it -> !starts.containsValue(it))
                  .findAny()
                  .orElseThrow();
          cluster.runFor(Duration.ofSeconds(seed % 2 == 0 ? 10 : 0));
          broken.remove(third);
          cluster.runFor(Duration.ofSeconds(65));
          var term = cluster.newestTerm();
          assertThat(starts.get(term)).isEqualTo(third);

          broken.add(third);
          actors.get(actors.size() - 1).tell("fail");
          cluster.runFor(Duration.ofSeconds(40));

          assertThat(starts.tailMap(term).values())
              .as("leadership moves once, and then does not rotate")
              .hasSize(2)
              .doesNotHaveDuplicates();
        });
  }

  public static void failuresExpire(long seed) {
    var preferred = PeerId.of("p1");
    Simulation.of(Alarms::new)
        .seed(seed)
        .settings(
            "heartbeat-interval = 10s, election-timeout { min = 30s, max = 60s }\n"
                + "leadership { priorities.p1 = 1, return-leadership-after = 1m }")
        .beforeGroupFormation()
        .run(cluster -> {
          var starts = registerExport(cluster, Set.of(preferred), Duration.ZERO);
          cluster.runFor(Duration.ofMinutes(55));
          assertThat(starts.values()).filteredOn(preferred::equals).hasSize(1);
          cluster.runFor(Duration.ofMinutes(120));
          assertThat(starts.values()).filteredOn(preferred::equals).hasSize(2);
          cluster.runFor(Duration.ofMinutes(30));
          assertThat(starts.values()).filteredOn(preferred::equals).hasSize(3);
        });
  }
}
