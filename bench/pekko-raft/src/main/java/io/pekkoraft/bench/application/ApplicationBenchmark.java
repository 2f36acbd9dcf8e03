package io.pekkoraft.bench.application;

import io.pekkoraft.bench.load.SyncedWrite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code bench/run application}. */
@Command(
    name = "bench/run application",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description =
        "Measures entities on three nodes as an application runs them, beside PostgreSQL.")
public final class ApplicationBenchmark implements Callable<Integer> {
  /** The processor time of the compilers at which the nodes are warm, in percent of one core. */
  private static final double WARM_COMPILERS = 10;

  private static final int WARM_UP_SLICE_MILLIS = 10_000;
  private static final int SETTLE_MILLIS = 500;

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "NAME",
      description = "${COMPLETION-CANDIDATES}")
  private List<Backend> backends = List.of(Backend.values());

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "NAME",
      description = "${COMPLETION-CANDIDATES}")
  private List<Case> cases = List.of(Case.values());

  @Option(
      names = "--windows",
      paramLabel = "COUNT",
      description = "Measurements of each case, in one cluster")
  private int windows = 3;

  @Option(names = "--seconds", paramLabel = "SECONDS", description = "Duration of a window")
  private int seconds = 10;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Longest warm-up. It ends earlier when the compilers need a tenth of a core.")
  private int warmUp = 600;

  @Option(
      names = "--jvm",
      paramLabel = "OPTION",
      description =
          "For the nodes, such as --jvm=-XX:StartFlightRecording or"
              + " --jvm=-Dpekko-raft.event-store.groups=8")
  private List<String> jvmOptions = List.of();

  @Option(
      names = "--data",
      paramLabel = "DIRECTORY",
      description =
          "On the disk to measure. If root runs the benchmark, the user postgres needs access.")
  private Path data = Path.of("/var/tmp");

  @Option(
      names = "--output",
      paramLabel = "DIRECTORY",
      description = "Earlier results in it are kept")
  private Path output =
      Path.of(
          System.getProperty("bench.home", "."),
          "target/results",
          Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replace(":", ""));

  private ApplicationBenchmark() {}

  public static void main(String[] arguments) {
    System.exit(new CommandLine(new ApplicationBenchmark()).execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (backends.contains(Backend.POSTGRES) && !Postgres.isInstalled()) {
      return refuse(
          "PostgreSQL is missing: apt-get install postgresql, or choose other --systems.");
    }
    if (windows < 1 || seconds < 1) {
      return refuse("--windows and --seconds must be at least 1.");
    }
    if (cases.contains(Case.OVERLOAD) && !cases.contains(Case.WRITES_2048)) {
      return refuse("The case overload needs the case writes-2048, which finds the capacity.");
    }
    var logs = Files.createDirectories(output.resolve("logs"));
    var report = new Report(output);
    System.out.printf(
        "%d processors, Java %s. A synced write takes %.2f ms.%n%s",
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        SyncedWrite.medianMillis(data, 256, Duration.ofSeconds(1)),
        Report.header());
    for (var backend : backends) {
      try (var trial = new Trial(data, logs)) {
        run(backend, trial, report);
        if (backend == Backend.RAFT_ENTITY || backend == Backend.RAFT_JOURNAL) {
          System.out.printf(
              "%s: an event takes %d bytes on each node%n", backend, trial.storedBytesPerEvent());
        }
      }
    }
    System.out.printf("%n%s%nWritten to %s%n", report.write(), output);
    return CommandLine.ExitCode.OK;
  }

  private static int refuse(String problem) {
    System.err.println(problem);
    return CommandLine.ExitCode.USAGE;
  }

  private void run(Backend backend, Trial trial, Report report) throws Exception {
    var began = Instant.now();
    trial.start(backend, jvmOptions);
    System.out.printf("%s: first reply after %d s%n", backend, secondsSince(began));
    if (cases.contains(Case.FIRST_200_SECONDS)) {
      report.add(trial.measure(Case.FIRST_200_SECONDS, Case.FIRST_200_SECONDS.load));
      if (warmUp > 0) {
        measureWindows(windowed(), trial, report);
      }
    }
    warmUp(windowed(), trial);
    measureWindows(windowed(), trial, report);
    System.out.printf("%s: the live heaps are %s MiB%n", backend, trial.liveHeapsMib());
    if (backend == Backend.POSTGRES) {
      trial.addStandby();
      warmUp(windowed(), trial);
      measureWindows(windowed(), trial, report);
    }
    audit(backend, trial); // The unknown outcomes of an overload could hide an error.
    if (cases.contains(Case.OVERLOAD)) {
      measureOverload(trial, report);
      audit(backend, trial);
    }
    if (cases.contains(Case.MILLION)) { // Last, because its entities fill the heaps.
      measureMillion(trial, report);
      audit(backend, trial);
    }
  }

  private static void audit(Backend backend, Trial trial) throws Exception {
    if (backend != Backend.NO_JOURNAL) {
      trial.audit();
    }
  }

  private static void measureOverload(Trial trial, Report report) throws Exception {
    var rate = (int) (2 * report.bestWrites(trial.system()));
    var began = Instant.now();
    report.add(trial.measure(Case.OVERLOAD, Case.OVERLOAD.load.atRate(rate)));
    System.out.printf(
        "%s: %d writes were due each second; all had ended after %d s%n",
        trial.system(), rate, secondsSince(began));
  }

  private void measureMillion(Trial trial, Report report) throws Exception {
    System.out.printf("%s: creating a million accounts, which takes minutes%n", trial.system());
    var created =
        trial.measure(Case.MILLION, Load.onceEach(Load.Kind.WRITE, Load.Accounts.MILLION));
    System.out.printf("%s: created %.0f per second%n", trial.system(), created.perSecond());
    warmUp(List.of(Case.MILLION), trial);
    measureWindows(List.of(Case.MILLION), trial, report);
  }

  private List<Case> windowed() {
    return cases.stream().filter(each -> each.hasWindows() && each != Case.MILLION).toList();
  }

  /** Runs the first case for most of the time, and the others briefly, so that all are compiled. */
  private void warmUp(List<Case> chosen, Trial trial) throws Exception {
    var began = Instant.now();
    while (!chosen.isEmpty() && secondsSince(began) < warmUp) {
      trial.markWarm();
      for (var other : chosen.subList(1, chosen.size())) {
        trial.measure(other, other.load.lasting(SETTLE_MILLIS));
      }
      var first = chosen.get(0);
      var window = trial.measure(first, first.load.lasting(WARM_UP_SLICE_MILLIS));
      System.out.printf(
          "%s: warm-up for %d s, %.0f commands/s, compilers at %.0f %% of a core%s%n",
          trial.system(),
          secondsSince(began),
          window.perSecond(),
          window.compilers(),
          window.failures().isEmpty() ? "" : ", " + window.failures());
      if (window.compilers() <= WARM_COMPILERS) {
        return;
      }
    }
  }

  /** The cases take turns, so that a slow period of the machine does not fall on one of them. */
  private void measureWindows(List<Case> chosen, Trial trial, Report report) throws Exception {
    for (var round = 0; round < windows; round++) {
      for (var measured : chosen) {
        report.add(trial.measure(measured, measured.load.lasting(seconds * 1000)));
      }
    }
  }

  private static long secondsSince(Instant began) {
    return Duration.between(began, Instant.now()).toSeconds();
  }
}
