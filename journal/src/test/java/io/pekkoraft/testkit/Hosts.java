package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.recovery.archive.SimulatedArchive;
import io.pekkoraft.internal.store.replica.Mutations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;

/**
 * A simulated cluster of {@link Host}s, on which scenarios run complete nodes in virtual time. This
 * class also holds the network, the fault injector and the oracles that check the run. By default,
 * the first three hosts are the seed nodes.
 */
final class Hosts {

  private static final Config SETTINGS =
      NodeConfig.of(ConfigFactory.parseResources("simulated-host.conf"));
  private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private final Trace trace;
  private final String namePrefix;
  private final int groups;
  private final World world;
  private final SplittableRandom random;
  private final HostNetwork network;
  private final Faults faults = new Faults(this);
  private final AvailabilityOracle oracle;
  private final EventOracle eventOracle;
  private final CommitOracle commitOracle;
  private final Map<String, Host> lastLeaders = new HashMap<>();
  private final Map<String, Term> lastTerms = new HashMap<>();
  private Runnable tableListener = () -> {};
  private boolean hasFullPages;
  private Config settings = SETTINGS;
  private final List<Host> all = new ArrayList<>();
  private PlacementTable table = PlacementTable.create("");

  private int seedCount = 3;
  private Optional<SimulatedArchive> archive = Optional.empty();

  private Hosts(World world, Trace trace, String namePrefix, int groups) {
    this.trace = trace;
    this.namePrefix = namePrefix;
    this.groups = groups;
    this.oracle = new AvailabilityOracle(this);
    this.eventOracle = new EventOracle(this);
    this.commitOracle = new CommitOracle(this);
    this.world = world;
    this.random = world.random();
    this.network = new HostNetwork(world);
    configure("pekko-raft.event-store.groups = " + groups);
  }

  /** Runs a scenario with the default of one group. */
  static Hosts run(long seed, int count, Consumer<Hosts> scenario) {
    return run(seed, count, 1, scenario);
  }

  /**
   * Runs a scenario on hosts that are not started yet. A failure names the seed and the last
   * events.
   */
  static Hosts run(long seed, int count, int groups, Consumer<Hosts> scenario) {
    var trace = new Trace(Integer.getInteger("sim.lines", 100));
    var hosts = new Hosts(new World(seed, trace), trace, "n", groups);
    IntStream.range(0, count).forEach(i -> hosts.add());
    var log = LoggedErrors.watch(hosts);
    var uuids = SeededUuids.install(seed);
    try {
      return Watchdog.runSteps(
          seed,
          hosts.trace::steps,
          () -> {
            scenario.accept(hosts);
            return hosts;
          });
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "Seed "
              + seed
              + " failed: "
              + e.getMessage()
              + hosts.trace.lastStepTimeLine()
              + "\n"
              + hosts.table
              + "\n"
              + String.join("\n", hosts.events()),
          e);
    } finally {
      uuids.uninstall();
      log.stop();
    }
  }

  /**
   * Creates a second cluster in the same world, with the default settings and a network of its own.
   *
   * @param namePrefix the names of its hosts are this text and a number
   */
  Hosts anotherCluster(String namePrefix, int count, int groups) {
    var other = new Hosts(world, trace, namePrefix, groups);
    IntStream.range(0, count).forEach(i -> other.add());
    return other;
  }

  /** From their next start, the hosts have no seed nodes, and discover those that they reach. */
  void useDiscovery() {
    seedCount = 0;
  }

  /** From their next start, the hosts write an archive to this location. */
  SimulatedArchive useArchive() {
    archive = Optional.of(new SimulatedArchive());
    configure("pekko-raft.archive.location = /simulated-archive");
    return archive.get();
  }

  Optional<SimulatedArchive> archive() {
    return archive;
  }

  /** The hosts use these settings from their next start. */
  void configure(String overrides) {
    settings = ConfigFactory.parseString(overrides).withFallback(settings);
  }

  /** From their next start, the hosts' queries read pages of the usual size, and not tiny ones. */
  void useFullPages() {
    hasFullPages = true;
  }

  boolean hasFullPages() {
    return hasFullPages;
  }

  Config settings() {
    return settings;
  }

  Host add() {
    all.add(new Host(this, PeerId.of(namePrefix + (all.size() + 1))));
    return host(all.size());
  }

  /** The host leaves Pekko Cluster, and never returns. No host can be added afterwards. */
  void remove(Host host) {
    host.cluster().leave();
    host.kill();
    all.remove(host);
  }

  /** Starts all hosts, waits for their groups, and begins to check their availability. */
  void found() {
    settle();
    oracle.start();
  }

  /**
   * Waits for the end of all faults, and requires that the hosts become ready, balanced, and one
   * Pekko Cluster.
   */
  void settle() {
    faults.awaitEnd();
    disturb("all faults end");
    network.heal();
    all.forEach(Host::start);
    // The checks take time, in which the application may found a group that still has to grow.
    List<String> checked;
    do {
      checked = machineGroups();
      awaitNoProblem();
      all.forEach(this::requireAnswersThrough);
      eventOracle.requireAllInEachReplica();
    } while (!checked.equals(machineGroups()));
    faults.allowDataLoss();
    assertThat(table.replicasToChange()).isZero();
    if (table.eventGroupCount() == 1) {
      var ofEventStore = new HashMap<>(table.groups());
      ofEventStore.keySet().removeIf(table::isMachineGroup);
      assertThat(Set.copyOf(ofEventStore.values())).as("the sets of voters").hasSize(1);
    }
  }

  private List<String> machineGroups() {
    return table.groups().keySet().stream().filter(table::isMachineGroup).toList();
  }

  void awaitNoProblem() {
    var deadline = time().plus(SETTLE_TIMEOUT);
    for (var problem = problem(); problem.isPresent(); problem = problem()) {
      assertThat(time()).as(problem.get()).isLessThan(deadline);
      runFor(Duration.ofSeconds(1));
    }
  }

  private Optional<String> problem() {
    for (var host : all) {
      var health = resultOf(host.health());
      if (health.filter(HealthReport::isHealthy).isEmpty()) {
        return Optional.of(host + " is not ready: " + health);
      }
      var status = resultOf(host.operate(PlacementOperations::status));
      if (status.filter(PlacementStatus::balanced).isEmpty()) {
        return Optional.of(host + " reports no balance: " + status);
      }
      if (!host.removedReplicas().isEmpty()) {
        return Optional.of(host + " has not deleted " + host.removedReplicas());
      }
      if (!host.cluster().isInClusterWith(host(1).cluster())) {
        return Optional.of(host + " is not in one Pekko Cluster with n1");
      }
    }
    return Optional.empty();
  }

  /** Requires that each group answers a request from this host within the oracle's bound. */
  void requireAnswersThrough(Host host) {
    var deadline = time().plus(AvailabilityOracle.BOUND);
    for (var group = 0; group < groups; group++) {
      while (resultOf(oracle.append(host, group).thenApply(done -> true)).isEmpty()) {
        assertThat(time()).as("group %d answers through %s", group, host).isLessThan(deadline);
      }
    }
  }

  /** Empty if the request fails, or takes more than a second. */
  <R> Optional<R> resultOf(CompletableFuture<R> request) {
    world.runUntil(request::isDone, time().plusSeconds(1).toNanos());
    return Optional.ofNullable(request.exceptionally(failure -> null).getNow(null));
  }

  /** Cuts the links between these hosts and all others. The result mends them. */
  Runnable partition(List<Host> side) {
    disturb(side + " are cut off");
    return network.cut(side, all.stream().filter(other -> !side.contains(other)).toList());
  }

  void tableSaved(PlacementTable saved) {
    if (saved.version() > table.version()) {
      table = saved;
      record("table " + saved.version() + ": " + saved.groups() + " " + saved.moves());
      tableListener.run();
    }
  }

  /** Calls the listener whenever {@link #table} has changed. */
  void onTable(Runnable listener) {
    tableListener = listener;
  }

  /** A paused candidate may learn that it has won a term which has long ended. */
  void elected(String group, Term term, Host leader) {
    if (term.compareTo(lastTerms.getOrDefault(group, term)) >= 0) {
      lastTerms.put(group, term);
      lastLeaders.put(group, leader);
    }
  }

  /** It may have stopped since. Any host if the group has never had a leader. */
  Host lastLeaderOf(String group) {
    return lastLeaders.getOrDefault(group, anyOf(all));
  }

  /** The newest table that any host has saved. */
  PlacementTable table() {
    return table;
  }

  Set<String> groupsOn(Host host) {
    return table.dataDirNumberOf(host.dataDirId()).map(table::groupsOn).orElseGet(TreeSet::new);
  }

  /** Records a fault or its end, after which the groups get time to answer again. */
  void disturb(String event) {
    record("FAULT " + event);
    oracle.restartClocks();
  }

  void record(String event) {
    trace.record(world.now(), "", event);
  }

  /** The content of a batch belongs to the run, because it affects later sizes and times. */
  void committed(Mutations changes) {
    trace.mix(changes.bytes().buffer().hashCode());
  }

  /** Keeps a line for the message of a failure. Unlike an event, it may differ between two runs. */
  void note(Node process, Supplier<String> line) {
    trace.record(world.now(), process, 0, line);
  }

  /** Ends the run at its next step. */
  void fail(String problem) {
    world.fail(new AssertionError(problem));
  }

  /** Equal in two runs only if all their steps were. */
  long hash() {
    return trace.hash();
  }

  private List<String> events() {
    return trace.lines();
  }

  void runFor(Duration duration) {
    world.runUntil(() -> false, time().plus(duration).toNanos());
  }

  /** Requires that a condition becomes true, and stops at the first moment at which it is. */
  void await(String goal, BooleanSupplier isReached) {
    await(goal, AWAIT_TIMEOUT, isReached);
  }

  void await(String goal, Duration timeout, BooleanSupplier isReached) {
    if (!world.runUntil(isReached, time().plus(timeout).toNanos())) {
      throw new AssertionError(
          "It is not true after " + timeout.toSeconds() + " s that " + goal + ".");
    }
  }

  /** Like {@link #await}, with an attempt in each second. */
  void repeat(String goal, Runnable attempt, BooleanSupplier isReached) {
    var deadline = time().plus(AWAIT_TIMEOUT);
    do {
      assertThat(time()).as("the time by which %s", goal).isLessThan(deadline);
      attempt.run();
    } while (!world.runUntil(isReached, time().plusSeconds(1).toNanos()));
  }

  void later(Duration delay, Runnable action) {
    world.after(delay.toNanos(), action);
  }

  Duration time() {
    return Duration.ofNanos(world.now());
  }

  /** The time that a correct wall clock shows. */
  Instant wallTime() {
    return Instant.EPOCH.plus(Node.START_MICROS, ChronoUnit.MICROS).plus(time());
  }

  Duration upTo(Duration longest) {
    return Duration.ofNanos(random.nextLong(longest.toNanos()));
  }

  Faults faults() {
    return faults;
  }

  <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /**
   * @param number from 1
   */
  Host host(int number) {
    return all.get(number - 1);
  }

  List<Host> all() {
    return List.copyOf(all);
  }

  List<Host> running() {
    return all.stream().filter(Host::isRunning).toList();
  }

  List<Address> seeds() {
    return all.stream().limit(seedCount).map(Host::address).toList();
  }

  /** Of the new cluster. */
  int groups() {
    return groups;
  }

  CommitOracle commitOracle() {
    return commitOracle;
  }

  EventOracle eventOracle() {
    return eventOracle;
  }

  World world() {
    return world;
  }

  SplittableRandom random() {
    return random;
  }

  HostNetwork network() {
    return network;
  }
}
