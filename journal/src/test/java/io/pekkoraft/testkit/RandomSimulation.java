package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.clock.ClusterClockTest;
import io.pekkoraft.internal.core.raft.wal.JournalCrashTest;
import io.pekkoraft.internal.recovery.archive.ArchiveChaosTest;
import io.pekkoraft.internal.recovery.archive.ArchiveSimulation;
import io.pekkoraft.internal.recovery.archive.ErasureSimulation;
import io.pekkoraft.internal.store.replica.StoreScenarios;
import io.pekkoraft.internal.store.writer.FencingScenarios;
import io.pekkoraft.lock.LockChaos;
import java.time.Duration;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * The simulations that derive random faults from a seed and must pass with every seed. {@link
 * SeedSearch} runs them with new seeds.
 */
enum RandomSimulation {
  /** A plain group with clients and sessions. */
  RAFT(2, ChaosTest::run),
  /** A plain group with timers, and deployments of new versions. */
  TIMERS(2, TimerChaos::run),
  /** A plain group whose states differ, and its repair. */
  DIVERGENCE(1, DivergenceScenarios::chaos),
  /** A plain group whose handlers block for seconds. */
  SLOW_HANDLERS(1, SlowHandlerScenarios::chaos),
  LOCKS(2, LockChaos::run),
  /** A plain group with subscribers and a leader's actor. */
  NOTIFICATIONS(2, NotificationChaos::run),
  /** A plain group with subscribers that select keys. */
  WATCHES(2, WatchChaos::run),
  /** A plain group whose state is on disk. */
  DISK_STATE(2, DiskStateScenarios::randomFaults),
  OUTSIDE_CLIENTS(2, OutsideClientScenarios::chaos),
  WAL(1, JournalCrashTest::chaos),
  STORE(1, StoreScenarios::chaos),
  FENCING(1, FencingScenarios::chaos),
  CLOCK(1, ClusterClockTest::randomFaults),
  DOWNING(1, DowningScenarios::chaos),

  // These run whole nodes.
  JOURNAL(4, JournalScenarios::chaos),
  HELD_DELETIONS(1, JournalScenarios::heldDeletions),
  PLACEMENT(4, PlacementChaos::run),
  MACHINE_GROUP(2, PlacementChaos::runWithMachine),
  VIEWS(4, ViewChaos::run),
  SHELVES(2, ShelfLoad::chaos),
  UPKEEP(3, UpkeepScenarios::chaos),
  LEDGERS(4, LedgerChaos::run),
  CUSTOMER_VIEWS(4, CustomerViewChaos::run),
  ARCHIVE_ON_HOSTS(3, ArchiveScenarios::chaos),
  LOST_QUORUM(3, RecoveryScenarios::chaos),
  REPAIR_COMMANDS(2, RepairCommandScenarios::chaos),
  CLOSING(1, StopScenarios::chaos),
  DISASTERS(4, DisasterChaos::run),

  ARCHIVE(3, seed -> ArchiveSimulation.run(seed, seed % 2 == 0 ? 3 : 1, Duration.ofHours(10))),
  ERASURES(1, ErasureSimulation::run),
  TWO_ARCHIVERS(1, seed -> new ArchiveChaosTest().prefixes(seed));

  /** A search divides its time in this proportion. */
  final int weight;

  private final ThrowingConsumer<Long> scenario;

  RandomSimulation(int weight, ThrowingConsumer<Long> scenario) {
    this.weight = weight;
    this.scenario = scenario;
  }

  /**
   * @throws AssertionError with the command that repeats the run, if it fails
   */
  void run(long seed) {
    var command = "mvn -Psearch -Dsim.only=%s -Dsim.seed=%d".formatted(this, seed);
    try {
      Watchdog.runSeed(
          command,
          () -> {
            scenario.accept(seed);
            return null;
          });
    } catch (Throwable failure) {
      throw new AssertionError(
          "%s has failed with the seed %d. Repeat it with:%n  %s".formatted(this, seed, command),
          failure);
    }
  }
}
