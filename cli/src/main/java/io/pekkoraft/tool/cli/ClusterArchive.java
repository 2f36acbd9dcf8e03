package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveAddress;
import io.pekkoraft.internal.recovery.archive.ArchiveDamage;
import io.pekkoraft.internal.recovery.archive.RestorePlanner;
import io.pekkoraft.internal.recovery.archive.ScratchRestore;
import io.pekkoraft.internal.store.schema.EntityCopy;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Option;

/**
 * A picocli mixin that lets a subcommand of {@code ctl} read the archive (the continuous backup) of
 * a running cluster directly. The contacted node only reports the archive's location and the
 * cluster's ID. The archive is read on the machine that runs the command.
 */
final class ClusterArchive {
  @Option(
      names = "--archive",
      paramLabel = "LOCATION",
      description =
          "The location of the cluster's archive, as seen from this machine. Default: the location"
              + " that the node uses.")
  private Optional<String> location = Optional.empty();

  /**
   * Opens the cluster's archive, passes a {@link RestorePlanner} for that archive to {@code
   * reader}, and returns the reader's result. If the planner reports a missing or corrupt object in
   * the archive, this method tries to tell the cluster about the damage.
   *
   * @throws CommandException if the location is a directory path at which this machine finds no
   *     archive
   */
  <T> T read(CtlCommand ctl, Function<RestorePlanner, T> reader) {
    var address =
        ctl.endpoints().post("/raft/archive/address", Map.of(), ArchiveAddress.class).value();
    var place = location.orElse(address.location());
    if (!Archive.isAt(place)) {
      throw new CommandException(
          ExitCode.FAILED,
          "This command needs direct access to the archive (the continuous backup), but finds no"
              + " archive in ["
              + place
              + "] on this machine. Run the command where the archive is mounted, as a user who may"
              + " read the archive, or specify the location with --archive.");
    }
    try (var archive = Archive.at(place)) {
      var planner = address.plannerOf(archive);
      return reader.apply(planner.reportingTo(damage -> report(ctl, damage)));
    }
  }

  private static void report(CtlCommand ctl, ArchiveDamage damage) {
    try {
      ctl.endpoints().post("/raft/archive/damage", damage, ArchiveDamage.class).value();
    } catch (CommandException e) {
      ctl.warn("The archive is damaged, but the damage could not be reported to the cluster: ", e);
    }
  }

  /**
   * Returns an entity as it was at the given time. To read the entity, this method restores the
   * Raft group that stores it from the archive into a temporary directory.
   */
  EntityCopy entity(
      CtlCommand ctl,
      ScratchDirectory scratch,
      ProgressBar progress,
      String persistenceId,
      Instant time) {
    var maxBytes = Runtime.getRuntime().maxMemory() / 8;
    return read(
        ctl,
        planner ->
            scratch.use(space ->
                progress.of(listener ->
                    new ScratchRestore(space, listener)
                        .entity(planner, persistenceId, time, maxBytes))));
  }
}
