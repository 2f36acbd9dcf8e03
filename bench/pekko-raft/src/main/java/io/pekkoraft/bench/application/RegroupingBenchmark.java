package io.pekkoraft.bench.application;

import static io.pekkoraft.bench.application.Report.format;

import io.pekkoraft.bench.application.Window.NodeCost;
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
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code bench/run regrouping}. All parts share one cluster of three nodes with one
 * group. The other clusters are filled too, because that is about as fast as regrouping a copy.
 */
@Command(
    name = "bench/run regrouping",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measures what more event groups cost and gain, and a change of their number.")
public final class RegroupingBenchmark implements Callable<Integer> {
  private static final Load FILL =
      new Load(Load.Kind.FILL, Load.Accounts.TEN_THOUSAND, 48, 0, 2000);

  /** From here on, one window lasts until the switch, so that no gap in the load hides a wait. */
  private static final int LAST_WINDOW_PERCENT = 95;

  private enum Part {
    COST,
    SPREAD,
    CHANGE
  }

  @Option(
      names = "--parts",
      split = ",",
      paramLabel = "PART",
      defaultValue = "cost,spread,change",
      description =
          "cost: the processor time of a write by the number of groups; spread: three nodes"
              + " against six; change: from 1 to 4 groups and back, under load")
  private List<Part> parts;

  @Option(
      names = "--groups",
      split = ",",
      paramLabel = "COUNT",
      defaultValue = "2,4,16",
      description = "What the part cost compares with one group")
  private List<Integer> groups;

  @Option(names = "--events", paramLabel = "COUNT", description = "In each store, at least")
  private long events = 2_000_000;

  @Option(names = "--rate", paramLabel = "WRITES", description = "The fixed rate, per second")
  private int rate = 500;

  @Option(names = "--warm-up", paramLabel = "SECONDS", description = "Load after the fill")
  private int warmUp = 12;

  @Option(names = "--windows", paramLabel = "COUNT", description = "Of each cluster and load")
  private int windows = 5;

  @Option(names = "--seconds", paramLabel = "SECONDS", description = "Duration of a window")
  private int seconds = 4;

  @Option(
      names = "--all-tiers",
      description = "Also use the second-tier compiler, which needs a --warm-up of minutes")
  private boolean hasAllTiers;

  @Option(names = "--jvm", paramLabel = "OPTION", description = "For the nodes")
  private List<String> jvmOptions = List.of();

  @Option(names = "--data", paramLabel = "DIRECTORY", description = "On the disk to measure")
  private Path data = Path.of("/var/tmp");

  @Option(names = "--output", paramLabel = "DIRECTORY")
  private Path output =
      Path.of(System.getProperty("bench.home", "."), "target/results", ApplicationBenchmark.now());

  private final String name = ApplicationBenchmark.now();
  private final List<Trial> open = new ArrayList<>();
  private int started;
  private Report report;

  private RegroupingBenchmark() {}

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new RegroupingBenchmark())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    report = new Report(Files.createDirectories(output));
    ApplicationBenchmark.noteEnvironment(name, List.of(setup(3, 1)), options(), data, report);
    try {
      var first = fill(3, 1);
      if (parts.contains(Part.COST)) {
        measureCost(first);
      }
      if (parts.contains(Part.SPREAD)) {
        measureSpread(first);
      }
      if (parts.contains(Part.CHANGE)) {
        measureChanges(first);
      }
      finish(first);
    } finally {
      open.forEach(Trial::close);
    }
    System.out.printf(
        "%n%s%nWritten to %s%n", Files.readString(output.resolve("notes.txt")), output);
    return CommandLine.ExitCode.OK;
  }

  private List<String> options() {
    var options = new ArrayList<>(hasAllTiers ? List.of() : ApplicationBenchmark.FIRST_TIER);
    options.addAll(jvmOptions);
    return options;
  }

  private static Setup setup(int nodes, int groups) {
    var parsed = Setup.parse("raft-journal -Dpekko-raft.event-store.min-groups=" + groups);
    var name = format("%d nodes, %d group%s", nodes, groups, groups == 1 ? "" : "s");
    return new Setup(name, parsed.backend(), parsed.library(), parsed.jvmOptions());
  }

  /** Returns a cluster that is filled, balanced, warm and paused. */
  private Trial fill(int nodes, int groups) throws Exception {
    var began = System.nanoTime();
    var trial = new Trial(setup(nodes, groups), nodes, started++, data, output.resolve("logs"));
    open.add(trial);
    trial.start(options());
    // The table may be balanced before it has all nodes.
    for (var store = trial.store();
        !store.balanced() || store.replicas().size() < nodes;
        store = trial.store()) {
      TimeUnit.SECONDS.sleep(1);
    }
    // Commands time out while the shards start, and unknown outcomes would weaken the audit.
    trial.measure(Case.READS_256, Load.onceEach(Load.Kind.READ, FILL.accounts()));
    while (trial.taggedEvents() < events) {
      trial.measure(Case.TAGS_256, FILL);
    }
    trial.measure(Case.TAGS_256, Case.TAGS_256.load.lasting(1 + 1000 * warmUp));
    awaitCompactions(trial);
    report.note(
        "%s: %d events after %d s, for each of which the busiest node has written %d bytes; %s",
        trial, trial.taggedEvents(), since(began), trial.writtenBytesPerEvent(), trial.store());
    trial.pause();
    return trial;
  }

  /** Those of the fill would take the processors from the windows, and differ between clusters. */
  private void awaitCompactions(Trial trial) throws Exception {
    for (var quiet = 0; quiet < 2; ) {
      var window = trial.measure(Case.RATE_500, fixedRate().lasting(1000));
      quiet = window.threadMicros().getOrDefault(ThreadUsage.ROCKSDB, 0.0) < 10 ? quiet + 1 : 0;
    }
  }

  private void finish(Trial trial) throws IOException {
    trial.resume();
    trial.audit(report);
    open.remove(trial);
    trial.close();
  }

  private Map<Trial, List<Window>> inTurns(List<Trial> trials, Case measured, Load load)
      throws Exception {
    var results = new LinkedHashMap<Trial, List<Window>>();
    for (var round = 0; round < windows; round++) {
      for (var trial : trials) {
        trial.resume();
        var window = kept("turns", trial.measure(measured, load.lasting(1000 * seconds)));
        trial.pause();
        results.computeIfAbsent(trial, it -> new ArrayList<>()).add(window);
      }
    }
    return results;
  }

  private Window kept(String stage, Window window) throws IOException {
    report.add(new Report.Entry(name, stage, window));
    return window;
  }

  private void measureCost(Trial first) throws Exception {
    var trials = new ArrayList<>(List.of(first));
    for (var count : groups) {
      trials.add(fill(3, count));
    }
    var results = inTurns(trials, Case.TAGS_256, Case.TAGS_256.load);
    heading(
        "A write with 256 in flight: the median of the windows, with the lowest and the highest",
        "cluster | writes/s | processor time, µs | divided by the first | in our threads, µs |"
            + " divided by the first | failures");
    ToDoubleFunction<Window> own =
        it -> it.nodes().stream().mapToLong(NodeCost::ownNanos).sum() / 1e3 / it.commands();
    for (var trial : trials) {
      var row = results.get(trial);
      report.note(
          "| %s | %s | %s | %s | %s | %s | %s |",
          trial,
          Report.describe("%.0f", row.stream().mapToDouble(Window::perSecond)),
          Report.describe("%.0f", row.stream().mapToDouble(Window::cpuMicros)),
          ratios(row, results.get(first), Window::cpuMicros),
          Report.describe("%.0f", row.stream().mapToDouble(own)),
          ratios(row, results.get(first), own),
          failures(row));
    }
    report.note("");
    for (var trial : trials.subList(1, trials.size())) {
      finish(trial);
    }
  }

  /** The second cluster begins with the two groups that six nodes would get by themselves. */
  private void measureSpread(Trial first) throws Exception {
    var six = fill(6, 2);
    var results = inTurns(List.of(first, six), Case.RATE_500, fixedRate());
    heading(
        format("The busiest node at %d writes/s, for each write: the mean, and the windows", rate),
        "cluster | writes/s | disk bytes | divided by the first | in our threads, µs | divided by"
            + " the first | failures");
    var base = results.get(first);
    for (var trial : results.keySet()) {
      var row = results.get(trial);
      report.note(
          "| %s | %.0f | %s | %s | %s |",
          trial,
          perSecond(row),
          busiest(row, base, NodeCost::writtenBytes),
          busiest(row, base, node -> node.ownNanos() / 1000),
          failures(row));
    }
    report.note("");
    finish(six);
  }

  /** Two cells. The mean includes flushes and compactions, which most windows lack. */
  private static String busiest(
      List<Window> row, List<Window> base, ToLongFunction<NodeCost> cost) {
    ToDoubleFunction<Window> ofWindow = window -> busiest(List.of(window), cost);
    return format(
        "%.0f; %s | %.2f; %s",
        busiest(row, cost),
        Report.describe("%.0f", row.stream().mapToDouble(ofWindow)),
        busiest(row, cost) / busiest(base, cost),
        ratios(row, base, ofWindow));
  }

  private static double busiest(List<Window> row, ToLongFunction<NodeCost> cost) {
    double most =
        IntStream.range(0, row.get(0).nodes().size())
            .mapToLong(
                node -> row.stream().mapToLong(it -> cost.applyAsLong(it.nodes().get(node))).sum())
            .max()
            .orElseThrow();
    return most / row.stream().mapToLong(Window::commands).sum();
  }

  private void measureChanges(Trial trial) throws Exception {
    measureChange(trial, 1, 4);
    measureChange(trial, 4, 1);
  }

  /**
   * A control cluster, which does not change, takes turns with the first minutes of the copy. The
   * rest runs at the fixed rate, because the copy hardly advances at saturation.
   */
  private void measureChange(Trial trial, int from, int to) throws Exception {
    var control = fill(3, from);
    var stage = format("change from %d to %d", from, to);
    var stored = trial.taggedEvents();
    trial.resume();
    trial.regroup(to);
    trial.pause();
    var turns = inTurns(List.of(control, trial), Case.TAGS_256, Case.TAGS_256.load);
    report.note(
        "The %s began with %d events. With 256 writes in flight, its throughput was %s of that of"
            + " the control, and %.2f in all windows together. Failures: %s",
        stage,
        stored,
        ratios(turns.get(trial), turns.get(control), Window::perSecond),
        perSecond(turns.get(trial)) / perSecond(turns.get(control)),
        failures(turns.get(trial)));
    finish(control);

    trial.resume();
    var began = System.nanoTime();
    var copy =
        until(
            trial,
            stage,
            Case.RATE_500,
            fixedRate(),
            store -> store.groups() == to || store.percent() >= LAST_WINDOW_PERCENT);
    var wasMissed = trial.store().groups() == to;
    var end = until(trial, stage, Case.TAGS_256, Case.TAGS_256.load, store -> !store.regrouping());
    if (trial.store().groups() != to) {
      throw new IllegalStateException("The regrouping was cancelled: see the logs.");
    }
    report.note(
        "The rest took %d s. At %.0f writes/s, the p99 was %.0f ms. At saturation from %d %% on,"
            + " the longest write took %.0f ms%s. Failures: %s",
        since(began),
        copy.perSecond(),
        copy.p99Millis(),
        LAST_WINDOW_PERCENT,
        end.longestMillis(),
        wasMissed ? ", but the switch was earlier" : "",
        failures(List.of(copy, end)));
    trial.pause();
  }

  private Window until(
      Trial trial, String stage, Case measured, Load load, Predicate<Node.Store> end)
      throws Exception {
    return kept(
        stage,
        trial.measureUntil(
            measured,
            load,
            () -> {
              var store = trial.store();
              return end.test(store) || !store.regrouping();
            }));
  }

  private Load fixedRate() {
    return Case.RATE_500.load.atRate(rate);
  }

  private void heading(String title, String columns) throws IOException {
    report.note("%n%s%n%n| %s |%n%s|", title, columns, "|---".repeat(columns.split("\\|").length));
  }

  /** Each window counts by its duration. */
  private static double perSecond(List<Window> row) {
    return row.stream().mapToDouble(it -> it.perSecond() * it.seconds()).sum()
        / row.stream().mapToDouble(Window::seconds).sum();
  }

  /** Of the windows of the same round, because the machine's speed drifts. */
  private static String ratios(
      List<Window> row, List<Window> base, ToDoubleFunction<Window> value) {
    return Report.describe(
        "%.2f",
        IntStream.range(0, row.size())
            .mapToDouble(i -> value.applyAsDouble(row.get(i)) / value.applyAsDouble(base.get(i))));
  }

  private static String failures(List<Window> row) {
    var all = new TreeMap<String, Long>();
    row.forEach(it -> it.failures().forEach((kind, count) -> all.merge(kind, count, Long::sum)));
    return all.isEmpty() ? "none" : all.toString();
  }

  private static long since(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime).toSeconds();
  }
}
