package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.Closing;
import io.pekkoraft.internal.recovery.archive.OrderlyStop;
import io.pekkoraft.internal.recovery.archive.UndeleteRequest;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The subcommands of {@code ctl} that work with the archive of a running cluster. The archive is
 * the continuous backup for point-in-time recovery, which consists of base backups and of segments
 * with the later writes.
 *
 * <p>The commands list the restorable times, request a base backup, let the cluster claim the
 * archive location (become the cluster that writes to it), and restore a deleted entity. They also
 * close the cluster for writes before a standby cluster takes over, and open it again. A standby is
 * a copy of the cluster that is kept up to date from the archive.
 */
final class ArchiveCommands {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private ArchiveCommands() {}

  /**
   * Parses a time on the command line. The time must include a UTC offset, so that it means the
   * same instant on every machine.
   */
  static final class Time implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      try {
        return OffsetDateTime.parse(text).toInstant();
      } catch (DateTimeParseException e) {
        throw new TypeConversionException(
            "Expected a date and time with a UTC offset, such as 2027-01-31T14:05:00Z or"
                + " 2027-01-31T15:05+01:00.");
      }
    }
  }

  static List<String> describe(ArchiveStatus archive) {
    return List.of(
        "Archive: "
            + archive
                .newest()
                .map(time -> "restorable to " + time + ", " + archive.age().toSeconds() + " s ago")
                .orElse("no restorable instant is known")
            + ", in "
            + archive.location()
            + "."
            + Stream.concat(archive.problem().stream(), archive.warnings().stream())
                .map(" "::concat)
                .collect(Collectors.joining()),
        "Last restore drill: "
            + archive
                .lastDrill()
                .map(ArchiveCommands::describe)
                .orElse("none. Schedule `pekko-raft backup verify --restore`."));
  }

  private static String describe(RestoreDrill drill) {
    var time = drill.time().truncatedTo(ChronoUnit.SECONDS);
    return drill
        .failure()
        .map(reason -> "FAILED at " + time + ". " + reason)
        .orElse("passed at " + time + ".");
  }

  static void print(List<RestorableRange> ranges, boolean isVerified, PrintWriter out) {
    if (isVerified) {
      out.println("The archive is intact.");
    }
    ranges.forEach(range -> out.println("Restorable: " + range));
    if (ranges.isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "The archive has no restorable instant. Check the location, and the archive's"
              + " line in `pekko-raft ctl status`.");
    }
  }

  @Command(
      name = "archive",
      description =
          "Lists the points in time to which the cluster's archive (its continuous backup) can"
              + " restore the data.")
  static final class Ranges extends CtlCommand.Subcommand {
    @Option(
        names = "--verify",
        description =
            "Also reads the whole archive from this machine, and checks it for corruption.")
    private boolean verifies;

    @Mixin private ClusterArchive archive;
    @Mixin private ProgressBar progress;

    @Override
    public Integer call() {
      var ranges =
          verifies
              ? archive.read(ctl, planner -> progress.of(planner::verify))
              : ctl.endpoints(TIMEOUT)
                  .post("/raft/archive/ranges", Map.of(), ArchiveApi.Ranges.class)
                  .value()
                  .ranges();
      return ctl.show(ranges, () -> print(ranges, verifies, ctl.out()));
    }
  }

  @Command(
      name = "request-base",
      description = {
        "Requests a new base backup (a full backup in the archive), which the cluster takes in the"
            + " background.",
        "A base backup speeds up later restores. It also lets the archive expire its copies of"
            + " previously erased data sooner."
      })
  static final class RequestBase extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      var status =
          ctl.endpoints(TIMEOUT).post("/raft/archive/base", Map.of(), ArchiveStatus.class).value();
      return ctl.show(
          status,
          () ->
              ctl.println(
                  "A new base backup is requested. When it is complete, `pekko-raft ctl status`"
                      + " shows it as the last backup."));
    }
  }

  @Command(
      name = "claim-archive",
      description = {
        "Makes this cluster the owner of its archive, so that archiving continues. This is needed"
            + " if the archive was emptied or reset to an older state, if the cluster's disks were"
            + " moved, or if a copy of the cluster has written to the archive.",
        "Run it on the original cluster. It fails while another cluster is writing the archive."
      })
  static final class Claim extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      var status =
          ctl.endpoints(TIMEOUT).post("/raft/archive/claim", Map.of(), ArchiveStatus.class).value();
      return ctl.show(
          status,
          () -> ctl.println("This cluster writes the archive in " + status.location() + " now."));
    }
  }

  @Command(
      name = "close",
      description = {
        "Closes the cluster for writes and archives its last writes, so that its standby can be"
            + " promoted without data loss.",
        "The cluster stays closed across restarts, until `ctl open`. A closed cluster still serves"
            + " reads, except for entities whose shards use RaftLease."
      })
  static final class Close extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      Closing reply;
      do {
        reply = ctl.endpoints(TIMEOUT).post("/raft/archive/close", Map.of(), Closing.class).value();
      } while (!reply.isComplete());
      return ctl.show(
          reply,
          () -> {
            ctl.println(
                "The cluster is closed for writes, and the archive contains every write that the"
                    + " cluster has acknowledged.");
            ctl.println(
                "Locks can't be renewed now, so entities whose shards use RaftLease stop, and"
                    + " answer no reads.");
            ctl.println(
                "Promote the standby with `pekko-raft backup promote ARCHIVE`, or reopen this"
                    + " cluster with `pekko-raft ctl open`.");
          });
    }
  }

  @Command(name = "open", description = "Lets a closed cluster accept writes again.")
  static final class Open extends CtlCommand.Subcommand {
    @Option(
        names = "--force",
        description =
            "Opens the cluster even if its standby has been promoted. Stop the promoted cluster"
                + " first. The writes that the promoted cluster has accepted are lost.")
    private boolean forces;

    @Override
    public Integer call() {
      // Print the warning before sending the request. A request that fails may still have opened
      // the cluster, and a warning after the request would then not be printed.
      if (forces) {
        ctl.warn(OrderlyStop.FORCED_OPEN_WARNING);
      }
      var request = new ArchiveApi.OpenRequest(Optional.of(forces));
      var status =
          ctl.endpoints(TIMEOUT).post("/raft/archive/open", request, ArchiveStatus.class).value();
      return ctl.show(status, () -> ctl.println("The cluster accepts writes."));
    }
  }

  @Command(
      name = "undelete-entity",
      description = {
        "Restores a deleted entity from the archive, as it was at the given time.",
        "Its events get new offsets and higher sequence numbers, so the command fails if a"
            + " projection would process them twice."
      })
  static final class Undelete extends EntityCommands.OfEntity {
    @Option(
        names = "--time",
        paramLabel = "TIME",
        required = true,
        converter = Time.class,
        description = "A time before the deletion, such as 2027-01-31T14:05:00Z.")
    private Instant time;

    @Option(
        names = "--force",
        description =
            "Restores the entity even if that brings back payloads that have since been replaced,"
                + " or if projections receive its events twice, or only some of them. The views"
                + " concerned can't be read until you rebuild them or accept their gaps.")
    private boolean forces;

    @Option(
        names = "--even-if-erased",
        description = "Restores the entity even if it may have been erased with `ctl erase`.")
    private boolean mayUndoErasure;

    @Mixin private ClusterArchive archive;
    @Mixin private ScratchDirectory scratch;
    @Mixin private ProgressBar progress;

    @Override
    public Integer call() {
      var entity = archive.entity(ctl, scratch, progress, qualified(id), time);
      // An erasure (`ctl erase`) permanently removes deleted data from the nodes, for example for
      // the GDPR, and a restore from the archive must not undo it by accident. Check for an erasure
      // only after the entity has been read from the archive. The read may take a long time, and
      // the check must also find an erasure that happened in the meantime.
      if (!mayUndoErasure && archive.read(ctl, planner -> planner.mayHaveErasedSince(time))) {
        throw new CommandException(
            ExitCode.FAILED,
            "Entity "
                + name()
                + " may have been erased: the archive does not rule out an erasure after "
                + time
                + " whose entities it does not know. Nothing was changed. Compare"
                + " the id with your list of erased entities. To put the entity back, add"
                + " --even-if-erased.");
      }
      var request = new UndeleteRequest(entity.undelete(0), entity.replacedAt(), forces);
      var result =
          ctl.endpoints(TIMEOUT)
              .postBytes(
                  "/raft/archive/undelete", RaftCbor.write(request), UndeleteRequest.Result.class)
              .value();
      return ctl.show(
          result,
          () ->
              ctl.println(
                  String.format(
                      Locale.ROOT,
                      "Entity %s was restored with %s%s%s.%s%s",
                      name(),
                      BackupCommand.count(result.events(), "event"),
                      result.snapshot() ? " and a snapshot" : "",
                      result.state() ? " and its state" : "",
                      result.shift() == 0
                          ? ""
                          : " Its sequence numbers were increased by " + result.shift() + ".",
                      result.warning().map(it -> " " + it).orElse(""))));
    }
  }
}
