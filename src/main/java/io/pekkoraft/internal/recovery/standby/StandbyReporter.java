package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tells the operator how one node of a standby is doing: in its terminal, and in the {@link
 * StandbyCoordination}. It passes each change on at once, and the usual progress now and then.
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

  /** Until it has its number, a node only prints. */
  void announce(int ownNumber) {
    number = OptionalInt.of(ownNumber);
  }

  /**
   * @param offsetBound asked only if the report is stored, because it reads the databases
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
        out.accept("This node can't report its state, and can't be promoted so: " + e.getMessage());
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
                  + age.map(", beside the former ones: "::concat).orElse("."));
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
