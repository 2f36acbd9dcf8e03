package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus.State;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.NodeRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ReplicasRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that show and control the placement, which determines the nodes
 * that hold the replicas of Raft groups, such as the groups of the event store (this library's
 * replicated storage for Pekko Persistence). For example, {@code ctl drain} moves these replicas
 * off a node so that the node can be removed. The cluster moves the replicas in the background, and
 * a command that waits for the moves only polls their status.
 */
final class PlacementCommands {
  private static final String PATH = "/raft/placement";

  private static final int NOT_FOUND = 404;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * The number of consecutive polls without a move in progress after which a waiting command prints
   * the possible reasons why no replica is being moved.
   */
  private static final int IDLE_POLLS_BEFORE_HINT = 20;

  private static final long POLL_MILLIS = 500;

  private PlacementCommands() {}

  private static <T> T valueOf(Endpoints.Response<T> response) {
    if (response.status() == NOT_FOUND) {
      throw new CommandException(
          ExitCode.FAILED,
          "The node at "
              + response.http().uri().getAuthority()
              + " does not report a placement. Use --endpoint to select a node whose configuration"
              + " includes \"pekko-raft\" or \"pekko-raft-cluster\".");
    }
    return response.value();
  }

  private static PlacementStatus fetchPlacement(CtlCommand ctl) {
    return valueOf(ctl.endpoints().get(PATH, PlacementStatus.class));
  }

  static <T> T post(HttpCommand ctl, String action, Object body, Class<T> result) {
    return valueOf(ctl.endpoints(TIMEOUT).post(PATH + "/" + action, body, result));
  }

  static PlacementStatus change(HttpCommand ctl, String action, Object body) {
    return post(ctl, action, body, PlacementStatus.class);
  }

  private static int show(CtlCommand ctl, PlacementStatus placement) {
    return ctl.show(placement, () -> print(ctl, placement));
  }

  private static void print(CtlCommand ctl, PlacementStatus placement) {
    var table = new TextTable("NODE", "STATE", "ZONE", "REPLICAS", "LEADERS");
    for (var dir : placement.dataDirs()) {
      var isReplaced =
          dir.state() == State.LOST
              && placement.dataDirs().stream()
                  .anyMatch(
                      other -> other.node().equals(dir.node()) && other.state() != State.LOST);
      table.row(
          isReplaced ? oldDisk(dir.node()) : dir.node(),
          AdminJson.word(dir.state()),
          dir.zone(),
          dir.replicas(),
          dir.leaders());
    }
    table.print(ctl.out());
    printWhyNoReplica(
        ctl,
        placement.dataDirs(),
        PlacementStatus.DataDir::node,
        PlacementStatus.DataDir::whyNoReplica);
    if (!placement.moves().isEmpty()) {
      ctl.out().println();
      moves(placement.moves()).print(ctl.out());
    }
    ctl.println(
        placement.groups() == 0
            ? "The cluster has no journal, and therefore no event groups."
            : "The store has " + BackupCommand.count(placement.groups(), "event group") + ".");
    ctl.println(summary(placement));
    if (placement.replicas() != placement.configuredReplicas()) {
      ctl.println(
          "Set pekko-raft.placement.replicas = "
              + placement.replicas()
              + " on all nodes, to match the number of replicas that the cluster uses. The node"
              + " that answered is configured with "
              + placement.configuredReplicas()
              + ", which has no effect, because the setting applies only when a cluster first"
              + " starts.");
    }
  }

  /**
   * Prints why some nodes hold no replica. Nodes with the same reason are listed on the same line.
   */
  static <T> void printWhyNoReplica(
      CtlCommand ctl,
      List<T> nodes,
      Function<T, String> name,
      Function<T, Optional<String>> reason) {
    var byReason = new TreeMap<String, List<String>>();
    for (var node : nodes) {
      reason
          .apply(node)
          .ifPresent(
              why -> byReason.computeIfAbsent(why, it -> new ArrayList<>()).add(name.apply(node)));
    }
    byReason.forEach(
        (why, names) -> ctl.println("No replica is on " + String.join(", ", names) + ". " + why));
  }

  static TextTable moves(List<PlacementStatus.Move> moves) {
    var table = new TextTable("GROUP", "FROM", "TO", "PROGRESS");
    for (var move : moves) {
      var from =
          move.from().equals(move.to()) ? move.from().map(PlacementCommands::oldDisk) : move.from();
      table.row(move.group(), from, move.to(), Math.round(100 * move.progress()) + " %");
    }
    return table;
  }

  /**
   * Returns the label for a node's former data directory. The placement assigns replicas to data
   * directories rather than to nodes. A node that has restarted with an empty disk can therefore
   * appear twice under the same name: with its lost directory and with its new one.
   */
  private static String oldDisk(String node) {
    return node + " (old disk)";
  }

  private static String summary(PlacementStatus placement) {
    if (!placement.withoutQuorum().isEmpty()) {
      return "Groups without a quorum: "
          + placement.withoutQuorum().size()
          + ". "
          + RecoverCommand.ADVICE;
    }
    if (placement.paused()) {
      return "Paused: no further replicas and leaders are moved. Continue with `ctl placement"
          + " resume`.";
    }
    if (placement.balanced()) {
      return "The placement is balanced.";
    }
    var usable = placement.dataDirs().stream().filter(dir -> dir.state() == State.UP).count();
    return usable < placement.replicas()
        ? "The placement is not balanced: each group needs "
            + placement.replicas()
            + " nodes, but only "
            + usable
            + " can take replicas now."
        : "The placement is not balanced yet.";
  }

  /** The base class of the subcommands that can wait until replicas have been moved. */
  abstract static class Waiting extends CtlCommand.Subcommand {
    @Mixin ProgressBar progress;

    /**
     * Polls the placement until no replica is left to move, and shows the progress in the meantime.
     * Returns the final placement.
     *
     * @param countLeft returns the number of replicas that are left to move in a placement
     */
    final PlacementStatus awaitMoves(
        PlacementStatus initial, ToIntFunction<PlacementStatus> countLeft)
        throws InterruptedException {
      var placement = initial;
      var idlePolls = 0;
      var mostLeft = 0;
      var shownLeft = 0;
      for (var left = countLeft.applyAsInt(placement);
          left > 0;
          left = countLeft.applyAsInt(placement)) {
        mostLeft = Math.max(mostLeft, left);
        var text = BackupCommand.count(left, "replica") + " left to move";
        progress.show(1 - (double) left / mostLeft, text);
        if (!progress.isShown() && left != shownLeft) {
          ctl.warn(text);
          shownLeft = left;
        }
        idlePolls = placement.moves().isEmpty() ? idlePolls + 1 : 0;
        if (idlePolls == IDLE_POLLS_BEFORE_HINT) {
          progress.end();
          ctl.warn(whyIdle(placement));
        }
        placement = next(placement);
      }
      progress.end();
      return placement;
    }

    private static String whyIdle(PlacementStatus placement) {
      return placement.paused()
          ? "No replica is being moved, because the placement is paused. Continue with `ctl"
              + " placement resume`."
          : "No replica is being moved. Too few other nodes may be running, or groups may have no"
              + " leader. `ctl explain` prints why a group has no leader. The replicas of a dead"
              + " node move after `ctl declare-lost`.";
    }

    /**
     * Waits for one poll interval, and returns the current placement. The placement has a version
     * that increases with each change. This method returns {@code known} if the fetched placement
     * has an older version, which can happen when a different node answers.
     */
    final PlacementStatus next(PlacementStatus known) throws InterruptedException {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      try {
        var latest = fetchPlacement(ctl);
        return latest.version() < known.version() ? known : latest;
      } catch (CommandException e) {
        throw new CommandException(
            ExitCode.UNKNOWN,
            "The progress is unknown. The cluster moves the replicas independently of this command."
                + " Run the command again to continue waiting.\n"
                + e.getMessage());
      }
    }
  }

  @Command(
      name = "placement",
      description =
          "Prints the number of replicas and leaders on each node, and the moves in progress.")
  static final class Placement extends Waiting {
    @Option(
        names = "--wait",
        description =
            "Waits until replicas and leaders are balanced across the nodes, and shows the"
                + " progress.")
    private boolean waits;

    @Override
    public Integer call() throws InterruptedException {
      var placement = fetchPlacement(ctl);
      return show(ctl, waits ? awaitMoves(placement, Placement::estimateReplicasLeft) : placement);
    }

    @Command(name = "pause", description = "Pauses the moving of replicas and leaders.")
    int pause() {
      return show(ctl, change(ctl, "pause", Map.of()));
    }

    @Command(name = "resume", description = "Resumes the moving of replicas and leaders.")
    int resume() {
      return show(ctl, change(ctl, "resume", Map.of()));
    }

    /**
     * Estimates the number of replicas that are left to move. The estimate considers only the nodes
     * that are reachable and can take replicas. It computes the average number of replicas on these
     * nodes, rounded up, and adds up by how much each node exceeds that average. The result is 0 if
     * the cluster reports that the placement is balanced, and at least 1 otherwise.
     */
    private static int estimateReplicasLeft(PlacementStatus placement) {
      if (placement.balanced()) {
        return 0;
      }
      var replicaCounts =
          placement.dataDirs().stream()
              .filter(dataDir -> dataDir.state() == State.UP)
              .mapToInt(dataDir -> dataDir.replicas())
              .toArray();
      var average = (int) Math.ceil(IntStream.of(replicaCounts).average().orElse(0));
      var surplus =
          IntStream.of(replicaCounts).map(replicas -> Math.max(0, replicas - average)).sum();
      return Math.max(1, surplus);
    }
  }

  @Command(
      name = "replicas",
      description = {
        "Changes the number of replicas of all groups, and waits until the change is complete.",
        "Ctrl-C only stops waiting; the change continues."
      })
  static final class Replicas extends Waiting {
    @Parameters(
        paramLabel = "NUMBER",
        description =
            "The number of replicas, from 1 to 9. Three replicas tolerate the failure of one node,"
                + " and five tolerate the failure of two.")
    private int replicas;

    @Option(names = "--no-wait", description = "Returns before the groups have changed.")
    private boolean noWait;

    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() throws InterruptedException {
      if (replicas == 1 || replicas == 2) {
        confirmation.require(
            ctl,
            () ->
                "leaves so few replicas that the failure of one node stops groups or loses their"
                    + " data");
      }
      var stored = change(ctl, "replicas", new ReplicasRequest(replicas));
      return show(ctl, noWait ? stored : awaitMoves(stored, PlacementStatus::replicasToChange));
    }
  }

  @Command(
      name = "drain",
      description = {
        "Moves all replicas from a node to other nodes, and waits until the node"
            + " can be stopped permanently.",
        "Ctrl-C only stops waiting; the node keeps draining."
      })
  static final class Drain extends Waiting {
    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    private String name;

    @Option(names = "--no-wait", description = "Returns before the replicas have moved.")
    private boolean noWait;

    @Override
    public Integer call() throws InterruptedException {
      var placement = change(ctl, "drain", new NodeRequest(name));
      if (noWait) {
        return ctl.show(
            placement,
            () -> ctl.println(name + " is draining. `ctl placement` shows the progress."));
      }
      var finalPlacement = awaitMoves(placement, this::replicasLeft);
      requireNotLost(finalPlacement);
      return ctl.show(finalPlacement, () -> ctl.println(name + " can be stopped permanently."));
    }

    /**
     * Fails the command if the node has been declared lost. The drain has then ended, although the
     * other nodes may not have replaced the node's replicas yet.
     */
    private void requireNotLost(PlacementStatus placement) {
      var states =
          placement.dataDirs().stream()
              .filter(dataDir -> dataDir.node().equals(name))
              .map(PlacementStatus.DataDir::state)
              .toList();
      if (states.contains(State.LOST) && !states.contains(State.DRAINED)) {
        throw new CommandException(
            ExitCode.FAILED,
            name
                + " has been declared lost, and some of its replicas may not have been replaced"
                + " yet. Keep its disk until `ctl placement --wait` reports that the placement is"
                + " balanced.");
      }
    }

    /**
     * Returns the number of replicas that are left on the node, ignoring lost data directories. The
     * result is at least 1 until the node can be stopped.
     */
    private int replicasLeft(PlacementStatus placement) {
      return placement.dataDirs().stream()
          .filter(dataDir -> dataDir.node().equals(name))
          .filter(dataDir -> !Set.of(State.DRAINED, State.LOST).contains(dataDir.state()))
          .mapToInt(dataDir -> Math.max(1, dataDir.replicas()))
          .sum();
    }
  }

  @Command(
      name = "undrain",
      description = "Cancels the draining of a node, so that it gets replicas again.")
  static final class Undrain extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    private String name;

    @Override
    public Integer call() {
      return show(ctl, change(ctl, "undrain", new NodeRequest(name)));
    }
  }

  @Command(
      name = "declare-lost",
      description = "Recreates the replicas of a dead node on other nodes now. No write is lost.")
  static final class DeclareLost extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    private String name;

    @Override
    public Integer call() {
      if (fetchPlacement(ctl).withoutQuorum().contains(PlacementTable.GROUP)) {
        throw new CommandException(
            ExitCode.FAILED,
            "The group that stores the placement has no quorum. " + RecoverCommand.ADVICE);
      }
      return show(ctl, change(ctl, "declare-lost", new NodeRequest(name)));
    }
  }
}
