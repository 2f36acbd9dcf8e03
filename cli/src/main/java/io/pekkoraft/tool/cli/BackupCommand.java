package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreResult;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.RestorePoint;
import io.pekkoraft.internal.recovery.archive.ScratchRestore;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.internal.recovery.standby.Standby;
import io.pekkoraft.store.javadsl.Backups;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code backup} command, whose subcommands list, verify and restore backups without contacting
 * a cluster. They accept either a single backup or an archive, which is the continuous backup for
 * point-in-time recovery. The subcommands for a standby cluster (a copy that is kept up to date
 * from an archive, for failover) are in {@link StandbyCommands}.
 *
 * <p>{@link Create} writes a backup. It needs a running cluster, so it is registered as {@code ctl
 * backup} instead.
 */
@Command(
    name = "backup",
    description = "Lists, verifies or restores an archive or a backup, and runs a standby.",
    subcommands = {
      BackupCommand.Ranges.class,
      BackupCommand.Verify.class,
      BackupCommand.Restore.class,
      StandbyCommands.Status.class,
      StandbyCommands.Promote.class
    })
final class BackupCommand {
  private static final int MIB = 1 << 20;

  private BackupCommand() {}

  /** A base class for subcommands that read a single backup or an archive from a given location. */
  abstract static class Subcommand extends CliCommand implements Runnable {
    @Parameters(
        index = "0",
        paramLabel = "BACKUP",
        description = "The directory of a backup or archive, or s3://BUCKET/PREFIX.")
    String location;

    @Mixin ProgressBar progress;

    /**
     * Returns true if the location is not an archive and has the manifest file of a single backup.
     * This is not simply the opposite of {@link #isArchive}: both methods return false for a
     * directory in which an archive has not been created yet or has been deleted.
     */
    final boolean isBackup() {
      return !isArchive() && Files.exists(Path.of(location, BackupDirectory.MANIFEST));
    }

    final boolean isArchive() {
      try {
        return Archive.isAt(location);
      } catch (IllegalArgumentException e) {
        throw new CommandException(ExitCode.USAGE, e.getMessage());
      }
    }
  }

  private static String describe(BackupInfo backup) {
    var parts = new ArrayList<String>();
    if (backup.eventGroups() > 0) {
      parts.add(count(backup.eventGroups(), "event group"));
    }
    backup.plainGroups().forEach(group -> parts.add("group " + group));
    backup.machineGroups().forEach(group -> parts.add("machine group " + group));
    return String.format(
        Locale.ROOT,
        "%s as of %s, %s",
        parts.isEmpty() ? "no groups" : String.join(", ", parts),
        backup.time().truncatedTo(ChronoUnit.MILLIS),
        ClusterCommands.bytes(backup.bytes()));
  }

  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  @Command(
      name = "backup",
      description = {
        "Writes a backup to a directory on this machine, while the cluster keeps running.",
        "The backup contains the event store of the whole cluster at one instant, all machine"
            + " groups (started with ClusterRaft), and all plain groups (spawned with RaftGroup)."
            + " It fails if a group is unavailable, or if a node does not report its plain groups."
      })
  static final class Create extends CtlCommand.Subcommand {
    /**
     * How long the command waits by default for the node's response, and then for each further
     * piece of the backup. This timeout does not limit the duration of the whole backup.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(paramLabel = "DIR", description = "A new or empty directory.")
    private Path directory;

    @Option(
        names = "--rate",
        paramLabel = "MIB",
        description = "Limits the bandwidth, in MiB per second. Default: ${DEFAULT-VALUE}.")
    private int rate = (int) (Backups.DEFAULT_BYTES_PER_SECOND / MIB);

    @Option(
        names = "--without-node",
        paramLabel = "NAME",
        split = ",",
        description =
            "Succeeds even if this node is down or runs release 0.4.0. The backup then lacks the"
                + " plain groups that run only there.")
    private List<String> excludedNodes = new ArrayList<>();

    @Option(
        names = "--without-group",
        paramLabel = "NAME",
        split = ",",
        description = "Leaves this plain group out of the backup.")
    private List<String> excludedGroups = new ArrayList<>();

    @Mixin private ProgressBar progress;

    private InputStream download(Endpoints endpoints) {
      var query =
          Stream.concat(
                  excludedNodes.stream().map(it -> "without-node=" + URLEncoder.encode(it, UTF_8)),
                  excludedGroups.stream()
                      .map(it -> "without-group=" + URLEncoder.encode(it, UTF_8)))
              .collect(Collectors.joining("&"));
      return endpoints.download(
          "/raft/backup" + (query.isEmpty() ? "" : "?" + query),
          BackupNode.MEDIA_TYPE,
          headers -> {
            if (headers.firstValue(BackupNode.ALL_NODES_HEADER).isEmpty()) {
              requireOtherNodesExcluded(endpoints);
            }
          });
    }

    private void requireOtherNodesExcluded(Endpoints endpoints) {
      var status = endpoints.get(ClusterCommands.PATH, ClusterStatus.class).value();
      var others =
          status.nodes().stream()
              .map(ClusterStatus.Node::name)
              .filter(it -> !it.equals(status.self()) && !excludedNodes.contains(it))
              .toList();
      if (!others.isEmpty()) {
        throw new CommandException(
            ExitCode.FAILED,
            "The node "
                + status.self()
                + " runs release 0.4.0, which does not ask the nodes "
                + others
                + " for their plain groups. "
                + BackupExclusions.adviceFor(others));
      }
    }

    @Override
    public Integer call() {
      requireUsage(rate >= 1, "--rate must be at least 1, but was " + rate + ".");
      var endpoints = ctl.endpoints(TIMEOUT);
      var backup =
          progress.of(listener ->
              new BackupWriter(directory, (long) rate * MIB, listener, progress::isCancelled)
                  .write(() -> download(endpoints)));

      try {
        ctl.endpoints().post("/raft/backup/complete", backup, BackupInfo.class).value();
      } catch (CommandException e) {
        ctl.warn("The backup is complete, but the cluster may not show it as its last backup: ", e);
      }
      return ctl.show(
          backup,
          () ->
              ctl.println(
                  "The backup in [" + directory + "] is complete: " + describe(backup) + "."));
    }
  }

  @Command(
      name = "list",
      description = "Lists the points in time that can be restored from an archive or a backup.")
  static final class Ranges extends Subcommand {
    @Override
    public void run() {
      if (isArchive()) {
        ArchiveCommands.print(Backups.listArchive(location), false, out());
      } else {
        println("Restorable: " + describe(BackupDirectory.open(Path.of(location)).info()));
      }
    }
  }

  @Command(
      name = "verify",
      description = "Checks that a backup or archive is complete and matches its checksums.")
  static final class Verify extends Subcommand {
    @Option(
        names = "--restore",
        description =
            "Runs a restore drill, which is a trial restore: it restores the newest state of each"
                + " event group into a temporary directory, and reads all of the data. For an"
                + " archive, the result is stored there, and `ctl status` shows it.")
    private boolean restores;

    @Mixin private ScratchDirectory scratch;

    private <T> T drill(Function<ScratchRestore, T> drill) {
      return scratch.use(
          space -> progress.of(listener -> drill.apply(new ScratchRestore(space, listener))));
    }

    @Override
    public void run() {
      if (restores && isArchive()) {
        try (var archive = Archive.at(location)) {
          var time = drill(it -> it.drill(archive, InstantSource.system()));
          println(
              "The restore drill has passed: the archive restores the event store as of "
                  + time
                  + ".");
        }
      } else if (isArchive()) {
        var ranges = progress.of(listener -> Backups.verifyArchive(location, listener));
        ArchiveCommands.print(ranges, true, out());
      } else {
        var backup = progress.of(listener -> Backups.verify(Path.of(location), listener));
        println("The backup in [" + location + "] is intact: " + describe(backup) + ".");
        if (restores) {
          var time = drill(it -> it.drill(BackupDirectory.open(Path.of(location))));
          println(
              "The restore drill has passed: the backup restores the event store as of "
                  + time
                  + ".");
        }
      }
    }
  }

  @Command(
      name = "restore",
      description = {
        "Creates a new cluster from a backup or an archive, by writing one data directory for each"
            + " node.",
        "If the backup is damaged or a directory already contains data, the command fails and"
            + " changes nothing.",
        "If the restore is interrupted, repeat the same command."
      })
  static final class Restore extends Subcommand {

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "DIR",
        description = "A new or empty data directory for each node.")
    private List<Path> targets;

    @Option(
        names = "--time",
        paramLabel = "TIME",
        converter = ArchiveCommands.Time.class,
        description =
            "The point in time to restore from an archive, such as 2027-01-31T14:05:00Z. Default:"
                + " the latest restorable time.")
    private Instant time;

    @Option(
        names = "--offset",
        paramLabel = "OFFSET",
        description =
            "The offset of the last event to restore from an archive. Use it instead of --time.")
    private Long offset;

    @Option(
        names = "--replicas",
        paramLabel = "N",
        description =
            "The number of replicas of each event group. Default: the number in the backed-up"
                + " cluster, or 3 if the backup is of a single JVM, but at most one for each node.")
    private Optional<Integer> replicas = Optional.empty();

    @Option(
        names = "--groups",
        paramLabel = "N",
        description =
            "The number of event groups, the Raft groups over which the entities are distributed."
                + " Default: the number in the backup, which restores faster than any other. For"
                + " the backup of a cluster without the journal, this option adds an empty"
                + " journal.")
    private Optional<Integer> groups = Optional.empty();

    @Option(
        names = "--zone",
        paramLabel = "ZONE",
        split = ",",
        description =
            "The failure zone of each DIR, in the same order, so that the replicas of a group are"
                + " placed in different zones.")
    private List<String> zones = new ArrayList<>();

    @Option(
        names = "--cluster",
        negatable = true,
        description =
            "If there is only one DIR, whether the restored event store runs on Pekko Cluster."
                + " Default: the same as when the backup was taken.")
    private Boolean isCluster;

    @Option(
        names = "--peers",
        paramLabel = "ID",
        split = ",",
        description =
            "The peer ids for plain groups (groups spawned with RaftGroup), one id for each DIR."
                + " Default: the ids of the former voters.")
    private List<PeerId> peers = new ArrayList<>();

    @Option(
        names = "--without-group",
        paramLabel = "NAME",
        split = ",",
        description =
            "Lets this machine group start without data if the archive has no snapshot of it.")
    private List<String> omittedGroups = new ArrayList<>();

    @Option(
        names = "--even-if-erased",
        description =
            "Restores even if erased data returns that the restore can't erase again, such as rows"
                + " of views. Entities whose erasure the archive has recorded stay erased.")
    private boolean acceptsErasedData;

    @Mixin private StandbyCommands.Nodes nodes;

    @Override
    public void run() {
      var target =
          RestoreTarget.of(targets).withPeers(peers).withZones(zones).withoutGroups(omittedGroups);
      target = acceptsErasedData ? target.evenIfErased() : target;
      target = groups.map(target::withGroups).orElse(target);

      target = replicas.map(target::withReplicas).orElse(target);
      restore(isCluster == null ? target : target.withCluster(isCluster));
      if (acceptsErasedData && isArchive()) {
        println(
            "With --even-if-erased, erased data such as rows of views may be back. On the new"
                + " cluster, rebuild the views that read erased entities, repeat any erasure that"
                + " named no entity, and run `pekko-raft ctl erase`.");
      }
    }

    private void restore(RestoreTarget target) {
      if (time != null && offset != null) {
        throw new CommandException(ExitCode.USAGE, "Give either --time or --offset, not both.");
      } else if (nodes.areRequested(target, time != null || offset != null)) {
        nodes.run(this, target, point());
      } else if (isArchive()) {
        var result =
            progress.of(listener ->
                offset == null
                    ? Backups.restoreArchive(location, Optional.ofNullable(time), target, listener)
                    : Backups.restoreArchiveToOffset(location, offset, target, listener));
        print(result);
        for (var group : result.peers().keySet()) {
          println(
              "The plain group "
                  + group
                  + " is restored from the base backup, so its state may be older than the restored"
                  + " time.");
        }
        result
            .machineGroups()
            .forEach(
                (group, at) -> println("The machine group " + group + " is as of " + at + "."));
        for (var group : result.missingMachineGroups()) {
          println(
              "The machine group "
                  + group
                  + " is NOT restored, because the archive has no snapshot of it for this time. The"
                  + " group starts without data.");
        }
        println("Give the new cluster a new pekko-raft.archive.location.");
      } else if (time == null && offset == null) {
        print(progress.of(listener -> Backups.restore(Path.of(location), target, listener)));
      } else {
        throw new CommandException(
            ExitCode.USAGE,
            (time == null ? "--offset" : "--time")
                + " needs an archive, but ["
                + location
                + "] is not an archive.");
      }
    }

    private RestorePoint point() {
      if (offset != null) {
        return RestorePoint.atOffset(offset);
      }
      return time == null ? RestorePoint.newest() : RestorePoint.at(time);
    }

    private void print(RestoreResult result) {

      println("Restored " + describe(result.backup()) + ".");
      println(
          "Stop the former cluster. Then start "
              + (targets.size() == 1 ? "the node on " : "one node on each of ")
              + targets
              + ".");
      if (result.groups() > 0) {
        println(Standby.noteOnErasures(isArchive()));
      }
      result
          .peers()
          .forEach((group, ids) ->
              println(
                  "Group "
                      + group
                      + " has the peers "
                      + ids
                      + ", in the order of the data directories."));
      if (result.groups() == 0) {
        if (result.cluster()) {
          println(
              "The cluster has no journal. The configuration of its nodes must include"
                  + " \"pekko-raft-cluster\", with pekko-raft.placement.replicas = "
                  + result.replicas()
                  + ".");
        }
        return;
      }
      println(
          "Run the event store "
              + (result.cluster() ? "on" : "without")
              + " Pekko Cluster, with pekko-raft.placement.replicas = "
              + result.replicas()
              + " and pekko-raft.event-store.groups = "
              + result.groups()
              + ".");
      if (result.backup().eventGroups() == 0) {
        println(
            "The journal is new and empty. Add RocksDB to the application, and include"
                + " \"pekko-raft\" instead of \"pekko-raft-cluster\". If your entities have events"
                + " in another journal, copy them with `pekko-raft migrate` before the first"
                + " start.");
        return;
      }
      println(
          "Projections continue from their offsets. A query fails if it starts from an offset that"
              + " is newer than the backup.");
    }
  }
}
