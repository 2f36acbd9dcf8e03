package io.pekkoraft.internal.placement;

import io.pekkoraft.RaftStatus;
import io.pekkoraft.internal.placement.driver.GroupClients;
import io.pekkoraft.internal.placement.driver.PlacementGroup;
import io.pekkoraft.internal.placement.node.PlacementActor;
import io.pekkoraft.internal.placement.node.PlacementView;
import io.pekkoraft.internal.placement.plan.PlacementRules;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.placement.plan.PlacementTable.StoreState;
import io.pekkoraft.internal.util.Ask;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.sharding.PlacementStatus;
import io.pekkoraft.sharding.PlacementStatus.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/** The operations with which an operator inspects and changes the placement, from any node. */
public final class PlacementOperations {
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final PlacementView placementView;
  private final GroupClients groups;
  private final PlacementGroup placementGroup;
  private final ActorRef<PlacementActor.Message> actor;

  PlacementOperations(
      ActorSystem<?> system,
      PlacementView placementView,
      GroupClients groups,
      ActorRef<PlacementActor.Message> actor) {
    this.system = system;
    this.placementView = placementView;
    this.groups = groups;
    this.placementGroup = new PlacementGroup(groups);
    this.actor = actor;
  }

  /**
   * The state of all stores and moves, from the latest reports of the nodes.
   *
   * @throws IllegalStateException while this node knows no placement
   */
  public CompletionStage<PlacementStatus> status() {
    return statusIfKnown().orElseThrow(PlacementGroup::noTable);
  }

  /** Like {@link #status}, but empty while this node knows no placement. */
  public Optional<CompletionStage<PlacementStatus>> statusIfKnown() {
    return placementView.table().map(this::status);
  }

  private CompletionStage<PlacementStatus> status(PlacementTable table) {
    var moves = table.moves().stream().map(move -> moveStatus(table, move)).toList();
    return CompletableFuture.allOf(moves.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            all -> placementStatus(table, moves.stream().map(CompletableFuture::join).toList()),
            RaftDispatchers.clients(system));
  }

  private static String nodeNameOf(PlacementTable table, int store) {
    return Optional.ofNullable(table.stores().get(store)).map(Store::node).orElse("?");
  }

  private CompletableFuture<PlacementStatus.Move> moveStatus(PlacementTable table, Move move) {
    return groups
        .of(move.group())
        .admin()
        .status(PlacementTable.peerOn(move.to()))
        .toCompletableFuture()
        .thenApply(
            peer ->
                new PlacementStatus.Move(
                    move.group(),
                    nodeNameOf(table, move.from()),
                    nodeNameOf(table, move.to()),
                    peer.map(PlacementOperations::catchUpProgress).orElse(0.0)));
  }

  private static double catchUpProgress(RaftStatus peer) {
    var target = peer.catchUpTarget().value();
    return target == 0 ? 0 : Math.min(1, (double) peer.lastApplied().value() / target);
  }

  private PlacementStatus placementStatus(PlacementTable table, List<PlacementStatus.Move> moves) {
    var leaderCounts = new HashMap<String, Integer>();
    var observation = placementView.observation();
    var leaders = observation.leaders();
    for (var store : observation.stores()) {
      leaderCounts.put(
          store.id(),
          table
              .storeNumberOf(store.id())
              .map(number -> Collections.frequency(leaders.values(), number))
              .orElse(0));
    }
    var stores = new ArrayList<PlacementStatus.Store>();
    table.stores().forEach((number, store) -> stores.add(storeStatus(table, number, leaderCounts)));
    stores.sort(
        Comparator.comparing(PlacementStatus.Store::node)
            .thenComparing(PlacementStatus.Store::peer));
    var isBalanced =
        PlacementRules.isBalanced(table, leaderCounts.keySet(), leaders)
            && PlacementRules.areLeadersBalanced(table, leaders);
    return new PlacementStatus(
        table.version(),
        table.paused(),
        stores,
        moves,
        isBalanced,
        withoutQuorum(table, observation));
  }

  private static List<String> withoutQuorum(
      PlacementTable table, PlacementRules.Observation observation) {
    var present = PlacementRules.storeNumbers(table, observation.stores());
    return table.groups().keySet().stream()
        .filter(
            group -> {
              var voters =
                  table.groups().get(group).stream()
                      .filter(store -> !table.isPlaceholder(group, store))
                      .toList();
              return !observation.leaders().containsKey(group)
                  && 2 * voters.stream().filter(present::contains).count() <= voters.size();
            })
        .toList();
  }

  private static PlacementStatus.Store storeStatus(
      PlacementTable table, int number, Map<String, Integer> leaderCounts) {
    var store = table.stores().get(number);
    var groups = table.groupsOn(number);
    return new PlacementStatus.Store(
        store.node(),
        PlacementTable.peerOn(number).value(),
        stateOf(store, groups, leaderCounts),
        Optional.of(store.zone()).filter(zone -> !zone.isEmpty()),
        entityGroups(groups).size(),
        leaderCounts.getOrDefault(store.id(), 0));
  }

  /** The given groups without {@link PlacementTable#GROUP}. */
  private static SortedSet<String> entityGroups(SortedSet<String> groups) {
    var entityGroups = new TreeSet<>(groups);
    entityGroups.remove(PlacementTable.GROUP);
    return entityGroups;
  }

  private static State stateOf(
      Store store, SortedSet<String> groups, Map<String, Integer> leaderCounts) {
    return switch (store.state()) {
      case LOST, LOST_WHILE_DRAINING -> State.LOST;
      case DRAINING -> {
        var draining = leaderCounts.containsKey(store.id()) ? State.DRAINING : State.AWAY;
        yield groups.isEmpty() ? State.DRAINED : draining;
      }
      case UP -> leaderCounts.containsKey(store.id()) ? State.UP : State.AWAY;
    };
  }

  /**
   * Starts or ends the draining of a node. All replicas of a draining node are moved to other
   * nodes.
   *
   * @param node the name of the node, {@code pekko-raft.sharding.node-name}
   * @return completes when the change is stored, before the placement driver moves the replicas;
   *     fails with an {@link IllegalArgumentException} if there is no such node, or its store is
   *     lost
   */
  public CompletionStage<Done> setDraining(String node, boolean isDraining) {
    return placementGroup
        .change(
            table -> {
              var next = table;
              for (var number : storesOf(table, node)) {
                next =
                    next.withStore(
                        number,
                        store -> store.withState(isDraining ? StoreState.DRAINING : StoreState.UP));
              }
              return next;
            })
        .thenCompose(this::applyLocally);
  }

  /**
   * Sends a changed table to this node's placement actor and waits until the actor has handled it,
   * so that a later {@link #status()} shows the change.
   */
  private CompletionStage<Done> applyLocally(PlacementTable changedTable) {
    return Ask.<PlacementActor.Message, Done>ask(
            system,
            actor,
            replyTo -> new PlacementActor.TableStored(changedTable, replyTo),
            APPLY_TIMEOUT)
        .exceptionally(timeout -> Done.done());
  }

  /**
   * The numbers of a node's stores that are not lost.
   *
   * @throws IllegalArgumentException if the node has no such store
   */
  private static List<Integer> storesOf(PlacementTable table, String node) {
    var stores =
        table.stores().entrySet().stream()
            .filter(
                store -> store.getValue().node().equals(node) && !store.getValue().state().isLost())
            .map(Map.Entry::getKey)
            .toList();
    if (stores.isEmpty()) {
      throw new IllegalArgumentException(
          "There is no node "
              + node
              + ", or its store is lost. Choose one of "
              + table.stores().values().stream()
                  .filter(store -> !store.state().isLost())
                  .map(Store::node)
                  .sorted()
                  .distinct()
                  .toList()
              + ".");
    }
    return stores;
  }

  /** Pauses or resumes the moving of replicas and leaders. Moves that have begun are completed. */
  public CompletionStage<Done> setPaused(boolean isPaused) {
    return placementGroup
        .change(table -> table.withPaused(isPaused))
        .thenCompose(this::applyLocally);
  }

  public RecoveryOperations recovery() {
    return new RecoveryOperations(placementView, groups, this::applyLocally);
  }
}
