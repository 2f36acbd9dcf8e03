package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.ClusterApi.StopVerdict;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code ctl may-stop} command, which checks whether a node can be stopped safely, for example
 * during a rolling restart. The exit code reports the answer.
 */
@Command(
    name = "may-stop",
    description =
        "Checks whether a node can be stopped safely: all its groups must keep a quorum without it,"
            + " and its data must not be damaged. The exit code is 0 if the node can be stopped,"
            + " and 1 if not.")
final class MayStopCommand extends CtlCommand.Subcommand {
  @Parameters(paramLabel = "NODE", description = "Name of the node.")
  private String node;

  @Override
  public Integer call() {
    var path = "/raft/may-stop?node=" + CtlCommand.urlEncoded(node);
    var verdict = ctl.endpoints().get(path, StopVerdict.class).value();
    var text = verdict.reason().map(reason -> " must not stop. " + reason).orElse(" may stop.");
    ctl.show(verdict, () -> ctl.println(node + text));
    return verdict.mayStop() ? ExitCode.OK : ExitCode.FAILED;
  }
}
