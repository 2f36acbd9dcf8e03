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
 * Lets a subcommand of {@code ctl} read the archive of a running cluster by itself. The node only
 * says where the archive is, so no restored data reaches its disk.
 */
final class ClusterArchive {
  @Option(
      names = "--archive",
      paramLabel = "LOCATION",
      description =
          "Where this machine finds the cluster's archive. Default: the location that the node"
              + " uses.")
  private Optional<String> location = Optional.empty();

  /** Runs a read, and tells the cluster of the damage that the read finds. */
  <T> T read(CtlCommand ctl, Function<RestorePlanner, T> reader) {
    var address =
        ctl.endpoints().post("/raft/archive/address", Map.of(), ArchiveAddress.class).value();
    var place = location.orElse(address.location());
    if (!Archive.isAt(place)) {
      throw new CommandException(
          ExitCode.FAILED,
          "This command reads the archive itself, but finds none in ["
              + place
              + "] on this machine. Run it where the archive is mounted, as a user who may read it,"
              + " or name its location with --archive.");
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
      ctl.warn("The cluster was not told of the damage: " + e.getMessage());
    }
  }

  /** Restores the group of an entity into a scratch directory, and returns that entity. */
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
            scratch.use(
                space ->
                    progress.of(
                        listener ->
                            new ScratchRestore(space, listener)
                                .entity(planner, persistenceId, time, maxBytes))));
  }
}
