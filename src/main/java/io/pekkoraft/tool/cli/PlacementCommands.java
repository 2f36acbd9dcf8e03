package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.PlacementStatus.State;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.api.ClusterApi.NodeRequest;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Commands that show and control the placement of the replicas of entities. */
final class PlacementCommands {
  private static final String PATH = "/raft/placement";

  private static final int NOT_FOUND = 404;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * After this many consecutive polls without a move in progress, the command prints the possible
   * reasons why no replica moves.
   */
  private static final int IDLE_POLLS_BEFORE_HINT = 20;

  private PlacementCommands() {}

  private static <T> T valueOf(Endpoints.Response<T> response) {
    if (response.status() == NOT_FOUND) {
      throw new CommandException(
          ExitCode.FAILED,
          "The node at "
              + response.http().uri().getAuthority()
              + " does not report the placement of entities. Use --endpoint to select a node that"
              + " runs entities.");
    }
    return response.value();
  }

  private static PlacementStatus fetchPlacement(CtlCommand ctl) {
    return valueOf(ctl.endpoints().get(PATH, PlacementStatus.class));
  }

  static <T> T get(CtlCommand ctl, String part, Class<T> result) {
    return valueOf(ctl.endpoints().get(PATH + "/" + part, result));
  }

  static <T> T post(CtlCommand ctl, String action, Object body, Class<T> result) {
    return valueOf(ctl.endpoints(TIMEOUT).post(PATH + "/" + action, body, result));
  }

  static void print(CtlCommand ctl, PlacementStatus placement) {
    var table = new Table("NODE", "STATE", "ZONE", "REPLICAS", "LEADERS");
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
    if (!placement.moves().isEmpty()) {
      ctl.out().println();
      moves(placement.moves()).print(ctl.out());
    }
    ctl.println(summary(placement));
    if (placement.replicas() != placement.configuredReplicas()) {
      ctl.println(
          "Set pekko-raft.event-store.replicas = "
              + placement.replicas()
              + " on all nodes, as in the cluster. The node that answered has "
              + placement.configuredReplicas()
              + ", which has no effect.");
    }
  }

  static Table moves(List<PlacementStatus.Move> moves) {
    var table = new Table("GROUP", "FROM", "TO", "PROGRESS");
    for (var move : moves) {
      var from =
          move.from().equals(move.to()) ? move.from().map(PlacementCommands::oldDisk) : move.from();
      table.row(move.group(), from, move.to(), Math.round(100 * move.progress()) + " %");
    }
    return table;
  }

  /** A node that has returned with an empty data directory has two under one name. */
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
    return placement.balanced()
        ? "The placement is balanced."
        : "The placement is not balanced yet.";
  }

  /**
   * Waits until no replica is left to move, and shows the progress.
   *
   * @param countLeft counts the replicas that are left to move
   */
  static PlacementStatus awaitMoves(
      CtlCommand ctl, PlacementStatus initialPlacement, ToIntFunction<PlacementStatus> countLeft)
      throws InterruptedException {
    var bar = new ProgressBar(ctl);
    var placement = initialPlacement;
    var idlePolls = 0;
    for (var left = countLeft.applyAsInt(placement);
        left > 0;
        left = countLeft.applyAsInt(placement)) {
      bar.show(left);
      idlePolls = placement.moves().isEmpty() ? idlePolls + 1 : 0;
      if (idlePolls == IDLE_POLLS_BEFORE_HINT) {
        bar.printHint(
            placement.paused()
                ? "No replica is being moved, because the placement is paused. Continue with `ctl"
                    + " placement resume`."
                : "No replica is being moved. Too few other nodes may be running, or groups may"
                    + " have no leader. `ctl explain` prints why a group has no leader. The"
                    + " replicas of a dead node move after `ctl declare-lost`.");
      }
      TimeUnit.MILLISECONDS.sleep(ProgressBar.INTERVAL_MILLIS);
      placement = poll(ctl);
    }
    bar.end();
    return placement;
  }

  private static PlacementStatus poll(CtlCommand ctl) {
    try {
      return fetchPlacement(ctl);
    } catch (CommandException e) {
      throw new CommandException(
          ExitCode.UNKNOWN,
          "The progress is unknown. The moves do not depend on this command; repeat it to wait for"
              + " them.\n"
              + e.getMessage());
    }
  }

  @Command(
      name = "placement",
      description =
          "Prints the number of replicas and leaders on each node, and the moves in progress.",
      subcommands = {Pause.class, Resume.class})
  static final class Placement extends CtlCommand.Subcommand {
    @Option(
        names = "--wait",
        description =
            "Waits until replicas and leaders are balanced across the nodes, and shows the"
                + " progress.")
    private boolean waits;

    @Override
    public Integer call() throws InterruptedException {
      var placement =
          waits
              ? awaitMoves(ctl, fetchPlacement(ctl), Placement::estimateReplicasLeft)
              : fetchPlacement(ctl);
      return ctl.show(placement, () -> print(ctl, placement));
    }

    /**
     * The number of replicas by which the data directories exceed the average; at least 1 until the
     * placement is balanced.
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

  @Command(name = "pause", description = "Pauses the moving of replicas and leaders.")
  static final class Pause extends PlacementAction {
    Pause() {
      super("pause");
    }
  }

  @Command(name = "resume", description = "Resumes the moving of replicas and leaders.")
  static final class Resume extends PlacementAction {
    Resume() {
      super("resume");
    }
  }

  /** A subcommand of {@code placement} that posts an action and prints the resulting placement. */
  abstract static class PlacementAction implements Callable<Integer> {
    private final String action;

    @ParentCommand private Placement parent;

    private PlacementAction(String action) {
      this.action = action;
    }

    @Override
    public Integer call() {
      var ctl = parent.ctl;
      var placement = post(ctl, action, Map.of(), PlacementStatus.class);
      return ctl.show(placement, () -> print(ctl, placement));
    }
  }

  @Command(
      name = "drain",
      description = {
        "Moves all replicas of entities from a node to other nodes, and waits until the node can be"
            + " stopped permanently.",
        "Ctrl-C only stops waiting; the node keeps draining."
      })
  static final class Drain extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    private String name;

    @Option(names = "--no-wait", description = "Returns before the replicas have moved.")
    private boolean noWait;

    @Override
    public Integer call() throws InterruptedException {
      var placement = post(ctl, "drain", new NodeRequest(name), PlacementStatus.class);
      if (noWait) {
        return ctl.show(
            placement,
            () -> ctl.println(name + " is draining. `ctl placement` shows the progress."));
      }
      var finalPlacement = awaitMoves(ctl, placement, this::replicasLeft);
      return ctl.show(finalPlacement, () -> ctl.println(name + " can be stopped permanently."));
    }

    /** The number of replicas left on the node; at least 1 until the node can be stopped. */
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
      var placement = post(ctl, "undrain", new NodeRequest(name), PlacementStatus.class);
      return ctl.show(placement, () -> print(ctl, placement));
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
      var placement = post(ctl, "declare-lost", new NodeRequest(name), PlacementStatus.class);
      return ctl.show(placement, () -> print(ctl, placement));
    }
  }

  /** The progress of moves: a bar on a terminal, otherwise a line for each change. */
  private static final class ProgressBar {
    private static final long INTERVAL_MILLIS = 500;
    private static final int WIDTH = 30;

    private final CtlCommand ctl;
    private final boolean isTerminal = StandardOutput.isTerminal();
    private int maxLeft;
    private int lastShown = -1;

    private ProgressBar(CtlCommand ctl) {
      this.ctl = ctl;
    }

    private void show(int left) {
      maxLeft = Math.max(maxLeft, left);
      if (ctl.isJson() || left == lastShown) {
        return;
      }
      lastShown = left;
      var text = left + (left == 1 ? " replica" : " replicas") + " left to move";
      if (isTerminal) {
        var filled = WIDTH * (maxLeft - left) / maxLeft;
        ctl.out()
            .print("\r[" + "#".repeat(filled) + "-".repeat(WIDTH - filled) + "] " + text + "  ");
      } else {
        ctl.out().println(text);
      }
      ctl.out().flush();
    }

    private void printHint(String hint) {
      if (!ctl.isJson()) {
        end();
        ctl.println(hint);
        ctl.out().flush();
      }
    }

    private void end() {
      if (isTerminal && lastShown >= 0 && !ctl.isJson()) {
        ctl.out().println();
      }
    }
  }
}
