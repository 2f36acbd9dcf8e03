package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.RecoveryPlan;
import io.pekkoraft.internal.admin.api.ClusterApi.PlanRequest;
import io.pekkoraft.internal.admin.api.ClusterApi.RecoverRequest;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Shows the plan of a loss-of-quorum recovery, asks, and carries it out. */
@Command(
    name = "recover",
    description = {
      "Restores the event groups that have lost their quorum permanently, each from its best"
          + " remaining replica. Other groups are not changed.",
      "Acknowledged writes that these replicas lack are lost. The command prints its plan, and asks"
          + " before it changes anything."
    })
final class RecoverCommand extends CtlCommand.Subcommand {
  static final String ADVICE =
      "Start the nodes that are down. If the data of a quorum is gone permanently, only `ctl"
          + " recover` or a backup helps.";

  @Parameters(
      paramLabel = "NODE",
      arity = "0..*",
      description = "The nodes whose data is gone permanently.")
  private Set<String> lost = new LinkedHashSet<>();

  @Mixin private Confirmation confirmation;

  @Override
  public Integer call() {

    var plan =
        PlacementCommands.post(ctl, "recovery-plan", new PlanRequest(lost), RecoveryPlan.class);
    ctl.show(plan, () -> print(plan));
    if (plan.groups().isEmpty()) {
      return ExitCode.OK;
    }
    confirmation.require(ctl, () -> "carries this plan out");
    PlacementCommands.post(
        ctl, "recover", new RecoverRequest(lost, plan.id()), PlacementStatus.class);
    if (!ctl.isJson()) {
      ctl.println(
          "The groups are being restored. `ctl placement --wait` waits until they have all their"
              + " replicas again.");
    }
    return ExitCode.OK;
  }

  private void print(RecoveryPlan plan) {
    if (plan.groups().isEmpty()) {
      ctl.println(
          "Every group still has a quorum, so nothing was changed. To replace a dead node, use `ctl"
              + " declare-lost`.");
      return;
    }
    var table = new Table("GROUP", "CONTINUES ON", "MAY LOSE");
    plan.groups().stream()
        .sorted(Comparator.comparing(group -> group.name().length()))
        .forEach(group -> table.row(group.name(), group.node(), loss(group)));
    table.print(ctl.out());
    if (!lost.isEmpty()) {
      ctl.println("The nodes " + lost + " must never run with their data directories again.");
    }
  }

  private static String loss(RecoveryPlan.Group group) {
    if (group.name().equals(PlacementTable.GROUP)) {
      return "the latest changes of the placement";
    }
    if (group.last().isEmpty()) {
      return "EVERYTHING: no replica is left";
    }
    var last = group.last().get();
    var time = group.lastWrite().map(at -> at.truncatedTo(ChronoUnit.SECONDS) + ", ").orElse("");
    var later = "writes after " + time + "index " + last.index() + ", term " + last.term();
    return group.damaged() ? later + ", and more: this replica has lost data" : later;
  }
}
