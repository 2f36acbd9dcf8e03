package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus.State;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.PlacementGroup;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.node.PlacementActor;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.MachinePlanner;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The operations with which an operator inspects and changes the placement of replicas in a
 * cluster, such as draining a node or changing the number of replicas. They can be called on any
 * node, except for a {@linkplain #recovery recovery} of the placement group and the operations of
 * {@link FormatUpgrade}, which need a node with a data directory.
 *
 * <p>A change only updates the placement table, which records the nodes that hold the replicas of
 * each group. A Raft group called the placement group replicates the table. The placement driver,
 * which runs on the leader of that group, then moves the replicas in the background.
 *
 * <p>An event group is a Raft group that stores a share of the event store's entities, and a
 * machine group is a Raft group that runs a state machine of the application.
 */
public final class PlacementOperations {
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final KnownPlacement knownPlacement;
  private final GroupClients groups;
  private final LastWrites lastWrites;
  private final OutdatedReplicas outdatedReplicas;
  private final PlacementGroup placementGroup;
  private final ActorRef<PlacementActor.Message> actor;
  private final int configuredReplicas;
  private final boolean hasDataDir;

  PlacementOperations(
      ActorSystem<?> system,
      KnownPlacement knownPlacement,
      GroupClients groups,
      LastWrites lastWrites,
      OutdatedReplicas outdatedReplicas,
      ActorRef<PlacementActor.Message> actor,
      int configuredReplicas,
      boolean hasDataDir) {
    this.system = system;
    this.knownPlacement = knownPlacement;
    this.groups = groups;
    this.lastWrites = lastWrites;
    this.outdatedReplicas = outdatedReplicas;
    this.placementGroup = new PlacementGroup(groups);
    this.actor = actor;
    this.configuredReplicas = configuredReplicas;
    this.hasDataDir = hasDataDir;
  }

  /**
   * Returns the state of all data directories and replica moves, based on what the nodes have last
   * reported about themselves. A data directory is the directory in which a node stores its
   * replicas.
   *
   * @throws IllegalStateException if this node has no placement table yet
   */
  public CompletionStage<PlacementStatus> status() {
    return statusIfKnown().orElseThrow(PlacementGroup::noTable);
  }

  /** Like {@link #status}, but returns empty if this node has no placement table yet. */
  public Optional<CompletionStage<PlacementStatus>> statusIfKnown() {
    return knownPlacement.table().map(this::status);
  }

  private CompletionStage<PlacementStatus> status(PlacementTable table) {
    var moves = table.moves().stream().map(move -> moveStatus(table, move)).toList();
    return CompletionStages.all(moves)
        .thenApplyAsync(all -> placementStatus(table, all), RaftDispatchers.clients(system));
  }

  private static Optional<String> nodeNameOf(PlacementTable table, int dataDir) {
    return Optional.ofNullable(table.dataDirs().get(dataDir)).map(DataDir::node);
  }

  private CompletableFuture<PlacementStatus.Move> moveStatus(PlacementTable table, Move move) {
    var target =
        move.hasTarget()
            ? groups.of(move.group()).admin().status(PlacementTable.peerOn(move.to()))
            : CompletableFuture.completedStage(Optional.<RaftStatus>empty());
    return target
        .toCompletableFuture()
        .thenApply(peer ->
            new PlacementStatus.Move(
                move.group(),
                nodeNameOf(table, move.from()),
                nodeNameOf(table, move.to()),
                peer.map(PlacementOperations::catchUpProgress).orElse(0.0)));
  }

  /**
   * Returns how far a new replica has caught up, from 0 to 1. While the replica reports progress in
   * receiving a snapshot, the result is the progress of that transfer, because the replica applies
   * no entries until the transfer is complete, which may take hours. Otherwise the result is the
   * fraction of the log, up to {@link RaftStatus#catchUpTarget}, that the replica has applied.
   */
  private static double catchUpProgress(RaftStatus peer) {
    if (peer.snapshotProgress() > 0) {
      return peer.snapshotProgress();
    }
    var target = peer.catchUpTarget().value();
    return target == 0 ? 0 : Math.min(1, (double) peer.lastApplied().value() / target);
  }

  private PlacementStatus placementStatus(PlacementTable table, List<PlacementStatus.Move> moves) {
    var leaderCounts = new HashMap<String, Integer>();
    var observation = knownPlacement.observation();
    var leaders = observation.leaders();
    for (var dataDir : observation.dataDirs()) {
      leaderCounts.put(
          dataDir.id(),
          table
              .dataDirNumberOf(dataDir.id())
              .map(number -> Collections.frequency(leaders.values(), number))
              .orElse(0));
    }
    var present = PlacementRules.dataDirNumbers(table, observation.dataDirs());
    var dataDirs = new ArrayList<PlacementStatus.DataDir>();
    table
        .dataDirs()
        .forEach(
            (number, dataDir) -> dataDirs.add(dataDirStatus(table, number, leaderCounts, present)));
    dataDirs.sort(
        Comparator.comparing(PlacementStatus.DataDir::node)
            .thenComparing(PlacementStatus.DataDir::peer));
    var isBalanced =
        PlacementRules.isBalanced(table, leaderCounts.keySet(), leaders)
            && MachinePlanner.of(table, observation).isBalanced()
            && PlacementRules.areLeadersBalanced(table, leaders);
    return new PlacementStatus(
        table.version(),
        table.paused(),
        table.replicas(),
        table.replicasToChange(),
        configuredReplicas,
        table.eventGroupCount(),
        dataDirs,
        moves,
        isBalanced,
        RaftNode.get(system).hasJustStarted() ? List.of() : withoutQuorum(table, observation));
  }

  private static List<String> withoutQuorum(
      PlacementTable table, PlacementRules.Observation observation) {
    var present = PlacementRules.dataDirNumbers(table, observation.dataDirs());
    return table.groups().keySet().stream()
        .filter(group ->
            !observation.leaders().containsKey(group)
                && !table.isForming(group)
                && !table.hasQuorumOn(group, present))
        .toList();
  }

  private static PlacementStatus.DataDir dataDirStatus(
      PlacementTable table, int number, Map<String, Integer> leaderCounts, Set<Integer> present) {
    var dataDir = table.dataDirs().get(number);
    var groups = table.groupsOn(number);
    return new PlacementStatus.DataDir(
        dataDir.node(),
        PlacementTable.peerOn(number).value(),
        stateOf(dataDir, groups, leaderCounts),
        Optional.of(dataDir.zone()).filter(zone -> !zone.isEmpty()),
        withoutPlacementGroup(groups).size(),
        leaderCounts.getOrDefault(dataDir.id(), 0),
        PlacementRules.whyNoReplica(table, number, present));
  }

  private static SortedSet<String> withoutPlacementGroup(SortedSet<String> groups) {
    var others = new TreeSet<>(groups);
    others.remove(PlacementTable.GROUP);
    return others;
  }

  private static State stateOf(
      DataDir dataDir, SortedSet<String> groups, Map<String, Integer> leaderCounts) {
    return switch (dataDir.state()) {
      case LOST, LOST_WHILE_DRAINING -> State.LOST;
      case DRAINING -> {
        var draining = leaderCounts.containsKey(dataDir.id()) ? State.DRAINING : State.DOWN;
        yield groups.isEmpty() ? State.DRAINED : draining;
      }
      case UP -> leaderCounts.containsKey(dataDir.id()) ? State.UP : State.DOWN;
    };
  }

  /**
   * Starts or cancels the draining of a node. All replicas of a draining node are moved to other
   * nodes.
   *
   * @param node the name of the node, {@code pekko-raft.placement.node-name}
   * @return completes when the change is stored, before the placement driver moves the replicas;
   *     fails with an {@link IllegalArgumentException} if the table lists no data directory of such
   *     a node, or marks that directory as lost, for example because the node has not responded for
   *     too long
   */
  public CompletionStage<Done> setDraining(String node, boolean isDraining) {
    return placementGroup
        .change(table -> {
          var next = table;
          for (var number : dataDirsOf(table, node)) {
            next =
                next.withDataDir(
                    number,
                    dataDir ->
                        dataDir.withState(isDraining ? DataDirState.DRAINING : DataDirState.UP));
          }
          return next;
        })
        .thenCompose(this::applyLocally);
  }

  /**
   * Sends a changed table to the {@link PlacementActor}, which maintains this node's copy of the
   * table. Waits until the actor has handled the table, so that a later {@link #status()} shows the
   * change. If the actor does not reply in time, the result still completes normally.
   */
  private CompletionStage<Done> applyLocally(PlacementTable changedTable) {
    return LocalAsk.<PlacementActor.Message, Done>ask(
            system,
            actor,
            replyTo -> new PlacementActor.TableStored(changedTable, replyTo),
            APPLY_TIMEOUT)
        .exceptionally(timeout -> Done.done());
  }

  /**
   * Stores an eviction in the placement table. An eviction is the decision that one run of a node
   * must leave the Pekko Cluster, and the node is downed as a result. The caller is the library's
   * downing provider, not an operator.
   *
   * <p>Evictions are numbered consecutively, and the caller proposes the next number. If that
   * number is already taken, the caller did not know of the latest eviction. The table then stays
   * unchanged, so that two nodes that cannot reach each other do not evict each other. The result
   * still completes normally.
   */
  public CompletionStage<Done> evict(Eviction eviction) {
    return placementGroup
        .change(table -> table.withEvictionIfNext(eviction))
        .thenCompose(this::applyLocally);
  }

  /**
   * Returns the numbers of the given node's data directories that are not marked as lost.
   *
   * @throws IllegalArgumentException if the node has no such directory
   */
  private static List<Integer> dataDirsOf(PlacementTable table, String node) {
    var dataDirs =
        table.dataDirs().entrySet().stream()
            .filter(dataDir ->
                dataDir.getValue().node().equals(node) && !dataDir.getValue().state().isLost())
            .map(Map.Entry::getKey)
            .toList();
    if (dataDirs.isEmpty()) {
      throw new IllegalArgumentException(
          "There is no node "
              + node
              + ", or its data directory is lost. Choose one of "
              + table.dataDirs().values().stream()
                  .filter(dataDir -> !dataDir.state().isLost())
                  .map(DataDir::node)
                  .sorted()
                  .distinct()
                  .toList()
              + ".");
    }
    return dataDirs;
  }

  /**
   * Pauses or resumes the moving of replicas and leaders. Moves that have already started are not
   * paused.
   */
  public CompletionStage<Done> setPaused(boolean isPaused) {
    return placementGroup
        .change(table -> table.withPaused(isPaused))
        .thenCompose(this::applyLocally);
  }

  /**
   * Sets the number of replicas that each group should have. The result completes when the number
   * is stored, without waiting for replicas to be added or removed. {@link
   * PlacementRules#withReplicas} decides which numbers are rejected.
   */
  public CompletionStage<Done> setReplicas(int replicas) {
    return placementGroup
        .change(table ->
            PlacementRules.withReplicas(
                table,
                replicas,
                PlacementRules.dataDirNumbers(table, knownPlacement.observation().dataDirs())))
        .thenCompose(this::applyLocally);
  }

  /**
   * Removes a machine group from the placement table, after which the nodes delete its replicas.
   * The result is true if the table contained the group.
   */
  CompletionStage<Boolean> deleteMachineGroup(String name) {
    var hasExisted = new AtomicBoolean();
    return placementGroup
        .change(table -> {
          hasExisted.compareAndSet(false, table.isMachineGroup(name));
          return table.withoutMachine(name);
        })
        .thenCompose(this::applyLocally)
        .thenApply(done -> hasExisted.get());
  }

  public RecoveryOperations recovery() {
    return new RecoveryOperations(
        knownPlacement, groups, lastWrites, outdatedReplicas, hasDataDir, this::applyLocally);
  }

  FormatUpgrade upgrade() {
    return new FormatUpgrade(placementGroup, this::upgradeStatus, this::applyLocally);
  }

  private UpgradeStatus upgradeStatus(PlacementTable table) {
    var directory =
        knownPlacement
            .directory()
            .filter(known -> known.self().open())
            .orElseThrow(() ->
                new IllegalStateException(
                    "This node does not know which format versions the nodes support, because"
                        + " it has no data directory or has not opened it. Send the request to"
                        + " a running node that has a data directory."));
    return UpgradeStatus.of(table, directory);
  }
}
