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
 * The machine groups of a Pekko Cluster. A node only reports which machines it has. The {@link
 * MachinePlanner} then founds and places their groups.
 */
final class ClusterMachineGroups implements MachineGroups {
  /**
   * How long after its start a node waits for the machine of a replica before it is ready without
   * it. A release that no longer has the machine would otherwise never roll out.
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
    groups.of(name); // Tells the transport where the peers of this group are.
    known.machines().add(name, checked);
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

  /** This node, and those that it reaches. */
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

  /** A rolling restart must not stop the next replica of a group before this one has started. */
  @Override
  public List<Problem> readinessProblems() {
    if (SystemClock.of(system).nanoTime() - startedAtNanos > INIT_PATIENCE.toNanos()) {
      return List.of();
    }
    var own = known.ownGroups();
    return serving().stream()
        .filter(name -> own.contains(name) && known.machines().find(name).isEmpty())
        .filter(name -> !known.observation().machines().of(name).isEmpty())
        .map(
            name ->
                Problem.notReady(
                    "This node has a replica of the machine group "
                        + name
                        + ", and waits for ClusterRaft.init. After "
                        + INIT_PATIENCE.toSeconds()
                        + " s, it is ready without it."))
        .toList();
  }
}
