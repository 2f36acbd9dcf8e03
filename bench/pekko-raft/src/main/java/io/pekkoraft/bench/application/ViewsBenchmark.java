package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.ViewStore.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code bench/run views}. Its method is described in {@code bench/README.md}. */
@Command(
    name = "bench/run views",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Compares RaftProjection and its views with JdbcProjection on PostgreSQL.")
public final class ViewsBenchmark implements Callable<Integer> {
  private static final int NODES = 3;
  private static final Load FILL = new Load(Load.Kind.FILL, Load.Accounts.THOUSAND, 12, 0, 1000);

  /** The view that gets all events, and then follows the writes. */
  static final String COMPLETE_VIEW = "complete";

  private enum Part {
    REBUILD,
    DELAY,
    WAIT,
    LOOKUP,
    KEYS,
    CHURN,
    TABLES,
    RETENTION;

    boolean needsDeposits() {
      return !List.of(LOOKUP, KEYS, CHURN, TABLES).contains(this);
    }
  }

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "SYSTEM",
      defaultValue = "raft-journal,postgres",
      description = "BACKEND[@LIBRARY] [JVM-OPTION ...], as for bench/run application")
  private List<Setup> setups;

  @Option(
      names = "--parts",
      split = ",",
      paramLabel = "PART",
      defaultValue = "rebuild,delay,wait,lookup,keys,churn,tables,retention")
  private List<Part> parts;

  @Option(names = "--events", paramLabel = "COUNT", description = "In each journal, at least")
  private long events = 200_000;

  @Option(names = "--rows", paramLabel = "COUNT", description = "Of the large view for lookups")
  private int rows = 1_000_000;

  @Option(names = "--updates", paramLabel = "COUNT", description = "In the part churn")
  private int updates = 1_000_000;

  @Option(
      names = "--orders",
      paramLabel = "EVENTS",
      description = "In the part tables, a multiple of 500")
  private int orderEvents = 30_000;

  @Option(names = "--rate", paramLabel = "WRITES", description = "Per second, in the part delay")
  private int rate = 500;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Of each system, for rebuilds and again for writes")
  private int warmUp = 24;

  @Option(
      names = "--wait-rates",
      split = ",",
      paramLabel = "WRITES",
      description = "The writes per second of the part wait")
  private List<Integer> waitRates = List.of(200);

  @Option(names = "--rounds", paramLabel = "COUNT")
  private int rounds = 3;

  @Option(names = "--seconds", paramLabel = "SECONDS", description = "The longest window")
  private int seconds = 6;

  @Option(
      names = "--on-leader",
      description = "Run projections on the leader's node, not on a follower's")
  private boolean isOnLeader;

  @Option(names = "--jvm", paramLabel = "OPTION", description = "For the nodes of all systems")
  private List<String> jvmOptions = List.of();

  @Option(names = "--data", paramLabel = "DIRECTORY", description = "On the disk to measure")
  private Path data = Path.of("/var/tmp");

  @Option(names = "--output", paramLabel = "DIRECTORY")
  private Path output =
      Path.of(System.getProperty("bench.home", "."), "target/results", ApplicationBenchmark.now());

  private final long beganNanos = System.nanoTime();
  private final List<Trial> trials = new ArrayList<>();

  /** The one node of each system that runs the projections, so that only one has to warm up. */
  private final Map<Trial, Integer> projectingNode = new HashMap<>();

  /** The figures of the current part: by table, by row, and by round. */
  private final Map<String, Map<String, List<Double>>> tables = new LinkedHashMap<>();

  private final Set<Trial> withRows = new HashSet<>();

  /** What each build of the part tables must end with; 0 before the first. */
  private long orderRows;

  private int rebuilds;
  private Report report;

  private interface Turn {
    void take(Trial trial) throws Exception;
  }

  private ViewsBenchmark() {}

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new ViewsBenchmark())
            .registerConverter(Setup.class, Setup::parse)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (rows <= Lookups.SMALL_ROWS || !setups.stream().allMatch(it -> it.backend().hasQueries())) {
      System.err.println(
          "--rows must exceed " + Lookups.SMALL_ROWS + ", and each system needs a read journal.");
      return CommandLine.ExitCode.USAGE;
    }
    report = new Report(Files.createDirectories(output));
    ApplicationBenchmark.noteEnvironment(
        ApplicationBenchmark.now(), setups, jvmOptions, data, report);
    try {
      for (var setup : setups) {
        start(setup);
      }
      if (parts.contains(Part.REBUILD)) {
        measure(trials, this::warmUpRebuilds, trial -> rebuild(trial, 1000 * seconds));
      }
      if (parts.contains(Part.DELAY)) {
        measure(
            trials,
            trial -> follow(trial, 1000 * Math.max(1, warmUp)),
            trial -> follow(trial, 1000 * seconds));
      }
      var ours = trials.stream().filter(it -> it.setup().backend().isRaft()).toList();
      if (parts.contains(Part.WAIT)) {
        measure(
            ours.stream().limit(1).toList(),
            trial -> readOwnWrites(trial, 500 * Math.max(1, warmUp)),
            trial -> readOwnWrites(trial, 1000 * seconds));
      }
      if (parts.contains(Part.LOOKUP)) {
        measure(ours, this::prepareLookups, trial -> lookUp(trial, 1000 * seconds / 4));
      }
      if (parts.contains(Part.KEYS)) {
        measure(ours, this::prepareLookups, trial -> lookUpLists(trial, 1000 * seconds / 2));
      }
      if (parts.contains(Part.CHURN)) {
        measure(ours, trial -> {}, this::readAfterUpdates);
      }
      if (parts.contains(Part.TABLES)) {
        measure(trials, this::prepareOrders, this::buildOrders);
      }
      // It comes last, because no view can be built or verified once events are deleted.
      if (parts.contains(Part.RETENTION)) {
        measure(
            ours,
            trial -> writeWithRetention(trial, 1000 * Math.max(1, warmUp)),
            trial -> writeWithRetention(trial, 1000 * seconds));
      }
      inTurns(trials, Trial::dumpFlightRecordings);
    } finally {
      trials.forEach(Trial::close);
    }
    note("All views were correct. Written to %s", output);
    return CommandLine.ExitCode.OK;
  }

  private void start(Setup setup) throws Exception {
    var trial = new Trial(setup, NODES, trials.size(), data, output.resolve("logs"));
    trials.add(trial);
    var options = new ArrayList<>(List.of("-Dpekko.cluster.sharding.number-of-shards=30"));
    options.addAll(jvmOptions);
    trial.start(options);
    note("%s has started", trial);
    projectingNode.put(
        trial, setup.backend().isRaft() ? (trial.leader() + (isOnLeader ? 0 : 1)) % NODES : 1);
    if (parts.stream().anyMatch(Part::needsDeposits)) {
      // Commands time out while the shards start.
      trial.measure(Case.READS_256, Load.onceEach(Load.Kind.READ, FILL.accounts()));
      note("%s has started its accounts", trial);
      while (trial.taggedEvents() < events) {
        trial.measure(Case.TAGS_256, FILL);
      }
      trial.analyze();
      note("%s has %d events", trial, trial.taggedEvents());
      projectingNode.put(
          trial, setup.backend().isRaft() ? (trial.leader() + (isOnLeader ? 0 : 1)) % NODES : 1);
      buildCompleteView(trial);
      note("%s has built a view of all events", trial);
    }
    trial.pause();
  }

  private void buildCompleteView(Trial trial) throws IOException {
    var all = run(trial, new Views.ReadEvents()).events();
    var fastest = trial.setup().backend().isRaft() ? Mode.EXACTLY_ONCE : Mode.BATCHED_TUNED;
    run(
        trial,
        new Views.Build(COMPLETE_VIEW, fastest, all, ObservedProjection.PATIENCE.toMillis()));
    run(trial, new Views.Verify(COMPLETE_VIEW, Math.max(all, trial.taggedEvents())));
  }

  private void measure(List<Trial> systems, Turn preparation, Turn window) throws Exception {
    note("Warm-up");
    inTurns(systems, preparation);
    tables.clear();
    for (var round = 1; round <= rounds; round++) {
      note("Round %d", round);
      inTurns(systems, window);
    }
    for (var table : tables.entrySet()) {
      print(table.getKey(), table.getValue());
    }
  }

  private static void inTurns(List<Trial> systems, Turn turn) throws Exception {
    for (var trial : systems) {
      trial.resume();
      turn.take(trial);
      trial.pause();
    }
  }

  private void warmUpRebuilds(Trial trial) throws IOException {
    var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUp);
    for (var millis = 1000L * warmUp;
        millis >= 1000;
        millis = (end - System.nanoTime()) / 1_000_000) {
      rebuild(trial, millis / Mode.of(trial.setup().backend()).size());
    }
  }

  private void rebuild(Trial trial, long millis) throws IOException {
    // The last group is not full, so it would wait for its timer.
    var enough = Math.max(1, trial.taggedEvents() - JdbcViewStore.GROUP);
    for (var mode : Mode.of(trial.setup().backend())) {
      var view = "rebuilt_" + rebuilds++;
      var window =
          trial.measure(projectingNode.get(trial), new Views.Build(view, mode, enough, millis));
      run(trial, new Views.Verify(view, window.commands()));
      var row = trial + ", " + mode.label;
      add("rebuild, events per second", row, window.perSecond());
      note(
          "%s: %d events, %.0f per second; %s",
          row, window.commands(), window.perSecond(), circumstances(trial, window));
    }
  }

  private void follow(Trial trial, int millis) throws Exception {
    run(trial, new Views.Follow(COMPLETE_VIEW));
    TimeUnit.MILLISECONDS.sleep(300); // The projection's start is not to be measured.
    var window =
        trial.measure(
            Case.RATE_500, new Load(Load.Kind.TIMED_WRITE, FILL.accounts(), 0, rate, millis));
    var times = run(trial, new Views.CatchUp(window.commands())).times().get(0);
    run(trial, new Views.Verify(COMPLETE_VIEW, trial.taggedEvents()));
    add("from a write until its row is read, p50 in ms", trial.toString(), times.p50Millis());
    add("from a write until its row is read, p99 in ms", trial.toString(), times.p99Millis());
    note(
        "%s: %s; %.0f writes per second with p50 %.1f ms and failures %s; %s",
        trial,
        times,
        window.perSecond(),
        window.p50Millis(),
        window.failures(),
        circumstances(trial, window));
  }

  private void readOwnWrites(Trial trial, int millis) throws Exception {
    for (var rate : waitRates) {
      readOwnWrites(trial, rate, millis);
    }
  }

  private void readOwnWrites(Trial trial, int rate, int millis) throws Exception {
    for (var kind : List.of(Load.Kind.WRITE_AND_READ, Load.Kind.WRITE)) {
      var load = new Load(kind, FILL.accounts(), 0, rate, millis);
      var window = besideView(trial, Case.RATE_500, load);
      if (!window.failures().isEmpty()) {
        throw new IllegalStateException("Writes or their reads have failed: " + window.failures());
      }
      var row = kind == Load.Kind.WRITE ? "the write alone" : "a write and a waiting read";
      add("at " + rate + " writes a second, p50 in ms", row, window.p50Millis());
      add("at " + rate + " writes a second, p99 in ms", row, window.p99Millis());
    }
    run(trial, new Views.ReadEvents());
    run(trial, new Views.Verify(COMPLETE_VIEW, trial.taggedEvents()));
  }

  private void writeWithRetention(Trial trial, int millis) throws Exception {
    var load = new Load(Load.Kind.WRITE, Load.Accounts.WITH_RETENTION, 16, 0, millis);
    var window = besideView(trial, Case.TAGS_256, load);
    add("writes with retention beside a view, per second", trial.toString(), window.perSecond());
  }

  private Window besideView(Trial trial, Case measured, Load load) throws Exception {
    run(trial, new Views.Start(COMPLETE_VIEW));
    TimeUnit.MILLISECONDS.sleep(500); // The projection's start is not to be measured.
    var window = trial.measure(measured, load);
    var projected = run(trial, new Views.Stop(window.commands())).events();
    note(
        "%s, %s: %.0f per second with p50 %.1f ms and failures %s; the view has got %d of %d; %s",
        trial,
        load.kind(),
        window.perSecond(),
        window.p50Millis(),
        window.failures(),
        projected,
        window.commands(),
        circumstances(trial, window));
    return window;
  }

  private void prepareLookups(Trial trial) throws IOException {
    if (withRows.add(trial)) {
      trial.run(trial.leader(), new Views.FillRows(rows));
      trial.flush();
      note("%s has a view of %d rows", trial, rows);
    }
    lookUp(trial, 1000 * warmUp / 8);
  }

  private void lookUp(Trial trial, long millis) throws IOException {
    var leader = trial.leader();
    for (var node : List.of(leader, (leader + 1) % NODES)) {
      var times = trial.run(node, new Views.LookUp(rows, millis)).times();
      var title = "lookup on " + trial + (node == leader ? ", leader's node" : ", follower's node");
      add(title + ", p50 in microseconds", rows + " rows", 1000 * times.get(1).p50Millis());
      add(
          title + ", p50 in microseconds",
          Lookups.SMALL_ROWS + " rows",
          1000 * times.get(0).p50Millis());
      note("%s: small view %s; large view %s", title, times.get(0), times.get(1));
    }
  }

  private void lookUpLists(Trial trial, long millis) throws IOException {
    var times = run(trial, new Views.LookUpLists(rows, millis)).times();
    var title = "100 rows by their keys on " + trial + ", p50 in ms";
    add(title, "100 single reads in turn", times.get(0).p50Millis());
    add(title, "getAll", times.get(1).p50Millis());
    note("%s: single reads %s; getAll %s", trial, times.get(0), times.get(1));
  }

  private void readAfterUpdates(Trial trial) throws IOException {
    var times = run(trial, new Views.ReadAfterUpdates("churn_" + rebuilds++, updates)).times();
    var title = "first page of an index on " + trial + ", p50 in microseconds";
    add(title, "a fresh view", 1000 * times.get(0).p50Millis());
    add(title, "the first read after the updates", 1000 * times.get(1).p50Millis());
    add(title, "the following reads", 1000 * times.get(2).p50Millis());
    note(
        "%s: fresh %s; first read %s; following reads %s",
        trial, times.get(0), times.get(1), times.get(2));
  }

  private void prepareOrders(Trial trial) throws IOException {
    run(trial, new Views.WriteOrders(orderEvents));
    trial.analyze();
    var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUp);
    do {
      buildOrders(trial);
    } while (System.nanoTime() - end < 0);
  }

  private void buildOrders(Trial trial) throws IOException {
    var isRaft = trial.setup().backend().isRaft();
    for (var mode :
        isRaft ? List.of(Mode.EXACTLY_ONCE) : List.of(Mode.GROUPED, Mode.GROUPED_TUNED)) {
      var built = run(trial, new Views.BuildOrders("orders_" + rebuilds++, mode, orderEvents));
      if (orderRows != 0 && built.events() != orderRows) {
        throw new IllegalStateException(
            "One build has " + orderRows + " rows, and another " + built.events());
      }
      orderRows = built.events();
      var perSecond = orderEvents * 1e9 / built.nanos();
      add("rebuild of three tables, events per second", trial + ", " + mode.label, perSecond);
      note("%s, %s: %d rows, %.0f events per second", trial, mode.label, orderRows, perSecond);
    }
  }

  private Views.Result run(Trial trial, Views.Task task) throws IOException {
    return trial.run(projectingNode.get(trial), task);
  }

  /** What tells whether a window can be trusted, and where its time went. */
  private String circumstances(Trial trial, Window window) throws IOException {
    var threads = new TreeMap<String, Long>();
    window.threadMicros().forEach((group, micros) -> threads.put(group, Math.round(micros)));
    threads.values().removeIf(micros -> micros < 0.03 * window.cpuMicros());
    return Report.format(
        "on n%d%s; compilers %.0f %%, other load %.0f %% of a core; %.0f microseconds for each: %s",
        projectingNode.get(trial) + 1,
        trial.setup().backend().isRaft() ? ", leader n" + (trial.leader() + 1) : "",
        window.compilers(),
        window.others(),
        window.cpuMicros(),
        threads);
  }

  private void add(String table, String row, double figure) {
    tables
        .computeIfAbsent(table, it -> new LinkedHashMap<>())
        .computeIfAbsent(row, it -> new ArrayList<>())
        .add(figure);
  }

  /** A ratio is taken within each round, because the machine's speed drifts. */
  private void print(String title, Map<String, List<Double>> table) throws IOException {
    report.note(
        "%n| %s | median (range) | the first row, divided by this one |%n|---|---|---|", title);
    var first = table.values().iterator().next();
    for (var row : table.entrySet()) {
      var figures = row.getValue();
      report.note(
          "| %s | %s | %s |",
          row.getKey(),
          Report.describe("%.1f", figures.stream().mapToDouble(Double::doubleValue)),
          Report.describe(
              "%.3f", IntStream.range(0, rounds).mapToDouble(i -> first.get(i) / figures.get(i))));
    }
    report.note("");
  }

  private void note(String format, Object... values) throws IOException {
    report.note(
        "%3d s: %s",
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos),
        Report.format(format, values));
  }
}
