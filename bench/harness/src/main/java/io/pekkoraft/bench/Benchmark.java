package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.ClassPaths;
import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.cluster.Implementation;
import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.SyncedWrite;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.MarkdownTables;
import io.pekkoraft.bench.results.RunLog;
import io.pekkoraft.bench.results.Summary;
import io.pekkoraft.bench.results.Targets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code bench/run}. */
@Command(
    name = "bench/run",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Measures one Raft group of Pekko Raft and of other systems, which take turns.",
      "bench/README.md describes the cases, and the other benchmarks:",
      "bench/run application|views|everyday|micro --help"
    })
final class Benchmark implements Callable<Integer> {
  private static final String TARGETS =
      """
      write-1 write-16 write-256 write-256-session write-4096 write-64-16k write-256-client
      write-256-outside read-256 read-256-follower read-256-client read-256-outside start start-aot
      """;

  private static final String OTHERS =
      """
      write-256-follower write-256-actor write-1-client write-1-outside write-256-32b write-16-100k
      write-256-jackson write-256-order write-1-slow write-256-slow read-1 read-256-session
      read-256-actor write-256-publish write-256-watched lock-8 lock-8-outside
      write-256-outside-8b-disk read-256-outside-disk
      """;

  private static final Map<String, String> SETS =
      Map.of("targets", TARGETS, "all", TARGETS + OTHERS);

  @Option(
      names = "--cases",
      split = ",",
      defaultValue = "all",
      paramLabel = "CASE",
      description = {
        "targets, all, or OPERATION[-IN_FLIGHT][-CALLER][-SIZE][-VARIANT]",
        "Operations: write, read, lock, start, failover, isolated, recovery",
        "Callers: leader, follower, session, actor, client, outside",
        "Sizes: such as 32b or 16k",
        "Variants: slow, jackson, order, publish, watched, stalled, timers, accounts, disk, aot"
      })
  private List<String> cases;

  @Option(
      names = "--systems",
      split = ",",
      defaultValue = "pekko-raft,aeron,microraft",
      paramLabel = "SYSTEM",
      description = {
        "NAME[@LIBRARY] [JVM-OPTION ...]; the first is compared with the others.",
        "Names: pekko-raft, aeron, microraft, sofajraft, jgroups-raft, ratis, etcd",
        "LIBRARY: a jar or a directory of classes that replaces the installed pekko-raft"
      })
  private List<String> systems;

  @Option(
      names = "--release",
      paramLabel = "LIBRARY",
      description = "Adds release 0.4.0, to which some targets are relative")
  private String release;

  @Option(names = "--rounds", defaultValue = "5", description = "Windows of each warm case")
  private int rounds;

  @Option(names = "--seconds", defaultValue = "2", description = "Length of a window")
  private double seconds;

  @Option(names = "--settle", defaultValue = "0.3", description = "Seconds of load before a window")
  private double settle;

  @Option(
      names = "--warm-up",
      defaultValue = "180",
      description = {
        "Most seconds of load before the first round, for all cases of a system together.",
        "The load ends earlier when the JIT compilers need at most a tenth of a processor."
      })
  private double warmUp;

  @Option(
      names = "--starts",
      defaultValue = "3",
      description = "Runs of the cases start, failover, isolated and recovery")
  private int starts;

  @Option(
      names = "--first-seconds",
      defaultValue = "10",
      description = "Length of the writes after a start")
  private double firstSeconds;

  @Option(names = "--peers", defaultValue = "3", description = "Peers of a group")
  private int peers;

  @Option(
      names = "--election-timeout",
      paramLabel = "MILLISECONDS",
      description = "Election timeout of all systems; without it, each uses its own default")
  private Integer electionTimeout;

  @Option(
      names = "--jvm",
      paramLabel = "OPTION",
      description = "An option for the JVMs of all systems, such as --jvm=-Dbench.keys=1000")
  private List<String> jvmOptions = new ArrayList<>();

  @Option(
      names = "--output",
      paramLabel = "DIRECTORY",
      description = "Default: a new one in bench/target/results")
  private Path output;

  private Benchmark() {}

  public static void main(String[] arguments) {
    Environment.execute(new Benchmark(), arguments);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var directory = output == null ? Environment.newOutput() : output;
    require(!Files.exists(directory.resolve("runs.csv")), directory + " has results already.");
    require(peers >= 2 && peers <= Cluster.MAX_PEERS, "--peers must be from 2 to 9.");
    require(rounds > 0 && starts > 0, "--rounds and --starts must be positive.");
    require(seconds > 0 && firstSeconds > 0, "--seconds and --first-seconds must be positive.");
    require(settle >= 0 && warmUp >= 0, "--settle and --warm-up must not be negative.");
    var workloads =
        cases.stream()
            .flatMap(name -> Stream.of(SETS.getOrDefault(name, name).split("\\s+")))
            .map(Workload::parse)
            .distinct()
            .toList();
    var data = Environment.newData();
    try {
      var measured = chosenSystems(new ClassPaths(Environment.HOME, data));
      require(
          measured.stream().anyMatch(system -> workloads.stream().anyMatch(system::supports)),
          "None of these systems can run any of these cases.");
      return measure(measured, workloads, data, directory);
    } finally {
      Cluster.delete(data);
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  private List<RaftSystem> chosenSystems(ClassPaths classPaths) throws IOException {
    var chosen = new ArrayList<RaftSystem>();
    for (var text : systems.stream().distinct().toList()) {
      chosen.add(RaftSystem.parse(text, text, jvmOptions, classPaths));
    }
    if (release != null) {
      chosen.add(
          RaftSystem.parse(Targets.RELEASE, "pekko-raft@" + release, jvmOptions, classPaths));
      require(chosen.getLast().isRelease(), release + " is newer than release 0.4.0.");
    }
    require(
        chosen.stream().noneMatch(system -> system.implementation() == Implementation.ETCD)
            || Environment.hasEtcd(),
        "etcd is not on the PATH.");
    return chosen;
  }

  private int measure(
      List<RaftSystem> measured, List<Workload> workloads, Path data, Path directory)
      throws IOException, InterruptedException {
    var logs = Files.createDirectories(directory.resolve("logs"));
    var timeout = Optional.ofNullable(electionTimeout).map(Duration::ofMillis);
    var timing =
        new Schedule.Timing(
            rounds, starts, time(warmUp), time(settle), time(seconds), time(firstSeconds));
    var conditions = conditions(SyncedWrite.medianMillis(data, 256, Duration.ofMillis(500)));
    var log = new RunLog(directory);
    var problems =
        new Schedule(measured, new Cluster.Settings(peers, timeout, data, logs), timing, log)
            .run(workloads);

    var subject = measured.getFirst().name();
    var builds = measured.stream().filter(RaftSystem::isOurs).map(RaftSystem::name).toList();
    var rest = measured.stream().skip(1).map(RaftSystem::name).toList();
    var foreign =
        measured.stream().map(RaftSystem::name).filter(name -> !builds.contains(name)).toList();
    // The first system is compared with those of other authors or, without any, with all others.
    var others = builds.contains(subject) && !foreign.isEmpty() ? foreign : rest;
    var text =
        String.join(
            "\n",
            conditions,
            new MarkdownTables(new Summary(log.runs(), subject, others)).all(),
            Targets.table(new Summary(log.runs(), subject, foreign), builds),
            problems.isEmpty()
                ? "All checks have passed.\n"
                : String.join("\n\n", problems) + "\n");
    Files.writeString(directory.resolve("results.md"), text);
    System.out.printf("%n%s%nWritten to %s%n", text, directory);
    return problems.isEmpty() ? 0 : 1;
  }

  private static Duration time(double seconds) {
    return Duration.ofMillis(Math.round(seconds * 1000));
  }

  private String conditions(double syncedWrite) {
    return String.format(
        Locale.ROOT,
        "%s, %d processors, Java %s, JVM options %s. Medians of %d windows of %s s or of %d starts,"
            + " with the lowest and the highest value. Counts for each operation include all"
            + " processes. A synced write of 256 bytes takes %.2f ms on this disk (median).%n",
        LocalDate.now(),
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        jvmOptions,
        rounds,
        seconds,
        starts,
        syncedWrite);
  }
}
