package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.linearizability.History;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.actor.setup.ActorSystemSetup;

/**
 * Runs a test against a simulated Raft group. The production peers run the given state machine on a
 * single thread, in virtual time, with a simulated network and simulated disks into which the test
 * can inject faults. The simulation checks the safety properties of Raft throughout the run.
 *
 * <pre>{@code
 * Simulation.of(Counter::new).peers(3).seed(42).run(cluster -> {
 *   var old = cluster.awaitLeader();
 *   cluster.isolate(old);
 *   cluster.replicate(new Add(1), 2);
 * });
 * }</pre>
 *
 * The seed determines everything that happens in a run, so a failure can be reproduced with {@code
 * -Dsim.seed=N}. Instances are immutable: each method that configures the simulation returns a
 * modified copy.
 *
 * <p>A run that fails is normally repeated with the same seed, in order to record its last events
 * for the error message. If the logging backend is Logback, the log output of the simulated nodes
 * is suppressed, except during that repetition or when {@code -Dsim.seed=N} is set.
 *
 * <p>A run that hangs also fails. A run counts as hung after a million steps (such as runs of an
 * actor's mailbox) at one instant of virtual time, or when a single step has been blocked or
 * computing for 120 seconds of real time. Change this time limit with {@code
 * -Dsim.timeout-seconds=N}, where 0 means no limit. A step that reaches the time limit is
 * interrupted, and its run is not repeated. If the step does not react to the interrupt, the seed
 * and the stack trace are printed and the JVM is halted.
 */
public final class Simulation {
  private static final int TRACE_LINES = Integer.getInteger("sim.lines", 60);

  private final Supplier<? extends StateMachine<?>> machine;
  private SortedSet<PeerId> peers = numbered(3);
  private Config config = ConfigFactory.empty();
  private Consumer<Cluster> historyCheck = cluster -> {};
  private long seed = Long.getLong("sim.seed", 1);
  private boolean awaitsGroupFormation = true;
  private Function<Node, ActorSystemSetup> setup = node -> ActorSystemSetup.empty();

  private Simulation(Supplier<? extends StateMachine<?>> machine) {
    this.machine = machine;
  }

  /**
   * Creates a simulation of a group with three peers.
   *
   * @param machine creates the state machine, and is called again each time a peer's process starts
   */
  public static Simulation of(Supplier<? extends StateMachine<?>> machine) {
    return new Simulation(machine);
  }

  private static SortedSet<PeerId> numbered(int count) {
    return PeerId.setOf(
        IntStream.rangeClosed(1, count).mapToObj(number -> "p" + number).toArray(String[]::new));
  }

  private Simulation with(Consumer<Simulation> change) {
    var copy = new Simulation(machine);
    copy.peers = peers;
    copy.config = config;
    copy.historyCheck = historyCheck;
    copy.seed = seed;
    copy.awaitsGroupFormation = awaitsGroupFormation;
    copy.setup = setup;
    change.accept(copy);
    return copy;
  }

  /**
   * Sets the number of peers, from 1 to 64. The default is 3. The peers are named {@code p1},
   * {@code p2} and so on.
   */
  public Simulation peers(int count) {
    return with(copy -> copy.peers = numbered(count));
  }

  /** Sets the ids of the peers with which the group starts. */
  public Simulation peers(Collection<PeerId> ids) {
    return with(copy -> copy.peers = PeerId.sorted(ids));
  }

  /**
   * Overrides settings of all peers.
   *
   * @param settings the settings that differ from {@code reference.conf}, as HOCON text without the
   *     prefix {@code pekko-raft}
   */
  public Simulation settings(String settings) {
    return with(copy -> copy.config = ConfigFactory.parseString(settings).withFallback(config));
  }

  /**
   * Makes the test start as soon as the processes have started on their empty disks, before the
   * peers have bootstrapped the group. By default, the test starts when all peers belong to the
   * group.
   */
  public Simulation beforeGroupFormation() {
    return with(copy -> copy.awaitsGroupFormation = false);
  }

  /**
   * Adds a check at the end of the run that the history of the clients' requests is linearizable,
   * with the state machine as the specification. The history omits the reads that may miss recent
   * writes: those with the {@code ReadConsistency} levels {@code Stale} and {@code AtLeast}, and
   * those sent with {@link SimulatedClient#readInSession}.
   *
   * <p>The check replays the applied commands in log order, including the commands that the state
   * machine has scheduled for itself with {@linkplain io.pekkoraft.Effect#timers() timers}. The
   * command handler receives the same {@link io.pekkoraft.CommandContext} (log index, timestamp and
   * so on) as it did on the peers. Commands and results are compared with {@code equals}.
   */
  public Simulation linearizable() {
    return linearizable(Object.class, request -> "all");
  }

  /**
   * Adds the same check as {@link #linearizable()}, with a failure report that concentrates on one
   * key. The report lists only commands that have the same key as the offending request, and
   * commands that timers have fired.
   *
   * @param type the common type of all commands and queries that clients send
   * @param key returns the key of a command or query
   */
  public <T> Simulation linearizable(Class<T> type, Function<T, ?> key) {
    return with(copy ->
        copy.historyCheck =
            cluster ->
                new LogOrderCheck(cluster.replayedLog(), request -> key.apply(type.cast(request)))
                    .requireLinearizable(cluster.history()));
  }

  /**
   * Sets the check that is applied to the clients' history at the end of the run, replacing any
   * check that was set before.
   *
   * @param check receives the history of all clients, and throws if the history is invalid
   */
  Simulation checkHistory(Consumer<History> check) {
    return with(copy -> copy.historyCheck = cluster -> check.accept(cluster.history()));
  }

  /**
   * Sets the function that provides additional {@code ActorSystemSetup} entries for the actor
   * system of each simulated node.
   */
  Simulation setup(Function<Node, ActorSystemSetup> ofNode) {
    return with(copy -> copy.setup = ofNode);
  }

  /**
   * Sets the seed, which determines everything that happens in the run. The default is 1. The
   * system property {@code -Dsim.seed=N} overrides this value.
   */
  public Simulation seed(long value) {
    return with(copy -> copy.seed = Long.getLong("sim.seed", value));
  }

  /**
   * The statistics of a successful run.
   *
   * @param hash a hash of all events of the run, which can be used to verify that two runs were
   *     identical
   * @param steps the number of executed tasks, such as runs of an actor's mailbox and callbacks of
   *     futures
   * @param virtualSeconds the duration of the run, in seconds of virtual time
   * @param messages the number of messages that the peers have sent to each other
   * @param coverage the counts of injected faults, role changes and other events
   */
  public record Run(
      long hash, long steps, double virtualSeconds, long messages, Coverage coverage) {}

  /**
   * Runs the test once for each seed from 1 to {@code count}, and returns the statistics of the
   * runs. If {@code -Dsim.seed=N} is set, the test runs only with that seed.
   *
   * @throws AssertionError if a run fails, in which case the remaining seeds are not run
   */
  public List<Run> overSeeds(int count, Consumer<Cluster> test) {
    return LongStream.rangeClosed(1, Long.getLong("sim.seed") == null ? count : 1)
        .mapToObj(each -> seed(each).run(test))
        .toList();
  }

  /**
   * Runs the test on a new simulated cluster. Afterward, the simulation clears the faults of the
   * network and the disks, and checks that the peers recover and reach the same state. If the group
   * has permanently lost its quorum, the simulation checks instead that the group ends up without a
   * leader.
   *
   * @throws AssertionError if the test or one of the simulation's checks fails
   */
  public Run run(Consumer<Cluster> test) {
    var hashOnly = new Trace(0);
    try {
      return Long.getLong("sim.seed") == null
          ? MutedNodes.during(() -> run(test, hashOnly))
          : run(test, hashOnly);
    } catch (Watchdog.Hang hang) {
      throw hang; // Do not repeat the run to record a trace, because it would only hang again.
    } catch (Error | RuntimeException first) {
      var trace = new Trace(TRACE_LINES);
      try {
        run(test, trace);
      } catch (Error | RuntimeException second) {
        // A StateDivergence (the same commands led to different states) is reported even if the two
        // runs differ. Its usual cause is a handler that uses a clock or random numbers, which also
        // makes each run different.
        if (second instanceof StateDivergence
            || trace.hash() == hashOnly.hash() && textOf(second).equals(textOf(first))) {
          throw failure(second, trace);
        }
        first.addSuppressed(failure(second, trace));
      }
      if (first instanceof StateDivergence) {
        throw failure(first, hashOnly);
      }
      throw new AssertionError(
          """
          Seed %d failed, and its second run was different: the simulation is not deterministic. \
          The test must not use clocks, threads or random numbers of its own. The first failure: %s\
          """
              .formatted(seed, first),
          first);
    }
  }

  /**
   * Returns the lines of a failure's description without stack trace lines, so that the failures of
   * two runs can be compared. AssertJ includes stack traces in some messages, and these traces
   * differ between the two runs.
   */
  private static List<String> textOf(Throwable failure) {
    return failure
        .toString()
        .lines()
        .filter(line -> !line.startsWith("\tat ") && !line.startsWith("\t..."))
        // Remove identity hash codes, such as that of a byte array, which differ in each run.
        .map(line -> line.replaceAll("@\\p{XDigit}{1,8}\\b", "@"))
        .toList();
  }

  private Run run(Consumer<Cluster> test, Trace trace) {
    return DeterministicJdk.restoringThreadLocalRandom(
        () -> Watchdog.runSteps(seed, trace::steps, () -> runOnNewCluster(test, trace)));
  }

  private Run runOnNewCluster(Consumer<Cluster> test, Trace trace) {
    var cluster = new Cluster(seed, trace, peers, machine, config, setup, awaitsGroupFormation);
    test.accept(cluster);
    new FinalCheck(cluster).run();
    historyCheck.accept(cluster);
    return new Run(
        trace.hash(),
        trace.steps(),
        cluster.time().toNanos() / 1e9,
        cluster.network().messages(),
        cluster.coverage());
  }

  private AssertionError failure(Throwable cause, Trace trace) {
    return new AssertionError(
        """
        Seed %d failed: %s%s
        Replay it with -Dsim.seed=%1$d
        The last events:
        %s\
        """
            .formatted(
                seed,
                cause.getMessage() == null ? cause : cause.getMessage(),
                trace.lastStepTimeLine(),
                String.join("\n", trace.lines())),
        cause);
  }
}
