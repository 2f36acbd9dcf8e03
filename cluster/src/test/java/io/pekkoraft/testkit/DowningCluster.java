package io.pekkoraft.testkit;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.cluster.downing.rules.DowningNode;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Simulates five hosts that run the production {@link DowningNode} in virtual time, with a
 * supervisor that restarts a process after it has downed itself. The network, Pekko Cluster and the
 * placement group (the Raft group that decides which members are evicted) are replaced by simple
 * models. Hosts 1 to 3 are the initial voters of the placement group.
 */
final class DowningCluster {
  static final List<Integer> HOSTS = List.of(1, 2, 3, 4, 5);

  final World world;
  final SplittableRandom random;
  final DowningSettings settings;

  /** The hosts up to this number have a data directory. */
  final int disks;

  /** The Pekko Cluster, the oldest member first. */
  final List<DowningProcess> members = new ArrayList<>();

  /** The hosts whose processes have downed themselves, in order. */
  final List<Integer> selfDowned = new ArrayList<>();

  PlacementTable committed;
  double loss;
  double maxDelaySeconds = 0.01;
  boolean hasRelays = true;
  long leaderlessUntil;

  private final DowningProcess[] processes = new DowningProcess[HOSTS.size() + 1];
  private final boolean[][] cuts = new boolean[processes.length][processes.length];
  private final List<String> history = new ArrayList<>();
  private long moveVersion;

  private DowningCluster(long seed, int disks, boolean optsIntoTrust) {
    this.world = new World(seed, new Trace(0));
    this.random = world.random();
    this.disks = disks;
    var defaults =
        DowningSettings.of(ConfigFactory.defaultReference(DowningCluster.class.getClassLoader()));
    this.settings =
        new DowningSettings(
            defaults.lease(),
            defaults.stopMargin(),
            optsIntoTrust || defaults.trustRefusedConnections(),
            defaults.maxClockDrift());
    this.committed =
        SamplePlacement.tableWithDataDirs(disks)
            .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1, 2, 3)))
            .withVersion(1);
    HOSTS.forEach(this::start);
    step();
  }

  /** Runs a scenario with the default settings, or with trust in refused connections. */
  static DowningCluster run(
      long seed, int disks, boolean optsIntoTrust, Consumer<DowningCluster> scenario) {
    var cluster = new DowningCluster(seed, disks, optsIntoTrust);
    try {
      return Watchdog.runSeed(
          "Seed " + seed,
          () -> {
            scenario.accept(cluster);
            return cluster;
          });
    } catch (AssertionError e) {
      var last =
          cluster.history.subList(Math.max(0, cluster.history.size() - 60), cluster.history.size());
      throw new AssertionError(
          "Seed " + seed + " failed: " + e.getMessage().strip() + "\n" + String.join("\n", last),
          e);
    }
  }

  static long nanos(double seconds) {
    return (long) (seconds * 1e9);
  }

  void record(String event) {
    history.add(world.now() / 1_000_000 + " ms: " + event);
  }

  void runFor(double seconds) {
    world.runUntil(() -> false, world.now() + nanos(seconds));
  }

  void require(String what, double seconds, BooleanSupplier condition) {
    if (!world.runUntil(condition, world.now() + nanos(seconds))) {
      throw new AssertionError("Not within " + seconds + " s: " + what);
    }
  }

  // Hosts and network.

  DowningProcess on(int host) {
    return processes[host];
  }

  void start(int host) {
    if (on(host) == null || !on(host).isAlive) {
      var saved =
          on(host) == null || host > disks ? Optional.<PlacementTable>empty() : on(host).table();
      processes[host] = new DowningProcess(this, host, saved);
      record(on(host) + " starts");
    }
  }

  void cutOneWay(int from, int to) {
    record(from + " can't send to " + to);
    cuts[from][to] = from != to;
  }

  void cut(int one, int other) {
    cutOneWay(one, other);
    cutOneWay(other, one);
  }

  void partition(List<Integer> side) {
    side.forEach(one ->
        HOSTS.stream().filter(other -> !side.contains(other)).forEach(other -> cut(one, other)));
  }

  void heal() {
    record("the network heals");
    Arrays.stream(cuts).forEach(row -> Arrays.fill(row, false));
  }

  boolean isLinked(int one, int other) {
    return !cuts[one][other] && !cuts[other][one];
  }

  private boolean delivers(int from, int to) {
    return !cuts[from][to]
        || hasRelays
            && HOSTS.stream()
                .anyMatch(
                    relay -> on(relay).runs() && isLinked(from, relay) && isLinked(relay, to));
  }

  boolean reaches(int one, int other) {
    return on(one).runs() && on(other).runs() && delivers(one, other) && delivers(other, one);
  }

  void send(int from, int to, LeaseMessage message) {
    if (delivers(from, to) && random.nextDouble() >= loss) {
      world.after(nanos(random.nextDouble(maxDelaySeconds)), () -> on(to).receive(message));
    }
  }

  // The placement group.

  private boolean couldLead(int host) {
    var reached = HOSTS.stream().filter(other -> reaches(host, other)).collect(Collectors.toSet());
    return world.now() >= leaderlessUntil
        && voters().contains(host)
        && committed.hasQuorumOn(PlacementTable.GROUP, reached);
  }

  Set<Integer> voters() {
    return committed.groups().get(PlacementTable.GROUP);
  }

  /**
   * Changes the table, if the host reaches a leader. Only that leader learns the change at once.
   */
  void commit(int host, UnaryOperator<PlacementTable> change) {
    var leader =
        HOSTS.stream().filter(other -> reaches(host, other) && couldLead(other)).findFirst();
    var next = change.apply(committed);
    if (leader.isPresent() && !next.equals(committed)) {
      if (next.evictionCount() > committed.evictionCount()) {
        record(on(host) + " commits " + next.evictions().get(next.evictions().size() - 1));
      }
      committed = next.withVersion(committed.version() + 1);
      on(leader.get()).adopt(committed);
    }
  }

  void moveVoter(int from, int to) {
    if (committed.moves().isEmpty()
        && voters().contains(from)
        && !voters().contains(to)
        && to <= disks) {
      record("voter " + from + " should move to " + to);
      commit(to, table -> table.withMoves(List.of(new Move(PlacementTable.GROUP, from, to))));
      moveVersion = committed.version();
    }
  }

  /** Adds or removes a voter, as between three and five. */
  void resizeVoters(int host) {
    var isVoter = voters().contains(host);
    if (committed.moves().isEmpty() && (isVoter ? voters().size() > 3 : host <= disks)) {
      var move =
          isVoter
              ? Move.removing(PlacementTable.GROUP, host)
              : Move.adding(PlacementTable.GROUP, host);
      record("the voters should change by " + move);
      commit(host, table -> table.withMoves(List.of(move)));
      moveVersion = committed.version();
    }
  }

  private void continueMove(Move move) {
    var informed =
        HOSTS.stream()
            .filter(host -> on(host).tableVersion() >= moveVersion)
            .collect(Collectors.toSet());
    if (committed.hasQuorumOn(move.group(), informed) && random.nextInt(8) == 0) {
      commit(move.hasTarget() ? move.to() : move.from(), table -> table.withCompleted(move));
      record("the voters are " + voters());
    }
  }

  /** One round of the placement's gossip, and of Pekko Cluster. */
  private void step() {
    world.after(nanos(0.25), this::step);
    committed.moves().forEach(this::continueMove);
    var running = HOSTS.stream().map(this::on).filter(DowningProcess::runs).toList();
    for (var process : running) {
      if (process.tableVersion() < committed.version()) {
        if (couldLead(process.host)) {
          process.adopt(committed);
        }
        running.stream()
            .filter(other -> other.host <= disks && reaches(process.host, other.host))
            .forEach(other -> other.table().ifPresent(process::adopt));
      }
      if (process.members().isEmpty()) {
        join(process);
      }
      process.exchangeHeartbeats();
    }
    converge();
    running.forEach(DowningProcess::updateView);
  }

  // Pekko Cluster. Its gossip takes no time, but never stops a member: the rules have to.

  private void join(DowningProcess process) {
    if (HOSTS.stream()
            .noneMatch(host -> on(host).stays() || on(host).isAlive && members.contains(on(host)))
        && couldLead(process.host)) {
      members.clear();
    } else if (members.stream().noneMatch(member -> member.stays() && process.hears(member))) {
      return;
    }
    if (members.stream().noneMatch(member -> member.host == process.host)) {
      members.add(process);
      record(process + " joins " + members);
    }
  }

  private void converge() {
    var active =
        members.stream()
            .filter(member -> member.status == Status.UP || member.status == Status.JOINING)
            .toList();
    if (active.stream().allMatch(one -> active.stream().allMatch(one::hears))) {
      active.forEach(member -> member.status = Status.UP);
      var removable =
          members.stream()
              .filter(member -> !active.contains(member))
              .filter(member ->
                  active.stream()
                      .anyMatch(
                          observer -> member.isSuperseded || !observer.findsAvailable(member)))
              .toList();
      // The oldest active member is Pekko's leader.
      if (removable.stream()
          .allMatch(member -> member.status == Status.EXITING || active.get(0).mayRemove(member))) {
        removable.forEach(member -> member.requireStopped("Pekko removes"));
        members.removeAll(removable);
      }
    }
  }

  boolean isOneCluster() {
    return members.size() == HOSTS.size()
        && members.stream().allMatch(member -> member.stays() && member.status == Status.UP);
  }
}
