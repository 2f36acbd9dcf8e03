package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.placement.plan.PlacementTable.StoreState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides on which stores replicas are created, and which ones are moved. Unless its store is lost,
 * a replica is moved only while all stores of its group are present.
 */
final class MovePlanner {
  /** The order of the stores in a group, so that the same table always leads to the same moves. */
  private static final Comparator<StoreLoad> BY_NUMBER =
      Comparator.comparingInt(store -> store.number);

  private final int movesPerStore;
  private final List<Move> movesInProgress;
  private final SortedMap<Integer, StoreLoad> stores = new TreeMap<>();

  /** The stores of each group after the planned moves. */
  private final SortedMap<String, SortedSet<StoreLoad>> members = new TreeMap<>();

  /** The groups for which no further move is planned, because they already have one. */
  private final Set<String> excludedGroups = new HashSet<>();

  /** Groups without a leader. Their replicas may be moved only away from lost stores. */
  private final Set<String> leaderless = new HashSet<>();

  /** The number of the store that leads each group; groups without a known leader are omitted. */
  private Map<String, Integer> leaders = Map.of();

  /** A store with the replicas that it has after the planned moves. */
  private static final class StoreLoad {
    private final int number;
    private final Store store;
    private final boolean isPresent;
    private final SortedSet<String> groups = new TreeSet<>();

    /**
     * The number of replicas. The replica of {@link PlacementTable#GROUP} does not count, because
     * it needs hardly any resources.
     */
    private int replicas;

    /** The number of moves from or to this store that are in progress or planned. */
    private int moves;

    private StoreLoad(int number, Store store, boolean isPresent) {
      this.number = number;
      this.store = store;
      this.isPresent = isPresent;
    }

    private boolean canReceive() {
      return isPresent && store.state() == StoreState.UP;
    }

    /** Compares how full two stores are, relative to their capacity. */
    private int compareLoad(StoreLoad other) {
      return Long.compare(
          (long) replicas * other.store.capacity(), (long) other.replicas * store.capacity());
    }

    /** Whether this store is fuller now than {@code other} would be with one more replica. */
    private boolean exceedsLoadAfterAdding(StoreLoad other) {
      return (long) replicas * other.store.capacity() > (other.replicas + 1L) * store.capacity();
    }

    /** How many of the other stores are in this store's zone; 0 if this store has no zone. */
    private int countInZone(Collection<StoreLoad> others) {
      var count = 0;
      for (var other : others) {
        if (other != this && !store.zone().isEmpty() && other.store.zone().equals(store.zone())) {
          count++;
        }
      }
      return count;
    }
  }

  /**
   * @param present the numbers of the stores that are present
   * @param movesPerStore the maximum number of concurrent moves from or to one store
   */
  MovePlanner(PlacementTable table, Set<Integer> present, int movesPerStore) {
    table
        .stores()
        .forEach(
            (number, store) ->
                stores.put(number, new StoreLoad(number, store, present.contains(number))));
    table
        .groups()
        .forEach((group, numbers) -> numbers.forEach(number -> add(group, stores.get(number))));
    this.movesPerStore = movesPerStore;
    movesInProgress = table.moves();
    movesInProgress.forEach(this::apply);
  }

  /**
   * Restricts moves to groups that have a leader. The move of a group without a leader might never
   * end.
   *
   * <p>A replica on a lost store is moved even without a leader. The reason is that a new group
   * with a lost founder can't form until a move replaces that founder. Until the group has a
   * leader, such a move does not count towards {@code movesPerStore}.
   *
   * @param leaders the number of the store that leads each group, if the group has a leader
   */
  MovePlanner withLeaders(Map<String, Integer> leaders) {
    this.leaders = leaders;
    members.keySet().stream()
        .filter(group -> !group.equals(PlacementTable.GROUP))
        .filter(group -> !leaders.containsKey(group))
        .forEach(leaderless::add);
    movesInProgress.stream()
        .filter(move -> leaderless.contains(move.group()))
        .filter(move -> stores.get(move.from()).store.state().isLost())
        .forEach(move -> countMove(move, -1));
    return this;
  }

  private void add(String group, StoreLoad store) {
    if (members.computeIfAbsent(group, first -> new TreeSet<>(BY_NUMBER)).add(store)) {
      store.groups.add(group);
      countReplica(group, store, 1);
    }
  }

  private static void countReplica(String group, StoreLoad store, int change) {
    if (!group.equals(PlacementTable.GROUP)) {
      store.replicas += change;
    }
  }

  private void apply(Move move) {
    var from = stores.get(move.from());
    var to = stores.get(move.to());
    if (members.get(move.group()).remove(from)) {
      from.groups.remove(move.group());
      countReplica(move.group(), from, -1);
    }
    add(move.group(), to);
    excludedGroups.add(move.group());
    countMove(move, 1);
  }

  private void countMove(Move move, int change) {
    stores.get(move.from()).moves += change;
    stores.get(move.to()).moves += change;
  }

  /**
   * Chooses the stores of a new group. At least {@code replicas} stores must be able to receive
   * replicas.
   */
  SortedSet<Integer> foundersOf(String group, int replicas) {
    var founders = new TreeSet<Integer>();
    while (founders.size() < replicas) {
      var target =
          bestTarget(group, members.getOrDefault(group, Collections.emptySortedSet()))
              .orElseThrow();
      add(group, target);
      founders.add(target.number);
    }
    return founders;
  }

  /** The moves to begin in addition to those in the table. */
  List<Move> next() {
    var moves = new ArrayList<Move>();
    for (var move = nextMove(); move.isPresent(); move = nextMove()) {
      apply(move.get());
      moves.add(move.get());
    }
    return moves;
  }

  private Optional<Move> nextMove() {
    return moveOffStores(StoreState::isLost)
        .or(() -> moveOffStores(StoreState.DRAINING::equals))
        .or(this::spreadOverZones)
        .or(this::balance);
  }

  /** Whether a store has the maximum number of moves in progress. */
  private boolean isBusy(StoreLoad store) {
    return store.moves >= movesPerStore;
  }

  private boolean canMove(String group, StoreLoad from) {
    return !excludedGroups.contains(group)
        && (from.store.state().isLost()
            || !leaderless.contains(group)
                && members.get(group).stream().allMatch(store -> store.isPresent));
  }

  private static Move move(String group, StoreLoad from, StoreLoad to) {
    return new Move(group, from.number, to.number);
  }

  private Optional<Move> moveOffStores(Predicate<StoreState> mustLeave) {
    return stores.values().stream()
        .filter(from -> mustLeave.test(from.store.state()))
        .filter(from -> from.store.state().isLost() || !isBusy(from))
        .flatMap(from -> firstMoveAway(from).stream())
        .findFirst();
  }

  /**
   * Moves followers before leaders. If several stores drain, a leader then rarely has to choose a
   * successor that must leave too.
   */
  private Optional<Move> firstMoveAway(StoreLoad from) {
    return from.groups.stream()
        .sorted(Comparator.comparing(group -> leads(from, group)))
        .flatMap(group -> moveAway(group, from).stream())
        .findFirst();
  }

  private boolean leads(StoreLoad store, String group) {
    return Objects.equals(leaders.get(group), store.number);
  }

  /**
   * The move of a replica to its best target; empty if the group can't move, there is no target, or
   * the target has reached its limit of moves.
   */
  private Optional<Move> moveAway(String group, StoreLoad from) {
    return canMove(group, from)
        ? bestTarget(group, otherStores(group, from))
            .filter(to -> !isBusy(to))
            .map(to -> move(group, from, to))
        : Optional.empty();
  }

  private Optional<Move> spreadOverZones() {
    return members.keySet().stream()
        .flatMap(
            group ->
                members.get(group).stream().flatMap(from -> moveOutOfZone(group, from).stream()))
        .findFirst();
  }

  /** Moves a replica out of a zone that has other replicas of the group. */
  private Optional<Move> moveOutOfZone(String group, StoreLoad from) {
    var inZone = from.countInZone(members.get(group));
    return inZone > 0 && !isBusy(from)
        ? moveAway(group, from)
            .filter(move -> stores.get(move.to()).countInZone(otherStores(group, from)) < inZone)
        : Optional.empty();
  }

  /**
   * Moves a replica from the fullest store to the emptiest one. If that is not possible, tries the
   * next emptiest targets, and then the next fullest sources.
   */
  private Optional<Move> balance() {
    var byLoad =
        stores.values().stream()
            .filter(StoreLoad::canReceive)
            .sorted(StoreLoad::compareLoad)
            .toList();
    for (var last = byLoad.size() - 1; last > 0; last--) {
      var from = byLoad.get(last);
      for (var to : byLoad) {
        // Try all targets: one more replica may overfill a small store, while a larger store later
        // in the order still has capacity.
        if (from.exceedsLoadAfterAdding(to) && !isBusy(from) && !isBusy(to)) {
          var group = groupToMove(from, to);
          if (group.isPresent()) {
            return Optional.of(move(group.get(), from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /**
   * A group that can move from {@code from} to {@code to}. Groups that {@code from} does not lead
   * are preferred, because their moves need no leadership transfer.
   */
  private Optional<String> groupToMove(StoreLoad from, StoreLoad to) {
    return from.groups.stream()
        .filter(group -> !group.equals(PlacementTable.GROUP) && !to.groups.contains(group))
        .filter(
            group ->
                to.countInZone(otherStores(group, from)) <= from.countInZone(members.get(group)))
        .filter(group -> canMove(group, from))
        .min(Comparator.comparing(group -> leads(from, group)));
  }

  /**
   * The best store for one more replica of a group whose remaining replicas are on {@code others}.
   */
  private Optional<StoreLoad> bestTarget(String group, Collection<StoreLoad> others) {
    return stores.values().stream()
        .filter(store -> store.canReceive() && !store.groups.contains(group))
        .min(
            Comparator.comparing((StoreLoad store) -> store.countInZone(others))
                .thenComparing(this::isBusy)
                .thenComparing(StoreLoad::compareLoad)
                .thenComparing(store -> tieBreaker(group, store.number)));
  }

  /**
   * A different order of the stores for each group, by Fibonacci hashing. With a single order, the
   * same few stores would share all of their groups. If one of these stores failed, the others
   * would have to take over all of its leaders.
   */
  private static int tieBreaker(String group, int store) {
    return (group.hashCode() + store) * 0x9E3779B9 >>> 8;
  }

  private Collection<StoreLoad> otherStores(String group, StoreLoad store) {
    var others = new TreeSet<>(members.get(group));
    others.remove(store);
    return others;
  }
}
