package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.node.InitializedMachines;
import io.pekkoraft.internal.cluster.placement.node.InitializedMachines.Machine;
import io.pekkoraft.internal.cluster.placement.node.LocalReplicas;
import io.pekkoraft.internal.cluster.placement.plan.MachinePlanner;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.MachineState;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.DeletedGroups;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link MachineGroups} for an application that runs without Pekko Cluster. Each machine
 * group (a Raft group that runs one of the application's state machines) has a single replica in
 * this actor system.
 *
 * <p>Although there are no nodes to choose from, the groups are listed in the placement table,
 * which in a cluster records the nodes that hold the replicas of each group. A backup uses that
 * list to find all groups, and a restore can then place them on a cluster.
 */
final class LocalMachineGroups implements MachineGroups {
  private static final Logger LOG = LoggerFactory.getLogger(LocalMachineGroups.class);

  /**
   * The number under which {@link LocalReplicas} runs the replicas. In a cluster, such a number
   * identifies a node's data directory. Here there is only one directory, so any fixed value works.
   */
  private static final int DATA_DIR = 1;

  private final ActorSystem<?> system;
  private final PlacementGroup placementGroup;
  private final InitializedMachines machines = new InitializedMachines();
  private final LocalReplicas replicas;
  private final ConcurrentNavigableMap<String, MachineState> states = new ConcurrentSkipListMap<>();

  /**
   * Completes when all group starts and deletions requested so far have finished. Each new change
   * waits for this stage and replaces it, so the changes run one at a time.
   */
  private final AtomicReference<CompletionStage<?>> lastChange;

  /**
   * Creates the machine groups of this actor system. No group starts before the placement table is
   * available.
   *
   * @param stored completes with the placement table once the placement group (the Raft group that
   *     replicates the table) has stored it
   */
  LocalMachineGroups(
      ActorSystem<?> system,
      PlacementGroup placementGroup,
      CompletionStage<PlacementTable> stored) {
    this.system = system;
    this.placementGroup = placementGroup;
    this.replicas = new LocalReplicas(system);
    this.lastChange =
        new AtomicReference<>(stored.thenAccept(table -> states.putAll(table.machines())));
  }

  /**
   * Returns a stage that completes when {@link #states} contains the groups of the stored placement
   * table. Call this method before any call of {@link #init} or {@link #delete}, because the stage
   * would otherwise wait for those changes too.
   */
  CompletionStage<?> loaded() {
    return lastChange.get();
  }

  private <T> CompletionStage<T> inTurn(Supplier<CompletionStage<T>> change) {
    var ended = new CompletableFuture<Void>();
    return lastChange
        .getAndSet(ended)
        .thenComposeAsync(before -> change.get(), RaftDispatchers.blocking(system))
        .whenComplete((result, failure) -> ended.complete(null));
  }

  @Override
  public RaftGroup init(
      String name, Supplier<? extends StateMachine<?>> machine, RaftSettings settings) {
    var checked = MachineChecks.checked(system, name, machine, settings);
    PeerStorage.requireNoLostGroup(
        system, name, PeerId.sorted(Set.of(LocalPlacement.PEER)), checked.settings());
    register(name, checked);
    var whyNotStarted =
        inTurn(() -> start(name, checked))
            .handle((done, failure) -> Optional.ofNullable(failure).map(it -> failed(name, it)))
            .toCompletableFuture();
    var starting = Optional.of("The machine group " + name + " waits for the store to start.");
    return InternalGroups.placed(
        system,
        name,
        settings,
        () ->
            machines.find(name).isEmpty()
                ? Optional.of(MachineChecks.deleted(name))
                : whyNotStarted.getNow(starting));
  }

  private CompletionStage<Void> start(String name, Machine machine) {
    var peer = LocalPlacement.PEER;
    return StartupRequest.untilAnswered(
            system,
            () -> placementGroup.change(table -> table.withMachine(name, MachineState.SERVING)))
        .thenRun(() -> states.put(name, MachineState.SERVING))
        .thenCompose(listed ->
            PeerStorage.edit(
                system,
                name,
                peer,
                machine.settings(),
                journal ->
                    journal.identity().isPresent()
                        ? List.of()
                        : NewGroup.continuing(system, name, NewGroup.randomId(), peer, journal)))
        .thenRun(() ->
            replicas.start(
                DATA_DIR,
                name,
                () ->
                    PeerFactory.createHost(
                        name, peer, Configuration.NONE, machine.factory(), machine.settings())));
  }

  private static String failed(String name, Throwable failure) {
    var reason =
        "The machine group "
            + name
            + " can't start. Check the disk, and restart the application. Cause: "
            + ExceptionCauses.reasonOf(failure);
    LOG.error("{}", reason);
    return reason;
  }

  @Override
  public CompletionStage<Boolean> delete(String name, boolean evenIfInUse) {
    MachineChecks.requireNotReserved(name);
    if (machines.find(name).isPresent() && !evenIfInUse) {
      return CompletableFuture.failedStage(MachineChecks.inUse(name, List.of("this node")));
    }
    machines.remove(name);
    return inTurn(
        () -> states.containsKey(name) ? erase(name) : CompletableFuture.completedStage(false));
  }

  /**
   * Stops the group's replica, deletes its data, and removes the group from the placement table.
   * The table is changed last, so that the deletion can be repeated if a crash interrupts it.
   */
  private CompletionStage<Boolean> erase(String name) {
    return replicas
        .stop(DATA_DIR, name)
        .thenCompose(stopped ->
            PeerStorage.erase(system, name, LocalPlacement.PEER, PeerSettings.create(system)))
        .thenCompose(erased -> placementGroup.change(table -> table.withoutMachine(name)))
        .thenApply(table -> states.remove(name) != null)
        .whenComplete((existed, failure) -> {
          if (failure == null) {
            forgetUnlessInitialized(name);
          }
        });
  }

  /** The application may have called {@link #init} again while the group was being deleted. */
  private synchronized void forgetUnlessInitialized(String name) {
    if (machines.find(name).isEmpty()) {
      DeletedGroups.forget(system, name);
    }
  }

  private synchronized void register(String name, Machine machine) {
    if (!GroupNames.get(system).takeWithData(name)) {
      throw MachineChecks.nameOfPlainGroup(name);
    }
    machines.add(name, machine);
  }

  @Override
  public SortedMap<String, MachineState> states() {
    return new TreeMap<>(states);
  }

  @Override
  public List<Problem> problems() {
    return states.keySet().stream()
        .filter(name -> machines.find(name).isEmpty())
        .map(name ->
            MachinePlanner.notInitialized(name, List.of("this node")).withGroups(List.of(name)))
        .toList();
  }
}
