package io.pekkoraft.testkit;

import io.pekkoraft.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

/**
 * Base class for the tests of the Raft lab of the MIT course 6.824. It simulates each test with
 * many seeds: {@code -Dsim.seeds=N} sets the number of seeds, and {@code -Dsim.seed=N} runs only
 * seed N.
 */
abstract class LabScenarios {
  private static final int SEEDS = Seeds.count(10);

  private String testName;

  @BeforeEach
  void recordTestName(TestInfo info) {
    testName = info.getDisplayName();
  }

  final void overSeeds(int peers, Consumer<Cluster> scenario) {
    var runs = Simulation.of(CountingStateMachine::new).peers(peers).overSeeds(SEEDS, scenario);
    report(testName, peers, runs, "");
  }

  /**
   * Prints one line with the median virtual time and the median number of messages of the runs.
   *
   * @param testName the display name of the test; the part after a colon is not printed
   * @param measurements text to append to the line, beginning with a comma; may be empty
   */
  static void report(String testName, int peers, List<Simulation.Run> runs, String measurements) {
    System.out.printf(
        "%-62s %d peers, %3d seeds: median %6.1f virtual s, %6.0f messages%s%n",
        testName.replaceFirst(":.*", ""),
        peers,
        runs.size(),
        median(runs.stream().mapToDouble(Simulation.Run::virtualSeconds)),
        median(runs.stream().mapToDouble(Simulation.Run::messages)),
        measurements);
  }

  private static double median(DoubleStream values) {
    var sorted = values.sorted().toArray();
    return sorted[sorted.length / 2];
  }

  static Duration ms(long millis) {
    return Duration.ofMillis(millis);
  }
}
