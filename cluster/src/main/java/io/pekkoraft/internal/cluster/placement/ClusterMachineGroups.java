package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.plan.MachinePlanner;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.MachineState;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.ServedPeers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Implements {@link MachineGroups} for a node of a Pekko Cluster. A machine group is a Raft group
 * that runs one of the application's state machines (a "machine") on nodes that the library
 * chooses.
 *
 * <p>{@link #init} does not create a group by itself. It only registers the machine on this node,
 * which then reports the machine to the other nodes. The {@link MachinePlanner} then bootstraps the
 * group and assigns its replicas to nodes.
 */
final class ClusterMachineGroups implements MachineGroups {
  /**
   * The maximum time, measured from the node's start, for which the node fails its readiness check
   * because the application has not initialized the state machine of one of its replicas. Without
   * this limit, an application release that no longer uses the state machine would never become
   * ready, and its rollout would stall.
   */
  private static final Duration INIT_PATIENCE = Duration.ofMinutes(1);

  private final ActorSystem<?> system;
  private final KnownPlacement known;
  private final GroupClients groups;
  private final Supplier<PlacementOperations> operations;
  private final long startedAtNanos;

  ClusterMachineGroups(
      ActorSystem<?> system,
      KnownPlacement known,
      GroupClients groups,
      Supplier<PlacementOperations> operations) {
    this.system = system;
    this.known = known;
    this.groups = groups;
    this.operations = operations;
    this.startedAtNanos = SystemClock.of(system).nanoTime();
  }

  @Override
  public RaftGroup init(
      String name, Supplier<? extends StateMachine<?>> machine, RaftSettings settings) {
    var checked = MachineChecks.checked(system, name, machine, settings);
    if (!GroupNames.get(system).takeForMachineGroup(name)) {
      throw MachineChecks.nameOfPlainGroup(name);
    }
    // Creating the group's client also tells the transport how to locate the group's peers.
    groups.of(name);
    known.machines().add(name, checked);
    ServedPeers.allow(system, name, checked.settings(), () -> whyClosed(name).isEmpty());
    return InternalGroups.placed(system, name, settings, () -> whyClosed(name));
  }

  private Optional<String> whyClosed(String name) {
    var table = known.table();
    if (table.isEmpty()) {
      return Optional.of(
          "The machine group "
              + name
              + " waits for the cluster to form. "
              + known.problem().map(Problem::description).orElse(""));
    } else if (table.get().isServingMachine(name)) {
      return Optional.empty();
    } else if (known.machines().find(name).isEmpty()) {
      return Optional.of(MachineChecks.deleted(name));
    }
    return planner(table.get()).problemOf(name).map(Problem::description);
  }

  private MachinePlanner planner(PlacementTable table) {
    return MachinePlanner.of(table, known.observation());
  }

  @Override
  public CompletionStage<Boolean> delete(String name, boolean evenIfInUse) {
    MachineChecks.requireNotReserved(name);
    var users =
        nodes()
            .filter(node -> node.machines().contains(name))
            .map(node -> node.label().name())
            .sorted()
            .toList();
    return users.isEmpty() || evenIfInUse
        ? operations.get().deleteMachineGroup(name)
        : CompletableFuture.failedStage(MachineChecks.inUse(name, users));
  }

  /**
   * Returns the latest reports of this node and of the reachable nodes that have any version of the
   * same placement table. A report is the description of itself that a node gossips. The placement
   * table records which nodes hold the replicas of each group.
   */
  private Stream<NodeReport> nodes() {
    return known.directory().stream().flatMap(directory -> directory.sharingTable().stream());
  }

  @Override
  public SortedMap<String, MachineState> states() {
    return known.table().map(PlacementTable::machines).orElse(Collections.emptySortedMap());
  }

  @Override
  public CompletionStage<List<String>> servingNow() {
    return new PlacementGroup(groups)
        .read()
        .thenApply(Optional::orElseThrow)
        .thenApply(
            table -> table.machines().keySet().stream().filter(table::isServingMachine).toList())
        .exceptionally(noQuorum -> serving());
  }

  @Override
  public List<Problem> problems() {
    var names = new TreeSet<>(states().keySet());
    nodes().forEach(node -> names.addAll(node.machines()));
    return known.table().map(this::planner).stream()
        .flatMap(planner -> names.stream().flatMap(name -> planner.problemOf(name).stream()))
        .toList();
  }

  /**
   * Returns a problem for each machine group that has {@linkplain #serving finished bootstrapping}
   * and has a replica on this node, if the application has not yet initialized the group's state
   * machine on this node. A group counts only if its state machine is initialized on another
   * reachable node with an open data directory. This node's replica cannot start without the state
   * machine. The problem keeps this node from being ready, so that a rolling restart does not stop
   * another replica of the group before this replica has started. The result is always empty once
   * the node has run for {@link #INIT_PATIENCE}.
   */
  @Override
  public List<Problem> readinessProblems() {
    if (SystemClock.of(system).nanoTime() - startedAtNanos > INIT_PATIENCE.toNanos()) {
      return List.of();
    }
    var own = known.ownGroups();
    return serving().stream()
        .filter(name -> own.contains(name) && known.machines().find(name).isEmpty())
        .filter(name -> !known.observation().machines().of(name).isEmpty())
        .map(name ->
            Problem.notReady(
                "This node has a replica of the machine group "
                    + name
                    + ", and waits for ClusterRaft.init to be called for that group. Once the"
                    + " node has run for "
                    + INIT_PATIENCE.toSeconds()
                    + " s, the missing call no longer keeps it from being ready."))
        .toList();
  }
}
