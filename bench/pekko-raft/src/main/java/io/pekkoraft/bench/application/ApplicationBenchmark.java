package io.pekkoraft.bench.application;

import io.netty.util.Version;
import io.pekkoraft.bench.load.SyncedWrite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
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
  /** Without the second tier, the code cache would shrink to 48 MiB. */
  static final List<String> FIRST_TIER =
      List.of("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m");

  private static final int WARM_UP_SECONDS = 250;
  private static final int FIRST_TIER_WARM_UP_SECONDS = 40;

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "SYSTEM",
      defaultValue = "raft-journal,postgres",
      description =
          "The first is compared with the others. Each is raft-journal, postgres,"
              + " postgres-standby or no-journal; then, for another build, @ and its jar or"
              + " classes; then options for its JVMs, after spaces.")
  private List<Setup> setups;

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "NAME",
      defaultValue = "tags-256,tags-16,no-tags-256,no-tags-16,rebuild,projection-256,slow-sync-200",
      description = "${COMPLETION-CANDIDATES}")
  private List<Case> cases;

  @Option(
      names = "--starts",
      paramLabel = "COUNT",
      description = "Starts of each system; 0 only writes the report")
  private int starts = 1;

  @Option(
      names = "--windows",
      paramLabel = "COUNT",
      description = "Measurements of each case in a start")
  private int windows = 3;

  @Option(names = "--seconds", paramLabel = "SECONDS", description = "Duration of a window")
  private int seconds = 6;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      showDefaultValue = Visibility.NEVER,
      description =
          "Load on each system before the first window: "
              + WARM_UP_SECONDS
              + ", or "
              + FIRST_TIER_WARM_UP_SECONDS
              + " with --first-tier")
  private Integer warmUp;

  @Option(
      names = "--fully-warm",
      split = ",",
      paramLabel = "SYSTEM",
      showDefaultValue = Visibility.NEVER,
      description =
          "At the end, load these of the systems until their compilers need a tenth of a core, and"
              + " repeat the cases before rebuild")
  private List<Setup> fullyWarm = List.of();

  @Option(
      names = "--first-tier",
      description = "Use only the first-tier compiler, which is slower, but steady within a minute")
  private boolean isFirstTier;

  @Option(
      names = "--rebuild-events",
      paramLabel = "COUNT",
      description = "What each node reads in a rebuild, if all systems have as many")
  private int rebuildEvents = 50_000;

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
      description = "Earlier starts in it count in the report")
  private Path output = Path.of(System.getProperty("bench.home", "."), "target/results", now());

  private ApplicationBenchmark() {}

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new ApplicationBenchmark())
            .registerConverter(Setup.class, Setup::parse)
            .execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (setups.stream().anyMatch(setup -> setup.backend().isPostgres())
        && !Postgres.isInstalled()) {
      return refuse(
          "PostgreSQL is missing: apt-get install postgresql, or choose other --systems.");
    }
    if (windows < 1 || seconds < 1) {
      return refuse("--windows and --seconds must be at least 1.");
    }
    if (cases.contains(Case.OVERLOAD) && !cases.contains(Case.TAGS_2048)) {
      return refuse("The case overload needs the case tags-2048, which finds the capacity.");
    }
    if (setups.stream().map(Setup::name).distinct().count() < setups.size()) {
      return refuse("--systems names a system twice. Give the jars of two builds different names.");
    }
    if (!setups.containsAll(fullyWarm)) {
      return refuse("--fully-warm must name some of the --systems.");
    }
    var report = new Report(Files.createDirectories(output));
    for (var i = 0; i < starts; i++) {
      runStart(report);
    }
    System.out.printf("%n%s%nWritten to %s%n", report.write(), output);
    return CommandLine.ExitCode.OK;
  }

  private static int refuse(String problem) {
    System.err.println(problem);
    return CommandLine.ExitCode.USAGE;
  }

  static String now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replace(":", "");
  }

  private void runStart(Report report) throws Exception {
    var name = now();
    noteEnvironment(name, setups, jvmOptions, data, report);
    var trials = new ArrayList<Trial>();
    try {
      for (var setup : setups) {
        trials.add(new Trial(setup, 3, trials.size(), data, output.resolve("logs").resolve(name)));
      }
      var sorted = cases.stream().distinct().sorted().toList();
      run(new Start(name, trials, sorted, windows, seconds * 1000, rebuildEvents, report));
    } catch (Exception e) {
      report.note("The start %s has FAILED: %s", name, e);
      throw e;
    } finally {
      trials.forEach(Trial::close);
    }
  }

  static void noteEnvironment(
      String start, List<Setup> setups, List<String> jvmOptions, Path data, Report report)
      throws IOException {
    var netty = Version.identify();
    report.note(
        "**%s**: %d processors, Java %s%s, Netty %s with %s. A synced write takes %.2f ms",
        start,
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        jvmOptions.isEmpty() ? "" : " " + jvmOptions,
        netty.get("netty-transport").artifactVersion(),
        netty.containsKey("netty-transport-native-epoll") ? "epoll" : "Java's sockets",
        SyncedWrite.medianMillis(data, 256, Duration.ofSeconds(1)));
    for (var setup : setups) {
      if (setup.backend().isRaft()) {
        report.note(
            "%s: %s of %s",
            setup, setup.library().getFileName(), Files.getLastModifiedTime(setup.library()));
      }
    }
  }

  private void run(Start start) throws Exception {
    var options = new ArrayList<String>();
    if (isFirstTier) {
      options.addAll(FIRST_TIER);
    }
    options.addAll(jvmOptions);
    start.launch(options);

    var load = warmUp != null ? warmUp : isFirstTier ? FIRST_TIER_WARM_UP_SECONDS : WARM_UP_SECONDS;
    var tier = isFirstTier ? ", first tier" : "";
    var warmth = "After " + load + " s of load" + tier;
    start.warmUp(Duration.ofSeconds(load));
    start.measurePlainCases(warmth);
    start.measureOtherCases(warmth);
    if (!fullyWarm.isEmpty()) {
      start.only(fullyWarm::contains).warmUpFully();
      start.only(fullyWarm::contains).measurePlainCases("Fully warm" + tier);
    }
    start.audit();
    start.noteSizes();
  }
}
