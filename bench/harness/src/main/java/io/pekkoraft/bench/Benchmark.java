package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.MarkdownTables;
import io.pekkoraft.bench.results.Plots;
import io.pekkoraft.bench.results.RunLog;
import io.pekkoraft.bench.results.Summary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code bench/run}. */
@Command(
    name = "bench/run",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Compares Raft systems on this machine, or measures a scenario of Pekko Raft alone.",
      "`bench/run application --help` describes the main benchmark, which measures entities.",
      "`bench/run views --help` describes the comparison of projections and views.",
      "`bench/run everyday --help` describes the cost of a write with a view at a low rate.",
      "`bench/run micro [OPTIONS OF JMH]` runs the benchmarks of single rules and formats."
    })
final class Benchmark implements Callable<Integer> {
  @Spec private CommandLine.Model.CommandSpec command;

  @Parameters(
      arity = "0..1",
      defaultValue = "compare",
      paramLabel = "SCENARIO",
      description = "${COMPLETION-CANDIDATES}")
  private Scenario scenario;

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "NAME",
      description = {
        "For the scenario compare. pekko-raft:FILE is Pekko Raft with the settings of this file.",
        "pekko-raft@DIRECTORY is the version of another checkout, whose benchmarks are built.",
        "Default: all"
      })
  private List<String> systems;

  @Option(
      names = "--in-flight",
      split = ",",
      defaultValue = "1,16,64,256,1024",
      paramLabel = "COUNT",
      description = "Numbers of commands in flight; each stays constant during a run")
  private List<Integer> inFlight;

  @Option(
      names = "--repeats",
      defaultValue = "5",
      paramLabel = "COUNT",
      description = "Number of runs of each system with each workload")
  private int repeats;

  @Option(
      names = "--seconds",
      defaultValue = "5",
      paramLabel = "SECONDS",
      description = "Duration of each measurement")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "180",
      paramLabel = "SECONDS",
      description = {
        "Longest load before the first measurement of each started cluster.",
        "The load ends earlier when the JVMs' compilers need at most a tenth of a processor."
      })
  private int warmUp;

  @Option(
      names = "--in-turns",
      description = {
        "Starts each system once, and keeps it running, so that the systems take turns within"
            + " seconds.",
        "Measures only writes. Idle systems must be quiet, so leave out aeron, whose threads poll."
      })
  private boolean inTurns;

  @Option(
      names = "--payload",
      defaultValue = "256",
      paramLabel = "BYTES",
      description = "Size of a command")
  private int payload;

  @Option(
      names = "--peers",
      defaultValue = "3",
      paramLabel = "COUNT",
      description = "Peers of a group, for the scenario compare")
  private int peers;

  @Option(
      names = "--election-timeout",
      paramLabel = "MILLISECONDS",
      description = "Election timeout of all systems; without it, each uses its own default")
  private Integer electionTimeout;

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
    if (Files.exists(directory.resolve("runs.csv"))) {
      throw invalid(directory + " has results already. Choose another --output.");
    }
    if (peers < 1 || peers > Cluster.MAX_PEERS) {
      throw invalid("--peers must be from 1 to " + Cluster.MAX_PEERS + ", but is " + peers + ".");
    }
    var parameters = new Scenario.Parameters(chosenSystems(), inFlight, payload);
    var measured = scenario.systems(parameters);
    var steps = steps(measured, parameters);
    var directories = Environment.directories(directory);
    var syncedWrite = Environment.syncedWriteMillis(directories, payload);
    var log = new RunLog(directory);
    var settings = new Schedule.Settings(directories);
    new Schedule(
            steps,
            (inTurns ? settings.keepClusters() : settings)
                .warmUp(Duration.ofSeconds(scenario == Scenario.RECOVERY ? 0 : warmUp))
                .measured(Duration.ofSeconds(seconds))
                .electionTimeout(Optional.ofNullable(electionTimeout).map(Duration::ofMillis)),
            log)
        .run();
    var summary = summary(log, measured);
    var text = conditions(syncedWrite) + "\n" + new MarkdownTables(summary).all();
    Files.writeString(directory.resolve("results.md"), text);
    new Plots(summary).write(directory);
    System.out.printf("%n%s%nWritten to %s%n", text, directory);
    return log.runs().size() == steps.size() ? 0 : 1;
  }

  private List<RaftSystem> chosenSystems() {
    var names = new ArrayList<>(systems == null ? RaftSystem.names() : systems);
    var etcd = RaftSystem.ETCD.name();
    if (names.contains(etcd) && !Environment.hasEtcd()) {
      if (systems != null) {
        throw invalid("etcd is not installed. On Debian: apt-get install -y etcd-server");
      }
      System.out.println(
          "etcd is left out, because it is not installed. On Debian: apt-get install -y"
              + " etcd-server");
      names.remove(etcd);
    }
    return names.stream().map(name -> RaftSystem.named(name).withPeers(peers)).toList();
  }

  private ParameterException invalid(String problem) {
    return new ParameterException(command.commandLine(), problem);
  }

  private List<Step> steps(List<RaftSystem> measured, Scenario.Parameters parameters) {
    var workloads = scenario.workloads(parameters);
    var steps =
        IntStream.rangeClosed(1, repeats)
            .boxed()
            .flatMap(round ->
                measured.stream()
                    .flatMap(system ->
                        workloads.stream()
                            .filter(each -> system.processes() > 1 || !each.stopsPeers())
                            .map(workload -> new Step(round, system, workload))));
    if (!inTurns) {
      return steps.toList();
    }
    return steps
        .filter(step -> step.workload().operation() == Workload.Operation.WRITE)
        .sorted(
            Comparator.comparingInt(Step::round)
                .thenComparingInt(step -> workloads.indexOf(step.workload())))
        .toList();
  }

  /** Compares the first system with those of other authors; if there are none, with all others. */
  private Summary summary(RunLog log, List<RaftSystem> measured) {
    var rest = scenario.compares() ? measured.subList(1, measured.size()) : List.<RaftSystem>of();
    var foreign = rest.stream().filter(system -> !system.isOurs()).toList();
    var others = foreign.isEmpty() ? rest : foreign;
    return new Summary(
        log.runs(), measured.get(0).name(), others.stream().map(RaftSystem::name).toList());
  }

  private String conditions(double syncedWrite) {
    return String.format(
        Locale.ROOT,
        "%s, %d processors, Java %s. Medians of %d runs of %d s, with the lowest and the highest"
            + " value. A synced write of %d bytes takes %.2f ms on this disk (median).%n",
        LocalDate.now(),
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        repeats,
        seconds,
        payload,
        syncedWrite);
  }
}
