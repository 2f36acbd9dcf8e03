package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.adminapi.ErasureApi.NodeProgress;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "erase",
    description = {
      "Removes all deleted payloads from the files of all nodes now.",
      "Names the nodes that are still to do it; the exit code is then 1."
    })
final class EraseCommand extends CtlCommand.Subcommand {
  private static final long POLL_MILLIS = 250;
  private static final Duration NOTE_INTERVAL = Duration.ofSeconds(10);

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "Time to wait for the nodes, which go on afterwards. Default: 3600.")
  private int waitSeconds = 3600;

  @Override
  public Integer call() throws InterruptedException {
    requireUsage(waitSeconds >= 0, "--wait must not be negative.");
    var report = erase();
    var remaining = report.remaining().stream().map(NodeProgress::node).toList();
    ctl.show(report, () -> print(report, remaining));
    return remaining.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  private ErasureReport erase() throws InterruptedException {
    var request = new ErasureRequest(UUID.randomUUID());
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
    var table = new Table("NODE", "STATE", "DETAIL");
    for (var node : report.nodes()) {
      table.row(node.node(), AdminJson.word(node.progress().state()), node.progress().detail());
    }
    table.print(ctl.out());
    ctl.println(
        remaining.isEmpty()
            ? "All nodes have erased the deleted payloads. Earlier backups and the archive keep"
                + " them."
            : "Still to erase: "
                + String.join(", ", remaining)
                + ". A running node does so by itself; repeat this command to be sure.");
  }
}
