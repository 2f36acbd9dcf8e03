package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.recovery.archive.SimulatedArchive;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Simulated scenarios in which three hosts write an archive (a continuous backup), with a base
 * backup every 10 s. The {@link ArchiveOracle} checks that the archive restores the correct data.
 * Wrong clocks and cloned clusters are not covered here, but by the faster model that the archive's
 * own tests use.
 */
public final class ArchiveScenarios {
  private static final Duration RETENTION = Duration.ofSeconds(15);
  private static final int ROUNDS = 10;

  private final Hosts hosts;
  private final SimulatedArchive archive;
  private final ArchiveOracle oracle;
  private final EntityLoad load;

  /** Returns when the archive has its first base backup. */
  private ArchiveScenarios(Hosts hosts) {
    this.hosts = hosts;
    this.archive = hosts.useArchive();
    hosts.configure(
        "pekko-raft.limits-for-tests.archive.scrub-interval = 10s\n"
            + "pekko-raft.archive { interval = 500ms, base-interval = 10s,"
            + " retention = %dms }".formatted(RETENTION.toMillis()));
    this.oracle = new ArchiveOracle(hosts, archive, RETENTION);
    hosts.settle();
    this.load = new EntityLoad(hosts);
    load.expectFaults();
    load.start(Duration.ofSeconds(2));
    awaitPresent();
  }

  private static Hosts run(long seed, int groups, Consumer<ArchiveScenarios> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          var scenarios = new ArchiveScenarios(hosts);
          scenario.accept(scenarios);
          scenarios.finish();
        });
  }

  /** The archiver loses its disk after it has missed writes. The next one uploads them. */
  public static void failover(long seed) {
    run(
        seed,
        2,
        it -> {
          var before = it.oracle.now();
          it.archive.failWhen(() -> true);
          it.writeFor(Duration.ofSeconds(2));
          it.hosts.faults().inject(Fault.LOST_DISK, it.archiver(), Duration.ofSeconds(5));
          it.archive.heal();
          it.awaitPresent();
          assertThat(it.archive.archive().planner().ranges())
              .as("the ranges, which have no gap")
              .anyMatch(range -> range.contains(before) && range.contains(before.plusSeconds(2)));
        });
  }

  /** New base backups replace the first, whose generation is then deleted. */
  public static void expiry(long seed) {
    run(
        seed,
        1,
        it -> {
          while (!it.archive.named("generation-1/").isEmpty()) {
            assertThat(it.hosts.time()).isLessThan(RETENTION.multipliedBy(4));
            it.writeFor(Duration.ofSeconds(2));
          }
        });
  }

  /** Faults of the hosts and of the location. An odd seed has one group, and an even one three. */
  static Hosts chaos(long seed) {
    return chaos(seed, ROUNDS);
  }

  static Hosts chaos(long seed, int rounds) {
    return run(seed, seed % 2 == 0 ? 3 : 1, it -> it.strikeAtRandom(rounds));
  }

  private void strikeAtRandom(int rounds) {
    var faults =
        hosts.faults().someOf(Fault.ALL.stream().filter(it -> !it.changesClock()).toList());
    if (hosts.random().nextBoolean()) {
      archive.ignoreConditionalWrites();
    }
    for (var i = 0; i < rounds; i++) {
      disturbLocation();
      writeFor(hosts.upTo(Duration.ofSeconds(2)));
      var victim = hosts.random().nextInt(3) > 0 ? archiver() : hosts.anyOf(hosts.all());
      hosts.faults().inject(hosts.anyOf(faults), victim, hosts.upTo(Duration.ofSeconds(5)));
      writeFor(hosts.upTo(Duration.ofSeconds(3)));
      archive.heal();
      writeFor(hosts.upTo(Duration.ofSeconds(3)));
    }
  }

  private void disturbLocation() {
    var random = hosts.random();
    switch (random.nextInt(10)) {
      case 0 -> archive.failWhen(() -> true);
      case 1 -> archive.failWhen(() -> random.nextInt(30) == 0);
      case 2 -> archive.failWhen(() -> random.nextInt(60) == 0 && cutPowerOfCaller());
      case 3 -> archive.delayUploadsWhen(() -> random.nextInt(3) == 0);
      case 4 -> archive.unmount();
      case 5 -> archive.spoilListings();
      case 6 -> archive.loseRepliesWhen(() -> random.nextInt(3) == 0);
      case 7 -> archive.conflictWhen(() -> random.nextInt(3) > 0);
      case 8 -> archive.cacheAbsentNames(() -> Optional.ofNullable(World.currentNode()));
      default -> {}
    }
  }

  /** The failure ends the caller's step, and the host stops before it can take the next one. */
  private boolean cutPowerOfCaller() {
    var caller = World.currentNode();
    hosts.running().stream()
        .filter(host -> host.process() == caller)
        .forEach(host ->
            hosts.later(
                Duration.ZERO,
                () -> hosts.faults().inject(Fault.POWER_LOSS, host, Duration.ofSeconds(1))));
    return true;
  }

  private Host archiver() {
    return hosts.lastLeaderOf(Placement.groupName(0));
  }

  private void writeFor(Duration time) {
    load.burst();
    hosts.runFor(time);
    oracle.check();
  }

  private void awaitPresent() {
    var now = oracle.now();
    hosts.await(
        "the archive has reached " + now,
        () -> oracle.newestShown().filter(now::isBefore).isPresent());
    oracle.check();
  }

  private void finish() {
    load.finish();
    awaitPresent();
    hosts.await(
        "no node reports a problem of the archive",
        () -> hosts.all().stream().allMatch(it -> it.archiveStatus().problem().isEmpty()));
    archive.archive().planner().verify(progress -> {});
  }
}
