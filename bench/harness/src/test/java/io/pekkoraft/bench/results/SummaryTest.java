package io.pekkoraft.bench.results;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.bench.load.Workload;
import java.util.List;
import org.junit.jupiter.api.Test;

class SummaryTest {
  private static Run run(int round, String system, String name, Metric metric, double value) {
    return new Run(round, system, Workload.parse(name), new Measurement().with(metric, value));
  }

  private static Run rate(int round, String system, String name, double value) {
    return run(round, system, name, Metric.THROUGHPUT, value);
  }

  private static Summary summary(Run... runs) {
    return new Summary(List.of(runs), "own", List.of("a", "b"));
  }

  @Test
  void comparesEachRoundWithTheOtherSystemThatHasTheBestMedian() {
    var summary =
        summary(
            rate(1, "own", "write-16", 100),
            rate(1, "a", "write-16", 200),
            rate(1, "b", "write-16", 300),
            rate(2, "own", "write-16", 900),
            rate(2, "a", "write-16", 600),
            rate(2, "b", "write-16", 100));

    assertThat(new MarkdownTables(summary).table(Metric.THROUGHPUT))
        .contains(
            "| 500 (100 to 900) | 400 (200 to 600) | 200 (100 to 300) | 1.00 (0.50 to 1.50) |");
  }

  @Test
  void theLowestLatencyIsTheBest() {
    var summary =
        summary(
            run(1, "own", "write", Metric.P99, 3),
            run(1, "a", "write", Metric.P99, 2),
            run(1, "b", "write", Metric.P99, 8));

    assertThat(new MarkdownTables(summary).table(Metric.P99)).contains("| 1.50 |");
  }

  @Test
  void readsAreNotComparedWithSystemsThatServeThemWithoutAQuorum() {
    var summary =
        summary(
            rate(1, "own", "read", 100),
            rate(1, "a", "read", 500),
            run(1, "a", "isolated", Metric.READS_WITHOUT_QUORUM, 7),
            rate(1, "b", "read", 200),
            run(1, "b", "isolated", Metric.READS_WITHOUT_QUORUM, 0));

    assertThat(new MarkdownTables(summary).table(Metric.THROUGHPUT)).contains("| 0.50 |");
  }

  @Test
  void eachTargetHasItsOwnReference() {
    var summary =
        summary(
            rate(1, "own", "write-256", 800),
            rate(1, "a", "write-256", 200),
            rate(1, "0.4.0", "write-256", 100),
            rate(1, "own", "write-256-session", 600),
            rate(1, "own", "read-256-follower", 300),
            rate(1, "0.4.0", "read-256", 1000),
            run(1, "own", "start-aot", Metric.FIRST_LEADER, 2),
            run(1, "0.4.0", "start", Metric.FIRST_LEADER, 10));

    assertThat(Targets.table(summary, List.of("own", "0.4.0")).lines().skip(4))
        .containsExactly(
            "| write-256, rate | write-256 of a | at least 2.0 | 4.00 | 0.50 |",
            "| read-256-follower, rate | read-256 of 0.4.0 | at least 1.0 | 0.30 |  |",
            "| write-256-session, rate | write-256 of the same build | at least 0.9 | 0.75 |  |",
            "| start, time until the first leader | start of 0.4.0 | at most 0.5 |  | 1.00 |",
            "| start-aot, time until the first leader | start of 0.4.0 | at most 0.25 | 0.20 |  |");
  }

  @Test
  void aRatioToARunWithFailedRequestsIsMarked() {
    var failed = new Measurement().with(Metric.THROUGHPUT, 50).with(Metric.FAILURES, 1);
    var summary =
        summary(rate(1, "own", "write-1", 100), new Run(1, "a", Workload.parse("write-1"), failed));

    assertThat(Targets.table(summary, List.of("own"))).contains("| 2.00 INVALID |");
  }

  @Test
  void aMeasurementIsReadAsItWasWritten() {
    var measurement = new Measurement().with(Metric.P50, 0.25).with(Metric.FAILURES, 0);

    assertThat(Measurement.parse(measurement.toString())).isEqualTo(measurement);
  }
}
