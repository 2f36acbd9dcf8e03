package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Shows the plan of a loss-of-quorum recovery, asks, and carries it out. */
@Command(
    name = "recover",
    description = {
      "Restores the entity groups that have lost their quorum permanently, each from its best"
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
  private List<String> lost = new ArrayList<>();

  @Mixin private Confirmation confirmation;

  @Override
  public Integer call() {
    var request = JsonNodeFactory.instance.objectNode();
    lost.forEach(request.putArray("lost")::add);
    var plan = PlacementCommands.post(ctl, "recovery-plan", request);
    ctl.show(plan, () -> print(plan));
    if (plan.path("groups").isEmpty()) {
      return ExitCode.OK;
    }
    confirmation.require(ctl, () -> "carries this plan out");
    PlacementCommands.post(ctl, "recover", request.put("plan", plan.path("plan").asText()));
    if (!ctl.isJson()) {
      ctl.println(
          "The groups are being restored. `ctl placement --wait` waits until they have all their"
              + " replicas again.");
    }
    return ExitCode.OK;
  }

  private void print(JsonNode plan) {
    if (plan.path("groups").isEmpty()) {
      ctl.println(
          "Every group still has a quorum, so nothing was changed. To replace a dead node, use `ctl"
              + " declare-lost`.");
      return;
    }
    var table = new Table("GROUP", "CONTINUES ON", "MAY LOSE");
    plan.path("groups")
        .valueStream()
        .sorted(Comparator.comparing(group -> group.path("group").asText().length()))
        .forEach(
            group ->
                table.row(group.path("group").asText(), group.path("node").asText(), loss(group)));
    table.print(ctl.out());
    if (!lost.isEmpty()) {
      ctl.println("The nodes " + lost + " must never run with their data directories again.");
    }
  }

  private static String loss(JsonNode group) {
    if (group.path("group").asText().equals(PlacementTable.GROUP)) {
      return "the latest changes of the placement";
    }
    if (!group.has("lastIndex")) {
      return "EVERYTHING: no replica is left";
    }
    var later =
        "writes after index " + group.path("lastIndex") + ", term " + group.path("lastTerm");
    return group.path("damaged").asBoolean()
        ? later + ", and more: this replica has lost data"
        : later;
  }
}
