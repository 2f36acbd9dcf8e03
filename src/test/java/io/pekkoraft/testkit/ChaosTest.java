package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.Coverage.Kind;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that random faults violate no safety property, and that all peers recover and agree
 * afterwards.
 *
 * <p>{@code -Dsim.seed=N} repeats one seed.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class ChaosTest {
  /** With fewer seeds, some faults, role transitions or outcomes may not occur. */
  private static final int SEEDS_FOR_FULL_COVERAGE = 60;

  private static final int SEEDS = Seeds.count(SEEDS_FOR_FULL_COVERAGE);
  private static final Duration DURATION = Duration.ofSeconds(30);

  /**
   * The seed selects the number of peers. Common sizes are repeated, so that they run more often.
   */
  private static final int[] GROUP_SIZES = {5, 3, 5, 3, 4, 5, 3, 2, 5, 3, 7};

  /** The number of distinct role transitions that a peer can report. */
  private static final int LEGAL_TRANSITIONS = 10;

  private final Coverage coverage = new Coverage();

  private double virtualSeconds;
  private long runs;
  private final long startNanos = System.nanoTime();

  static Simulation.Run run(long seed) {
    return Simulation.of(Registers::new)
        .peers(GROUP_SIZES[(int) (seed % GROUP_SIZES.length)])
        .seed(seed)
        .settings(Chaos.settings(seed))
        .settings(seed % 3 == 1 ? "" : "leadership.quorum-first = " + (seed % 3 == 0))
        .checkHistory(RegisterOrder::requireLinearizable)
        .run(cluster ->
            Chaos.run(
                cluster,
                DURATION,
                new Registers.Workload()
                    .withSessionClients((int) (seed % 4))
                    .withGroupClients((int) (seed % 5 % 2))));
  }

  private void runSeed(long seed) {
    var run = run(seed);
    virtualSeconds += run.virtualSeconds();
    coverage.add(run.coverage());
    runs++;
  }

  /** The processor time of this thread, which runs the simulation. */
  private double processorSeconds() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9;
  }

  private double wallSeconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void report() {
    System.out.printf(
        "chaos: %d runs, %.2f virtual hours, %.0f virtual seconds per second (%.0f per second of"
            + " processor time), %s%n",
        runs,
        virtualSeconds / 3600,
        virtualSeconds / wallSeconds(),
        virtualSeconds / processorSeconds(),
        coverage.summary());
  }

  @Test
  @DisplayName(
      "under random faults, no acknowledged command is lost or applied twice, and all peers agree")
  void fixedSeeds() {
    var singleSeed = Long.getLong("sim.seed");
    if (singleSeed != null) {
      runSeed(singleSeed);
    } else {
      for (var seed = 1; seed <= SEEDS; seed++) {
        runSeed(seed);
      }
    }
    report();
    System.out.println(coverage);
    assertThat(virtualSeconds).isGreaterThan(runs * DURATION.toSeconds());
    if (singleSeed == null && SEEDS >= SEEDS_FOR_FULL_COVERAGE) {
      assertThat(coverage.of(Kind.TRANSITION)).hasSize(LEGAL_TRANSITIONS);
      assertThat(coverage.of(Kind.FAULT).keySet()).isEqualTo(Chaos.faultNames());
      assertThat(coverage.of(Kind.REQUEST)).containsOnlyKeys("DONE", "REFUSED", "UNKNOWN");
      assertThat(coverage.of(Kind.SNAPSHOT)).containsKeys("sent", "entries sent from the journal");
      assertThat(coverage.of(Kind.SESSION))
          .containsKeys("sent", "sent again", "SessionExpired", "OutcomeUnknown", "Overloaded");
    }
  }
}
