package io.pekkoraft.bench.application;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code bench/run everyday}. At saturation, batching hides the cost of each request,
 * but most applications never get there. This benchmark measures what a write costs at a low, fixed
 * rate beside a live view, and what an idle cluster costs. Its method is described in {@code
 * bench/README.md}.
 */
@Command(
    name = "bench/run everyday",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measures the cost of a write with a view at a low rate, and of an idle cluster.")
public final class EverydayBenchmark implements Callable<Integer> {
  private static final int NODES = 3;
  private static final Load.Accounts ACCOUNTS = Load.Accounts.TEN_THOUSAND;

  /**
   * The slices of the warm-up. Their rates are higher than those measured, so that more is
   * compiled. Half of the slices have waits, because each node makes only a third of them.
   */
  private static final List<Pace> WARM_UP = List.of(new Pace(false, 500), new Pace(true, 300));

  private static final int WARM_UP_SLICE_MILLIS = 5000;

  /** Lets the view finish the events of the previous case. PostgreSQL polls once a second. */
  private static final int SETTLING_MILLIS = 3000;

  /** A group of threads with a smaller share of the processor time is not listed. */
  private static final double LEAST_SHARE = 0.015;

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "SYSTEM",
      defaultValue = "raft-journal,postgres",
      description = "BACKEND[@LIBRARY] [JVM-OPTION ...], as for bench/run application")
  private List<Setup> setups;

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "CASE",
      defaultValue = "write-200,await-200,write-20,idle",
      description = "write-RATE, await-RATE or idle, with the rate in writes per second")
  private List<Pace> cases;

  @Option(names = "--without-view", description = "Start no view, and leave out the await cases")
  private boolean isWithoutView;

  @Option(
      names = "--count-messages",
      description = "Count the library's messages, which adds to its processor time")
  private boolean countsMessages;

  @Option(names = "--warm-up", paramLabel = "SECONDS", description = "Load on each system")
  private int warmUp = 90;

  @Option(names = "--rounds", paramLabel = "COUNT", description = "Windows of each case")
  private int rounds = 3;

  @Option(names = "--seconds", paramLabel = "SECONDS", description = "Duration of a window")
  private int seconds = 7;

  @Option(names = "--jvm", paramLabel = "OPTION", description = "For the nodes of all systems")
  private List<String> jvmOptions = List.of();

  @Option(names = "--data", paramLabel = "DIRECTORY", description = "On the disk to measure")
  private Path data = Path.of("/var/tmp");

  @Option(names = "--output", paramLabel = "DIRECTORY")
  private Path output =
      Path.of(System.getProperty("bench.home", "."), "target/results", ApplicationBenchmark.now());

  private final long beganNanos = System.nanoTime();
  private final List<Trial> trials = new ArrayList<>();
  private Report report;

  /**
   * A case of this benchmark.
   *
   * @param awaits whether each write is followed by a wait for the view, and a read of its row
   * @param perSecond the writes per second; 0 for an idle cluster
   */
  record Pace(boolean awaits, int perSecond) {
    static Pace parse(String text) {
      if (text.equals("idle")) {
        return new Pace(false, 0);
      }
      if (!text.matches("(write|await)-\\d{1,6}") || rateOf(text) < NODES) {
        throw new CommandLine.TypeConversionException(
            text + " is not idle, write-RATE or await-RATE with a rate of at least " + NODES);
      }
      return new Pace(text.startsWith("await"), rateOf(text));
    }

    private static int rateOf(String text) {
      return Integer.parseInt(text.substring(text.indexOf('-') + 1));
    }

    boolean isIdle() {
      return perSecond == 0;
    }

    @Override
    public String toString() {
      return isIdle() ? "idle" : (awaits ? "await-" : "write-") + perSecond;
    }
  }

  /** A window, with its costs for each write, or for each second if the cluster was idle. */
  private record Sample(Pace pace, Window window) {
    /** Without any write, a {@link Window} has the totals. */
    private double scaled(double cost) {
      return pace.isIdle() ? cost / window.seconds() : cost;
    }

    /**
     * The processor time by group of threads, without the compilers. On an idle node, the main
     * thread only reads the counters for this benchmark, so it is left out as well.
     */
    Map<String, Double> threadMicros() {
      var micros = new TreeMap<>(window.threadMicros());
      micros.keySet().removeIf(group -> !counts(group));
      micros.replaceAll((group, cost) -> scaled(cost));
      return micros;
    }

    private boolean counts(String group) {
      return !group.equals(ThreadUsage.COMPILERS) && !(pace.isIdle() && group.equals("main"));
    }

    double cpuMillis() {
      var leftOut =
          window.threadMicros().entrySet().stream()
              .filter(group -> !counts(group.getKey()))
              .mapToDouble(Map.Entry::getValue)
              .sum();
      return scaled(window.cpuMicros() - leftOut) / 1e3;
    }

    Map<String, Double> messages() {
      var messages = new TreeMap<>(window.messages());
      messages.replaceAll((kind, count) -> scaled(count));
      return messages;
    }

    double requests() {
      return messages().entrySet().stream()
          .filter(kind -> MessageCounts.isRequest(kind.getKey()))
          .mapToDouble(Map.Entry::getValue)
          .sum();
    }
  }

  private interface Turn {
    void take(Trial trial) throws Exception;
  }

  private EverydayBenchmark() {}

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new EverydayBenchmark())
            .registerConverter(Setup.class, Setup::parse)
            .registerConverter(Pace.class, Pace::parse)
            .execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (rounds < 1 || seconds < 1 || !setups.stream().allMatch(it -> it.backend().hasQueries())) {
      System.err.println(
          "--rounds and --seconds must be at least 1, and each system needs a read journal.");
      return CommandLine.ExitCode.USAGE;
    }
    report = new Report(Files.createDirectories(output));
    ApplicationBenchmark.noteEnvironment(
        ApplicationBenchmark.now(), setups, jvmOptions, data, report);
    try {
      for (var setup : setups) {
        start(setup);
      }
      inTurns(trials, this::warmUp);
      for (var pace : cases) {
        measure(pace);
      }
      inTurns(trials, this::verify);
    } finally {
      trials.forEach(Trial::close);
    }
    note("Written to %s", output.resolve("notes.txt"));
    return CommandLine.ExitCode.OK;
  }

  private static void inTurns(List<Trial> systems, Turn turn) throws Exception {
    for (var trial : systems) {
      trial.resume();
      turn.take(trial);
      trial.pause();
    }
  }

  private void start(Setup setup) throws Exception {
    var trial = new Trial(setup, NODES, trials.size(), data, output.resolve("logs"));
    trials.add(trial);
    var options = new ArrayList<>(List.of("-D" + Node.COUNT_MESSAGES + "=" + countsMessages));
    options.addAll(jvmOptions);
    trial.start(options);
    if (!isWithoutView) {
      // ShardedProjection is initialized on all nodes, and JdbcProjection runs on one.
      for (var node = 0; node < (setup.backend().isRaft() ? NODES : 1); node++) {
        trial.run(node, new Views.StartBalances());
      }
    }
    // Commands time out while the shards start.
    trial.measure(Case.READS_256, Load.onceEach(Load.Kind.READ, ACCOUNTS));
    if (hasRaftView(trial)) {
      moveLeaderToAnInstance(trial);
    }
    note("%s has started its accounts", trial);
    trial.pause();
  }

  private boolean hasRaftView(Trial trial) {
    return !isWithoutView && trial.setup().backend().isRaft();
  }

  /**
   * An instance on the leader's node sends no requests over the network. For the counts of two
   * builds to be comparable, each gets the most likely layout: one of its two instances is there.
   */
  private void moveLeaderToAnInstance(Trial trial) throws Exception {
    for (var attempt = 0; instancesOnLeader(trial) != 1; attempt++) {
      if (attempt == 20) {
        throw new IllegalStateException(trial + " has no leader beside one instance of the view.");
      }
      trial.transferLeadership(attempt % NODES);
      TimeUnit.MILLISECONDS.sleep(1100); // The node caches its status for a second.
    }
  }

  private static long instancesOnLeader(Trial trial) throws IOException {
    return trial.run(trial.leader(), new Views.CountBalanceInstances()).events();
  }

  private boolean takesPart(Trial trial, Pace pace) {
    return !pace.awaits() || hasRaftView(trial);
  }

  private void warmUp(Trial trial) throws Exception {
    var paces = WARM_UP.stream().filter(pace -> takesPart(trial, pace)).toList();
    for (var slice = 0; slice < 1000 * warmUp / WARM_UP_SLICE_MILLIS; slice++) {
      var window = window(trial, paces.get(slice % paces.size()), WARM_UP_SLICE_MILLIS);
      System.out.printf("%s: warming up, compilers at %.0f %%%n", trial, window.compilers());
    }
    trial.analyze();
    note("%s has had its warm-up", trial);
  }

  private static Window window(Trial trial, Pace pace, int millis) throws Exception {
    if (pace.isIdle()) {
      return trial.measureIdle(Duration.ofMillis(millis));
    }
    var kind = pace.awaits() ? Load.Kind.WRITE_AND_READ_BALANCE : Load.Kind.WRITE;
    return trial.measure(Case.RATE_500, new Load(kind, ACCOUNTS, 0, pace.perSecond(), millis));
  }

  private void measure(Pace pace) throws Exception {
    var systems = trials.stream().filter(trial -> takesPart(trial, pace)).toList();
    inTurns(systems, trial -> window(trial, pace, SETTLING_MILLIS));
    var samples = new LinkedHashMap<Trial, List<Sample>>();
    for (var round = 0; round < rounds; round++) {
      inTurns(
          systems,
          trial ->
              samples
                  .computeIfAbsent(trial, it -> new ArrayList<>())
                  .add(new Sample(pace, window(trial, pace, 1000 * seconds))));
    }
    if (!samples.isEmpty()) {
      print(pace, samples);
    }
  }

  /** A ratio is taken within each round, because the machine's speed drifts. */
  private void print(Pace pace, Map<Trial, List<Sample>> samples) throws IOException {
    report.note(
        "%n| %s, for each %s | CPU, ms | the first row's CPU, divided by this one | p50, ms |"
            + " p99, ms | requests | packets | syncs | compilers, %% | other load, %% | failures |"
            + " elections |%n%s|",
        pace, pace.isIdle() ? "second" : "write", "|---".repeat(12));
    var first = samples.values().iterator().next();
    for (var system : samples.entrySet()) {
      var row = system.getValue();
      var ratios =
          IntStream.range(0, rounds)
              .mapToDouble(round -> first.get(round).cpuMillis() / row.get(round).cpuMillis());
      report.note(
          "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %d | %d |",
          system.getKey(),
          describe("%.2f", row, Sample::cpuMillis),
          Report.describe("%.2f", ratios),
          pace.isIdle() ? "" : describe("%.1f", row, it -> it.window().p50Millis()),
          pace.isIdle() ? "" : describe("%.1f", row, it -> it.window().p99Millis()),
          hasCounts(system.getKey()) ? describe("%.2f", row, Sample::requests) : "",
          describe("%.1f", row, it -> it.scaled(it.window().packets())),
          describe("%.2f", row, it -> it.scaled(it.window().syncs())),
          describe("%.0f", row, it -> it.window().compilers()),
          describe("%.0f", row, it -> it.window().others()),
          row.stream()
              .flatMap(it -> it.window().failures().values().stream())
              .reduce(0L, Long::sum),
          row.stream().mapToLong(it -> it.window().elections()).sum());
    }
    report.note("");
    for (var system : samples.entrySet()) {
      var threads = means(system.getValue(), Sample::threadMicros);
      var total = threads.values().stream().reduce(0.0, Double::sum);
      threads.values().removeIf(micros -> micros < LEAST_SHARE * total);
      report.note("- %s, microseconds by thread: %s", system.getKey(), list("%.0f", threads));
      if (hasCounts(system.getKey())) {
        var messages = means(system.getValue(), Sample::messages);
        report.note("- %s, messages by kind: %s", system.getKey(), list("%.2f", messages));
      }
    }
    report.note("");
  }

  private boolean hasCounts(Trial trial) {
    return countsMessages && trial.setup().backend().isRaft();
  }

  private static String describe(String number, List<Sample> row, ToDoubleFunction<Sample> figure) {
    return Report.describe(number, row.stream().mapToDouble(figure));
  }

  private static Map<String, Double> means(
      List<Sample> row, Function<Sample, Map<String, Double>> figures) {
    var means = new TreeMap<String, Double>();
    for (var sample : row) {
      figures
          .apply(sample)
          .forEach((name, figure) -> means.merge(name, figure / row.size(), Double::sum));
    }
    return means;
  }

  /** Lists the figures with their names, the largest first. */
  private static String list(String number, Map<String, Double> figures) {
    return String.join(
        ", ",
        figures.entrySet().stream()
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .map(it -> Report.format("%s " + number, it.getKey(), it.getValue()))
            .toList());
  }

  private void verify(Trial trial) throws IOException {
    var cents = trial.audit(report);
    if (!isWithoutView) {
      trial.run(0, new Views.VerifyBalances(cents));
      note("%s: the rows of the view add up to the same %d cents", trial, cents);
    }
    if (hasRaftView(trial)) {
      note("%s: the leader's node has run %d of the 2 instances", trial, instancesOnLeader(trial));
    }
    trial.dumpFlightRecordings();
  }

  private void note(String format, Object... values) throws IOException {
    report.note(
        "%3d s: %s",
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos),
        Report.format(format, values));
  }
}
