package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.EntityApi.CleanupRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.PreviewRequest;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.NodeProgress;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ctl erase} command, which starts an erasure and waits a limited time for it. A
 * deletion only hides data from readers, whereas an erasure removes the deleted payloads from the
 * files of all nodes. If an entity is given, the command deletes that entity first.
 *
 * <p>A <em>view</em> is a set of tables in the event store that a projection fills. The erasure
 * does not delete rows of views. It relies on the projection to delete an entity's rows. The rows
 * may therefore remain if the projection has <em>skipped</em> an event (it was told not to process
 * the event) or <em>missed</em> one (the event was removed before the projection read it). Without
 * {@code --force}, the erasure waits as long as it finds a view that may still contain rows of
 * deleted entities, and tells the operator to rebuild the view or to delete the rows. The command
 * cannot tell which rows belong to an entity, so it finally fails unless the operator has confirmed
 * each view that may have such rows.
 */
@Command(
    name = "erase",
    description = {
      "Removes all deleted payloads from the files of all nodes now. With an ID, the command first"
          + " deletes that entity.",
      "The erasure waits for projections that have not processed the deleted events yet, and for"
          + " views that may have skipped or missed these events.",
      "If some nodes have not finished erasing, or views may have rows of the entity, the command"
          + " names them and exits with code 1."
    })
final class EraseCommand extends EntityCommands.InNamespace {
  private static final long POLL_MILLIS = 250;
  private static final Duration NOTE_INTERVAL = Duration.ofSeconds(10);

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description =
          "How long to wait for the nodes, in seconds. The nodes continue erasing after the command"
              + " has exited. Default: 3600.")
  private int waitSeconds = 3600;

  @Parameters(arity = "0..1", paramLabel = "ID", description = ID_HELP)
  private Optional<String> id = Optional.empty();

  @Option(
      names = "--force",
      description =
          "Does not wait for projections. A projection that misses deleted events stays incomplete,"
              + " and its rows may still contain the deleted data.")
  private boolean force;

  @Option(
      names = "--confirm-deleted",
      paramLabel = "VIEW",
      split = ",",
      description =
          "Confirms that this view has no rows of the entity any more. Also takes the id of a"
              + " snapshot plugin that is not part of Pekko Raft.")
  private List<String> confirmed = new ArrayList<>();

  @Mixin private Confirmation confirmation;

  @Override
  public Integer call() throws InterruptedException {
    requireUsage(waitSeconds >= 0, "--wait must not be negative.");
    requireUsage(id.isPresent() || namespace.isEmpty(), "--namespace needs an ID.");
    requireUsage(id.isPresent() || confirmed.isEmpty(), "--confirm-deleted needs an ID.");
    if (id.isPresent() || force) {
      confirmation.require(ctl, this::effect);
    }
    id.ifPresent(this::delete);
    var report = erase();
    var remaining = report.remaining().stream().map(NodeProgress::node).toList();
    ctl.show(report, () -> print(report, remaining));
    if (remaining.isEmpty() && id.isPresent() && !report.hasOutcome()) {
      throw new CommandException(
          ExitCode.FAILED,
          "The entity is erased from the event store, but the node that answered runs an older"
              + " release, which does not check the views. Repeat this command with the --endpoint"
              + " of an upgraded node.");
    }
    var unconfirmed =
        report.unconfirmed(
            confirmed,
            names -> "repeat this command with --confirm-deleted " + String.join(",", names) + ".");
    if (remaining.isEmpty() && unconfirmed.isPresent()) {
      throw new CommandException(ExitCode.FAILED, unconfirmed.get());
    }
    return remaining.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  private String effect() {
    var erases = id.map(it -> "permanently deletes and erases " + it).orElse("erases deleted data");
    return force
        ? erases + ", even if projections have not processed the deleted events yet"
        : erases;
  }

  /**
   * Deletes the entity before the erasure starts. The method first requests a preview, which
   * reports what would be deleted and the entity's version. It then deletes the entity only if that
   * version is unchanged. An entity that has already been deleted is not an error, so that the
   * command can be repeated.
   *
   * @throws CommandException if the store has no record of the entity, or if the deletion is
   *     skipped because the entity has changed since the preview
   */
  private void delete(String entity) {
    var cleanup = CleanupScope.ofId(CleanupScope.Data.ENTITIES, entity);
    var planned = preview(cleanup).with(Status.PLANNED);
    if (planned.isEmpty()) {
      // There is nothing to delete, so the entity is either already deleted or unknown. A second
      // preview tells the two apart. The option RESET_NUMBERS removes what an earlier deletion has
      // left. A preview with this option therefore lists a change only for a deleted entity.
      if (preview(cleanup.with(RepairOption.RESET_NUMBERS)).changes().isEmpty()) {
        throw new CommandException(
            ExitCode.FAILED, entity + " is not stored. Check the id and the namespace.");
      }
      return;
    }
    var request = new CleanupRequest(namespace, cleanup, Map.of(entity, planned.get(0).version()));
    var result = EntityCommands.post(ctl, "cleanup", request, RepairReport.class);
    if (result.with(Status.DONE).isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          entity
              + " was not deleted, because it was written to while this command was running. Stop"
              + " its actor, and try again.");
    }
    result.notes().forEach(ctl::warn);
  }

  private RepairReport preview(CleanupScope cleanup) {
    var request = new PreviewRequest(namespace, cleanup, Optional.empty());
    return EntityCommands.post(ctl, "preview-cleanup", request, CleanupRun.Page.class).report();
  }

  private ErasureReport erase() throws InterruptedException {
    var request = new ErasureRequest(UUID.randomUUID(), namespace, id, force);
    var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
    var nextNote = System.nanoTime() + NOTE_INTERVAL.toNanos();
    var report = PlacementCommands.post(ctl, "erase", request, ErasureReport.class);
    while (!report.erasing().isEmpty() && System.nanoTime() - end < 0) {
      if (System.nanoTime() - nextNote > 0) {
        nextNote = System.nanoTime() + NOTE_INTERVAL.toNanos();
        report.erasing().forEach(it -> ctl.warn(it.node() + ": " + it.progress().detail()));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      report = PlacementCommands.post(ctl, "erasure", request, ErasureReport.class);
    }
    return report;
  }

  private void print(ErasureReport report, List<String> remaining) {
    var table = new TextTable("NODE", "STATE", "DETAIL");
    for (var node : report.nodes()) {
      table.row(node.node(), AdminJson.word(node.progress().state()), node.progress().detail());
    }
    table.print(ctl.out());
    ctl.println(
        remaining.isEmpty()
            ? "All nodes have erased the deleted payloads. Earlier backups and the archive keep"
                + " them."
                + (force
                    ? " Views were not checked, and their rows may still contain the deleted data."
                    : "")
            : "Nodes that have not finished erasing: "
                + String.join(", ", remaining)
                + ". A running node continues automatically as soon as nothing blocks its erasure."
                + " Repeat this command to wait until the nodes have finished.");
  }
}
