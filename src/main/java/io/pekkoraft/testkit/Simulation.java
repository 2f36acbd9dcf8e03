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
 * Runs a test on a simulated cluster. The seed determines everything that happens. Instances are
 * immutable: each method that configures the simulation returns a changed copy.
 *
 * <p>A run that fails is repeated with the same seed, to record its last events for the error
 * message. With Logback, the nodes log only in that repetition, and with {@code -Dsim.seed=N}.
 *
 * <p>A run that hangs also fails: after a million steps at one instant of virtual time, or when one
 * step has been blocked or computing for 120 seconds ({@code -Dsim.timeout-seconds=N}; 0 for no
 * limit). If that step does not react to an interrupt, the seed and the stack are printed and the
 * JVM is halted.
 *
 * <pre>{@code
 * Simulation.of(Counter::new).peers(3).seed(42).run(cluster -> {
 *   var old = cluster.awaitLeader();
 *   cluster.isolate(old);
 *   cluster.replicate(new Add(1), 2);
 * });
 * }</pre>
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
   * A simulation of three peers.
   *
   * @param machine creates the state machine of each process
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
   * Sets the number of peers, from 1 to 64; 3 by default. They are named {@code p1}, {@code p2} and
   * so on.
   */
  public Simulation peers(int count) {
    return with(copy -> copy.peers = numbered(count));
  }

  /** Sets the peers by name. */
  public Simulation peers(Collection<PeerId> ids) {
    return with(copy -> copy.peers = PeerId.sorted(ids));
  }

  /**
   * Changes the settings of all peers.
   *
   * @param settings the settings that differ from {@code reference.conf}, without the prefix {@code
   *     pekko-raft}
   */
  public Simulation settings(String settings) {
    return with(copy -> copy.config = ConfigFactory.parseString(settings).withFallback(config));
  }

  /**
   * Makes the test start as soon as the processes have started on empty disks. By default, the test
   * starts when all peers belong to the group.
   */
  public Simulation beforeGroupFormation() {
    return with(copy -> copy.awaitsGroupFormation = false);
  }

  /**
   * Requires at the end that the history of all clients is linearizable, with the state machine as
   * the specification. The handler gets the context that each command had in the log, and also the
   * commands of its timers. Commands and results are compared by {@code equals}.
   */
  public Simulation linearizable() {
    return linearizable(Object.class, request -> "all");
  }

  /**
   * Like {@link #linearizable()}, but the report of a failure lists only the commands of the key
   * that it concerns, and those of timers.
   *
   * @param type the common type of all commands and queries of clients
   * @param key returns the key of a command or query
   */
  public <T> Simulation linearizable(Class<T> type, Function<T, ?> key) {
    return with(
        copy ->
            copy.historyCheck =
                cluster ->
                    new LogOrderCheck(
                            cluster.replayedLog(), request -> key.apply(type.cast(request)))
                        .requireLinearizable(cluster.history()));
  }

  /**
   * Sets the check of the history at the end of the run, replacing any check that was set before.
   *
   * @param check receives the history of all clients, and throws if it is invalid
   */
  Simulation checkHistory(Consumer<History> check) {
    return with(copy -> copy.historyCheck = cluster -> check.accept(cluster.history()));
  }

  /** Adds to the setup of each actor system. */
  Simulation setup(Function<Node, ActorSystemSetup> ofNode) {
    return with(copy -> copy.setup = ofNode);
  }

  /** Sets the seed, which determines the run. {@code -Dsim.seed=N} overrides it. */
  public Simulation seed(long value) {
    return with(copy -> copy.seed = Long.getLong("sim.seed", value));
  }

  /**
   * The result of a run.
   *
   * @param hash a hash of all events
   * @param steps the number of executed tasks: runs of a mailbox and callbacks of futures
   * @param messages the number of messages that the peers have sent to each other
   * @param coverage counts the faults, the changes of role and other events
   */
  public record Run(
      long hash, long steps, double virtualSeconds, long messages, Coverage coverage) {}

  /** Runs the test with the seeds 1 to {@code count}, or with {@code -Dsim.seed=N} only. */
  public List<Run> overSeeds(int count, Consumer<Cluster> test) {
    return LongStream.rangeClosed(1, Long.getLong("sim.seed") == null ? count : 1)
        .mapToObj(each -> seed(each).run(test))
        .toList();
  }

  /**
   * Runs the test, and then requires that all peers recover and reach the same state.
   *
   * @throws AssertionError if the test or a check fails
   */
  public Run run(Consumer<Cluster> test) {
    var hashOnly = new Trace(0);
    try {
      return Long.getLong("sim.seed") == null
          ? MutedNodes.during(() -> run(test, hashOnly))
          : run(test, hashOnly);
    } catch (Watchdog.Hang hang) {
      throw hang; // A second run would only hang again.
    } catch (Error | RuntimeException first) {
      var trace = new Trace(TRACE_LINES);
      try {
        run(test, trace);
      } catch (Error | RuntimeException second) {
        // A StateDivergence is reported even if the two runs differ, because a handler that uses a
        // clock or random numbers makes each run different.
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

  /** AssertJ puts stack traces into some messages, and those of the two runs differ. */
  private static List<String> textOf(Throwable failure) {
    return failure
        .toString()
        .lines()
        .filter(line -> !line.startsWith("\tat ") && !line.startsWith("\t..."))
        .toList();
  }

  private Run run(Consumer<Cluster> test, Trace trace) {
    return Watchdog.runSteps(seed, trace::steps, () -> runOnNewCluster(test, trace));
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
