package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.PlanRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.RecoverRequest;
import io.pekkoraft.internal.ops.status.ClusterDiagnosis;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code recover} command, which lets Raft groups continue after they have permanently lost
 * their quorum. Acknowledged writes may be lost, so the command first prints its plan and the
 * possible loss, and asks for confirmation.
 *
 * <p>For groups that the library places on nodes, such as those of the event store (this library's
 * replicated storage for Pekko Persistence), the command asks a running node to plan and carry out
 * the recovery. For groups whose peers the application spawns itself, the operator passes {@code
 * --data}, and the command works on the data directory of a stopped node instead (see {@link
 * DirectoryRecovery}).
 */
@Command(
    name = "recover",
    description = {
      "Recovers groups that have permanently lost their quorum, using the data that is left.",
      "Acknowledged writes may be lost. The command prints its plan, and asks before it changes"
          + " anything.%n",
      "For the event store, the command sends a request to a running node. Each group without a"
          + " quorum continues from its best remaining replica; other groups are not changed.%n",
      "For plain groups (groups spawned with RaftGroup), the command changes the data directory of"
          + " a stopped node. See --data."
    })
final class RecoverCommand extends HttpCommand implements Callable<Integer> {
  static final String ADVICE = "Start the nodes that are down. " + ClusterDiagnosis.LAST_RESORT;

  @Parameters(
      paramLabel = "NODE",
      arity = "0..*",
      description = "For the event store: the nodes whose data is gone permanently.")
  private Set<String> lost = new LinkedHashSet<>();

  @Option(
      names = "--discard-replicas",
      description =
          "Allows the recovery to delete the remaining replicas that it does not choose. Copy their"
              + " data directories first.")
  private boolean discardsReplicas;

  @ArgGroup(exclusive = false, heading = "%nFor plain groups:%n")
  private DirectoryRecovery directory;

  @Mixin private Confirmation confirmation;
  @Mixin private ProgressBar progress;

  @Override
  public Integer call() throws InterruptedException {
    return directory == null ? recoverCluster() : recoverDirectory();
  }

  private int recoverCluster() throws InterruptedException {
    var plan =
        PlacementCommands.post(this, "recovery-plan", new PlanRequest(lost), RecoveryPlan.class);
    if (plan.groups().isEmpty()) {
      var advice =
          "Every group still has a quorum, so nothing was changed. To replace a dead node, use `ctl"
              + " declare-lost`.";
      return show(plan, () -> println(advice));
    }
    var warnings = new ArrayList<String>();
    if (!lost.isEmpty()) {
      warnings.add("The nodes " + lost + " must never run with their data directories again.");
    }
    if (!plan.eventGroups().isEmpty()) {
      warnings.add(
          "Each remaining node must have been restarted since the quorum was lost. Afterwards, the"
              + " command pauses all projections, which may have processed lost events. If it fails"
              + " or is interrupted before that, run `ctl rebuild` for every projection yourself.");
    }
    if (!plan.discardedOn().isEmpty() && !discardsReplicas) {
      show(plan, () -> print(plan));
      throw new CommandException(
          ExitCode.FAILED,
          "The recovery would delete replicas on the nodes "
              + plan.discardedOn()
              + " while the chosen replicas are the only other copies. Nothing was changed. Stop"
              + " these nodes, copy their data directories, start them, and repeat the command with"
              + " --discard-replicas.");
    }
    var recovery =
        new QuorumRecoveryOption(
            plan,
            warnings,
            () -> PlacementCommands.change(this, "recover", new RecoverRequest(lost, plan.id())),
            "The groups are being restored. `ctl placement --wait` waits until they have all their"
                + " replicas again; add nodes if too few are left. Sharded entities and cluster"
                + " singletons start when the Pekko Cluster has formed, within about 30 s.");
    confirm(recovery);
    var exitCode = carryOut(recovery);
    if (!plan.eventGroups().isEmpty()) {
      RecoveredProjections.pauseAll(this);
    }
    return exitCode;
  }

  private int recoverDirectory() {
    requireUsage(lost.isEmpty(), "Give either the lost nodes or --data, not both.");
    QuorumRecoveryOption recovery;
    // Keep the directory locked while the operator decides, so that the node cannot start and make
    // the plan outdated.
    try (var data = directory.open()) {
      recovery = directory.plan(data, DataVerifier.verify(data, progress), this);
      confirm(recovery);
    }
    return carryOut(recovery);
  }

  private void confirm(QuorumRecoveryOption recovery) {
    show(recovery.plan(), () -> print(recovery.plan()));
    recovery.notes().forEach(isJson() ? this::warn : this::println);
    confirmation.require(this, () -> "carries this plan out");
  }

  private int carryOut(QuorumRecoveryOption recovery) {
    recovery.change().run();
    if (!isJson()) {
      println(recovery.nextStep());
    }
    return ExitCode.OK;
  }

  private void print(RecoveryPlan plan) {
    var table = new TextTable("GROUP", "CONTINUES ON", "MAY LOSE");
    plan.groups().stream()
        .sorted(Comparator.comparing(group -> group.name().length()))
        .forEach(group -> table.row(group.name(), group.node(), loss(group)));
    if (!plan.groups().isEmpty()) {
      table.print(out());
      println(
          "A group also loses any write of a higher term than the term shown, even if that write"
              + " has a lower index.");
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
