package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.archive.SingleBackup;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.RestorePlan;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import io.pekkoraft.internal.recovery.standby.Promotion;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.internal.recovery.standby.StandbyCoordination;
import io.pekkoraft.internal.recovery.standby.StandbyStatus;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/**
 * The commands and options for a standby. A standby is a set of data directories that {@code backup
 * restore --follow} keeps up to date with the archive (the continuous backup) of another cluster.
 * The standby serves no requests until {@code backup promote} turns it into a new cluster. The
 * command {@code backup standby} shows the standby's status.
 *
 * <p>Each directory is maintained by its own {@link Standby} job, which is called a node of the
 * standby. The nodes coordinate through files in a shared location, which by default is the archive
 * itself. A one-time restore with {@code backup restore --nodes} uses the same jobs and files, so
 * that several machines can each restore their own data directory.
 */
final class StandbyCommands {
  private StandbyCommands() {}

  /**
   * A picocli mixin for the option {@code --coordination}, which all commands of a standby share.
   * The option specifies the directory or S3 location in which the standby's nodes exchange their
   * coordination files.
   */
  static final class Location {
    @Option(
        names = "--coordination",
        paramLabel = "LOCATION",
        description =
            "A directory or s3://BUCKET/PREFIX through which the restoring nodes coordinate. All"
                + " nodes must be able to write there. Default: the archive. This option is"
                + " required if several nodes restore a single backup instead of an archive.")
    private String location;

    private ObjectStore open(String archive) {
      try {
        return ObjectStores.at(location == null ? archive : location);
      } catch (IllegalArgumentException e) {
        throw new CommandException(ExitCode.USAGE, e.getMessage());
      }
    }
  }

  /**
   * A picocli mixin with the options that make {@code backup restore} run as a standby ({@code
   * --follow}), or as one of several nodes that each restore their own directory ({@code --nodes}).
   * This class also runs such a restore.
   */
  static final class Nodes {
    private static final long MEMORY_BYTES = 64 << 20;

    @Option(
        names = "--follow",
        description =
            "Runs a standby: keeps applying new writes from the archive, and exits after `backup"
                + " promote` has turned the standby into a new cluster.")
    private boolean follows;

    @Option(
        names = "--nodes",
        paramLabel = "N",
        description =
            "The number of nodes of the new cluster, if each node runs this command for its own"
                + " DIR.")
    private Integer count;

    @Option(
        names = "--node",
        paramLabel = "NAME",
        description =
            "The name of this node, which --nodes requires. Keep the same name if the node's disk"
                + " is replaced.")
    private String name;

    @Option(
        names = "--erase-within",
        paramLabel = "TIME",
        converter = TimeSpan.class,
        description =
            "The time within which the standby removes deleted data from its files, if that is"
                + " to be shorter than the cluster's pekko-raft.event-store.erase-within. Requires"
                + " --follow.")
    private Duration eraseWithin;

    @Mixin private Location coordination;

    /**
     * Returns true if {@code --follow} or {@code --nodes} was given, in which case the restore must
     * be performed by {@link #run}.
     *
     * @param hasEnd true if {@code --time} or {@code --offset} was given
     * @throws CommandException if the options conflict
     */
    boolean areRequested(RestoreTarget target, boolean hasEnd) {
      require(!follows || !hasEnd, "--follow can't be combined with --time or --offset.");
      require(follows || eraseWithin == null, "--erase-within needs --follow.");
      require((count == null) == (name == null), "Give --nodes and --node together.");
      require(count == null || count >= 1, "--nodes must be at least 1.");
      require(
          count == null || target.directories().size() == 1, "With --nodes, name only one DIR.");
      var areRequested = follows || count != null;
      require(
          areRequested || coordination.location == null,
          "--coordination needs --follow or --nodes.");
      return areRequested;
    }

    private static void require(boolean condition, String problem) {
      if (!condition) {
        throw new CommandException(ExitCode.USAGE, problem);
      }
    }

    /**
     * Runs one {@link Standby} node for each target directory on the calling thread, and returns
     * when all of these nodes have finished.
     */
    void run(BackupCommand.Subcommand command, RestoreTarget target, RestorePoint end) {
      var isBackup = command.isBackup();
      require(!isBackup || !follows, "--follow needs an archive, but BACKUP is a single backup.");
      require(
          !isBackup || end instanceof RestorePoint.Newest,
          "--time and --offset need an archive, but BACKUP is a single backup.");
      require(
          !isBackup || coordination.location != null,
          "For a single backup, --nodes needs --coordination: a new directory or S3 location to"
              + " which all nodes can write.");
      var nodes = new ArrayList<Standby>();
      try (var files = new LocalFiles(MEMORY_BYTES);
          var store = coordination.open(command.location);
          var archive = Archive.at(command.location)) {
        command.progress.of(progress -> {
          try {
            for (var options : optionsOf(target, end)) {
              var prefix = target.directories().size() == 1 ? "" : options.node() + ": ";
              var environment = environment(files, command, prefix, progress);
              RestoreSource source =
                  isBackup
                      ? new SingleBackup(new BackupDirectory(archive.store(), ""))
                      : new ArchiveTail(archive);
              nodes.add(new Standby(source, new StandbyCoordination(store), options, environment));
            }
            if (follows) {
              nodes.get(0).rehearse();
            }
            runToEnd(nodes, command.progress::isCancelled);
            return null;
          } finally {
            nodes.forEach(Standby::close);
          }
        });
      }
    }

    private List<Standby.Options> optionsOf(RestoreTarget target, RestorePoint end) {
      var directories = target.directories();
      var zones = RestorePlan.zonesOf(target);
      return IntStream.range(0, directories.size())
          .mapToObj(index ->
              new Standby.Options(
                  directories.get(index),
                  name == null ? Standby.Options.nodeName("node", index, directories.size()) : name,
                  zones.get(index),
                  count == null ? directories.size() : count,
                  target,
                  follows ? Optional.empty() : Optional.of(end),
                  Optional.ofNullable(eraseWithin),
                  Optional.empty()))
          .toList();
    }

    private static Standby.Environment environment(
        StoreFiles files,
        BackupCommand.Subcommand command,
        String prefix,
        Consumer<BackupProgress> progress) {
      Executor compactions =
          task -> {
            var thread = new Thread(task, "pekko-raft.standby-erasure");
            thread.setDaemon(true);
            thread.start();
          };
      Consumer<String> out =
          line -> {
            command.progress.end();
            command.println(prefix + line);
            command.out().flush();
          };
      return new Standby.Environment(files, SystemClock.JDK, compactions, out, progress);
    }

    private static void runToEnd(List<Standby> nodes, BooleanSupplier isCancelled) {
      while (!isCancelled.getAsBoolean()) {
        var pauses = new ArrayList<Duration>();
        for (var node : nodes) {
          if (node.step() instanceof BackgroundJob.Next.After next) {
            pauses.add(next.delay());
          }
        }
        if (pauses.isEmpty()) {
          return;
        }
        sleep(Collections.min(pauses));
      }
      nodes.forEach(Standby::flush);
      throw new CancellationException("The command was interrupted. Repeat it to resume.");
    }
  }

  private static void sleep(Duration time) {
    try {
      Thread.sleep(time.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException("The command was interrupted.");
    }
  }

  /**
   * Parses a duration in the style of a configuration file, such as {@code 30s}, {@code 5m}, {@code
   * 12h} or {@code 7d}.
   */
  static final class TimeSpan implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      if (!text.matches("[1-9]\\d{0,3}[smhd]")) {
        throw new TypeConversionException("Expected a duration such as 30s, 5m, 12h or 7d.");
      }
      return Duration.parse((text.endsWith("d") ? "P" : "PT") + text);
    }
  }

  /**
   * The base class of the commands that apply to a standby as a whole rather than to one of its
   * nodes.
   */
  abstract static class Subcommand extends CliCommand implements Runnable {
    @Parameters(
        paramLabel = "ARCHIVE",
        description = "The archive that the standby follows: a directory, or s3://BUCKET/PREFIX.")
    String archive;

    @Mixin Location coordination;
  }

  @Command(name = "standby", description = "Shows the nodes of a standby, and their lag.")
  static final class Status extends Subcommand {
    @Option(names = "--json", description = "Prints JSON.")
    private boolean isJson;

    @Option(
        names = "--max-lag",
        paramLabel = "TIME",
        converter = TimeSpan.class,
        description =
            "For monitoring: exits with code 1 unless every node is following the archive and lags"
                + " by at most this time, such as 1m.")
    private Optional<Duration> maxLag = Optional.empty();

    @Override
    public void run() {
      StandbyStatus status;
      try (var store = coordination.open(archive);
          var source = Archive.at(archive)) {
        status = StandbyStatus.read(new StandbyCoordination(store), source, Instant.now());
      }
      var problems = status.problems(maxLag);
      if (isJson) {
        out().println(AdminJson.tree(status).toPrettyString());
      } else {
        print(status, problems);
      }
      if (maxLag.isPresent() && !problems.isEmpty()) {
        throw new CommandException(ExitCode.FAILED, isJson ? String.join(" ", problems) : "");
      }
    }

    private void print(StandbyStatus status, List<String> problems) {
      var table = new TextTable("NODE", "ZONE", "STATE", "GROUPS", "AS OF", "LAG");
      for (var node : status.nodes()) {
        table.row(
            node.name(),
            node.zone(),
            node.state(),
            node.groups().stream().map(Placement::groupName).collect(Collectors.joining(",")),
            node.asOf(),
            node.lagSeconds().map(seconds -> seconds + " s"));
      }
      table.print(out());
      if (status.isPromoted() && status.abandonment().isEmpty()) {
        println("The standby was promoted.");
      } else if (problems.isEmpty()) {
        println("All nodes follow the archive.");
      } else {
        problems.forEach(this::println);
      }
    }
  }

  /**
   * The command {@code backup promote}. It tries to make the former cluster (the cluster whose
   * archive the standby follows) reject writes, but only indirectly, by recording the promotion in
   * the archive. A node of the former cluster may accept writes until it finds this record, and the
   * new cluster may lack those writes. If possible, the operator therefore first runs {@code ctl
   * close}, which directly makes the nodes reject writes and then uploads their remaining writes to
   * the archive.
   */
  @Command(
      name = "promote",
      description = {
        "Turns a standby into a new cluster, and closes the former cluster for writes.",
        "Run `ctl close` on the former cluster first. That command marks the archive as complete"
            + " with a final segment, which proves that no write is lost."
      })
  static final class Promote extends Subcommand {
    private static final Duration PAUSE = Duration.ofMillis(200);

    @Option(
        names = "--force",
        description =
            "Promotes the standby with the newest state that the archive or the standby's nodes"
                + " have, even though acknowledged writes may be lost.")
    private boolean forces;

    @Override
    public void run() {
      try (var store = coordination.open(archive);
          var source = Archive.at(archive)) {
        var place = new StandbyCoordination(store);
        print(new Promotion(source, place, SystemClock.JDK, () -> sleep(PAUSE)).run(forces));
      }
    }

    private void print(StandbyCoordination.Decision decision) {
      var shape = decision.cluster().shape();
      println(
          "Promoted: "
              + BackupCommand.count(shape.groups(), "event group")
              + " on "
              + BackupCommand.count(decision.cluster().directories().size(), "node")
              + " as of "
              + decision.state().cut().time()
              + (decision.losses().isEmpty()
                  ? ". No acknowledged write is lost."
                  : ". Acknowledged writes may be lost:"));
      if (!decision.losses().isEmpty()) {
        decision.losses().forEach(loss -> println("  " + loss));
        decision
            .state()
            .snapshots()
            .machines()
            .forEach((name, it) ->
                println("  The machine group " + name + " is as of " + it.time() + "."));
      }
      decision.warnings().forEach(this::println);
      // Each list of peer ids is in the order of the nodes, which are sorted by name.
      shape
          .peers()
          .forEach((group, ids) ->
              println(
                  "Group "
                      + group
                      + " has the peers "
                      + ids
                      + ", in the order of the sorted node names."));
      println(
          "Start each node when its `backup restore` command has exited. Configure a new"
              + " pekko-raft.archive.location, and set pekko-raft.event-store.groups = "
              + shape.groups()
              + ".");
    }
  }
}
