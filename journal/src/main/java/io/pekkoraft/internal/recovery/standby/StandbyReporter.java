package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reports the status of one {@link Standby} node, which restores the backups of a cluster into a
 * data directory for a new cluster. The status is reported both as lines in the node's terminal and
 * as a {@link StandbyReport} in the {@link StandbyCoordination}, where the operator's commands read
 * it. A change of state or a new problem is reported immediately. Routine progress is normally
 * stored every 10 seconds and printed once a minute.
 */
final class StandbyReporter {
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
  private static final Duration PRINT_INTERVAL = Duration.ofMinutes(1);

  private final StandbyCoordination coordination;
  private final boolean follows;
  private final Consumer<String> out;
  private final Stopwatch sinceReport;
  private final Stopwatch sincePrint;
  private OptionalInt number = OptionalInt.empty();
  private Optional<StandbyReport> reported = Optional.empty();
  private Optional<StandbyReport> printed = Optional.empty();

  StandbyReporter(
      StandbyCoordination coordination, boolean follows, Standby.Environment environment) {
    this.coordination = coordination;
    this.follows = follows;
    this.out = environment.out();
    this.sinceReport = new Stopwatch(environment.clock());
    this.sincePrint = new Stopwatch(environment.clock());
  }

  /**
   * Sets the number under which this node stores its reports. Until this method is called, reports
   * are only printed.
   */
  void announce(int ownNumber) {
    number = OptionalInt.of(ownNumber);
  }

  /**
   * Prints and stores the report, each only if the report contains a significant change or the
   * respective interval has elapsed.
   *
   * @param offsetBound computes {@link StandbyReport#offsetBound}, an upper bound for the event
   *     store offsets in the data that this node has restored. The supplier reads the restored
   *     data, so it is called only if the report is stored
   */
  void report(StandbyReport report, LongSupplier offsetBound) {
    if (printed.map(report::isNewsAfter).orElse(true) || sincePrint.hasPassed(PRINT_INTERVAL)) {
      sincePrint.restart();
      printed = Optional.of(report);
      describe(report).ifPresent(out);
    }
    if (number.isPresent()
        && (reported.map(report::isNewsAfter).orElse(true)
            || sinceReport.hasPassed(REPORT_INTERVAL))) {
      sinceReport.restart();
      reported = Optional.of(report);
      try {
        coordination.report(number.getAsInt(), report.withOffsetBound(offsetBound.getAsLong()));
      } catch (BackupException e) {
        out.accept("This node can't report its state, so it can't be promoted: " + e.getMessage());
      }
    }
  }

  private Optional<String> describe(StandbyReport report) {
    var age = report.data().map(it -> ageOf(it.cut().time(), report.time()));
    return switch (report.state()) {
      case WAITING ->
          Optional.of(
              report.problem().map("Waiting: "::concat).orElse("Waiting for the other nodes."));
      case LOADING ->
          Optional.of(
              "Loading the event groups "
                  + report.groups()
                  + age.map(", in addition to the previously restored data: "::concat).orElse("."));
      case FOLLOWING ->
          age.map(it -> (follows ? "Following: " : "Waiting for the other nodes: ") + it);
      case STALLED ->
          Optional.of(
              "Stalled: " + age.map(it -> it + " ").orElse("") + report.problem().orElseThrow());
      case PROMOTED -> Optional.empty();
    };
  }

  private static String ageOf(Instant time, Instant now) {
    var seconds = Math.max(0, Duration.between(time, now).toSeconds());
    return "the data is as of " + time + ", " + seconds + " s ago.";
  }
}
