package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.PeerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;

/**
 * Maps each group to the stores that have its replicas. The table is the state of the placement
 * group, {@link #GROUP}, whose replicas are listed in the table like those of any other group.
 * Immutable.
 *
 * <p>A store is the data directory of a node. A store gets a number when it is added to the table,
 * and numbers are never reused. The number determines the id of the store's peers: in each group,
 * the peer on store 3 is {@code s3}. So a node that has lost its data directory never starts a new
 * peer under the id of a lost peer.
 *
 * @param id distinguishes tables that were created independently
 * @param version increases with each change; 0 until the group has stored the table
 * @param paused whether moving replicas and leaders is paused
 * @param highestStoreNumber the highest number of a store so far
 * @param stores the stores by their numbers
 * @param groups the stores of each group, by the name of the group
 * @param moves the replicas that are being moved; the target store of a move is not in {@code
 *     groups} yet
 * @param recoveries the results of loss-of-quorum recoveries
 */
public record PlacementTable(
    String id,
    long version,
    boolean paused,
    int highestStoreNumber,
    SortedMap<Integer, Store> stores,
    SortedMap<String, SortedSet<Integer>> groups,
    List<Move> moves,
    Recoveries recoveries)
    implements JsonSerializable {
  /** The name of the placement group, which stores the table. */
  public static final String GROUP = "raft-placement";

  /** The name of an entity group is this prefix followed by the group's number. */
  public static final String ENTITY_GROUP_PREFIX = "entities-";

  private static final String PEER_PREFIX = "s";

  public PlacementTable {
    stores = Collections.unmodifiableSortedMap(new TreeMap<>(stores));
    groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    moves = List.copyOf(moves);
  }

  /** The state of a store, which determines whether the store may have replicas. */
  public enum StoreState {
    /** The store may have replicas. */
    UP,
    /** The store's replicas are moved to other stores, and it gets no new ones. */
    DRAINING,
    /**
     * The store has been away for {@code lost-after}, so its replicas are recreated on other
     * stores.
     */
    LOST,
    /** The store was lost while it was draining. If it returns, it continues to drain. */
    LOST_WHILE_DRAINING;

    public boolean isLost() {
      return this == LOST || this == LOST_WHILE_DRAINING;
    }

    /** The state after the store has been away for too long. */
    public StoreState whenLost() {
      return switch (this) {
        case UP, LOST -> LOST;
        case DRAINING, LOST_WHILE_DRAINING -> LOST_WHILE_DRAINING;
      };
    }

    /** The state while the store is present. */
    StoreState whenPresent() {
      return switch (this) {
        case UP, LOST -> UP;
        case DRAINING, LOST_WHILE_DRAINING -> DRAINING;
      };
    }
  }

  /**
   * The data directory of a node.
   *
   * @param id the id of the store, which is saved in its data directory
   * @param node the name of its node
   * @param zone the zone of its node; may be empty
   * @param capacity how many replicas it should have, relative to other stores
   * @param address the last known address of its node; empty until a restored store has started
   */
  public record Store(
      String id, String node, String zone, int capacity, String address, StoreState state) {
    /** The parsed {@link #address}, if the store has one. */
    public Optional<Address> lastAddress() {
      return address.isEmpty()
          ? Optional.empty()
          : Optional.of(AddressFromURIString.parse(address));
    }

    public Store withState(StoreState next) {
      return new Store(id, node, zone, capacity, address, next);
    }
  }

  /** A replica that is being moved from one store to another. */
  public record Move(String group, int from, int to) {}

  /** An empty table with version 0. */
  public static PlacementTable create(String id) {
    return new PlacementTable(
        id, 0, false, 0, new TreeMap<>(), new TreeMap<>(), List.of(), Recoveries.NONE);
  }

  /** The id of the peers on a store, which is the same in all groups. */
  public static PeerId peerOn(int store) {
    return PeerId.of(PEER_PREFIX + store);
  }

  // Reading.

  /** The store with this id. */
  public Optional<Store> storeWithId(String id) {
    return storeNumberOf(id).map(stores::get);
  }

  /** The ids of the stores that are not lost. */
  public List<String> expectedStoreIds() {
    return stores.values().stream()
        .filter(store -> !store.state().isLost())
        .map(Store::id)
        .toList();
  }

  /** The number of groups besides {@link #GROUP}. It never changes. */
  public int entityGroupCount() {
    return groups.size() - 1;
  }

  /** The number of the store with this id. */
  public Optional<Integer> storeNumberOf(String id) {
    return stores.entrySet().stream()
        .filter(store -> store.getValue().id().equals(id))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** The stores on which a group has peers, including the target of a move. */
  public SortedSet<Integer> storesOf(String group) {
    var storeNumbers = new TreeSet<>(groups.getOrDefault(group, Collections.emptySortedSet()));
    moves.stream()
        .filter(move -> move.group().equals(group))
        .forEach(move -> storeNumbers.add(move.to()));
    return storeNumbers;
  }

  /** Whether a recovery has given up the store with this id. */
  public boolean isAbandoned(String storeId) {
    return recoveries.abandoned().contains(storeId);
  }

  /** Whether a store only holds the place of a replica that a recovered group has yet to get. */
  public boolean isPlaceholder(String group, int store) {
    return recoveries.generations().containsKey(group) && isAbandoned(stores.get(store).id());
  }

  /** The groups that have a peer on a store, including the groups with a move to that store. */
  public SortedSet<String> groupsOn(int store) {
    var groupNames = new TreeSet<String>();
    groups.forEach(
        (group, members) -> {
          if (members.contains(store)) {
            groupNames.add(group);
          }
        });
    moves.stream().filter(move -> move.to() == store).forEach(move -> groupNames.add(move.group()));
    return groupNames;
  }

  /** Whether a store is draining or lost, and has no replicas left. */
  public boolean isDrained(int store) {
    return stores.get(store).state() != StoreState.UP && groupsOn(store).isEmpty();
  }

  /**
   * Whether a store is the target of a move, so that its peer joins the existing group instead of
   * founding it.
   */
  public boolean isJoining(String group, int store) {
    return moves.stream().anyMatch(move -> move.group().equals(group) && move.to() == store);
  }

  // Changes. Only withVersion changes the version.

  private PlacementTable with(
      SortedMap<Integer, Store> newStores,
      SortedMap<String, SortedSet<Integer>> newGroups,
      List<Move> newMoves) {
    return new PlacementTable(
        id, version, paused, highestStoreNumber, newStores, newGroups, newMoves, recoveries);
  }

  public PlacementTable withVersion(long next) {
    return new PlacementTable(
        id, next, paused, highestStoreNumber, stores, groups, moves, recoveries);
  }

  public PlacementTable withPaused(boolean next) {
    return new PlacementTable(
        id, version, next, highestStoreNumber, stores, groups, moves, recoveries);
  }

  /** Adds a store under the next number. */
  public PlacementTable withNewStore(Store store) {
    var next = new TreeMap<>(stores);
    next.put(highestStoreNumber + 1, store);
    return new PlacementTable(
        id, version, paused, highestStoreNumber + 1, next, groups, moves, recoveries);
  }

  public PlacementTable withStore(int number, UnaryOperator<Store> change) {
    var next = new TreeMap<>(stores);
    next.computeIfPresent(number, (same, store) -> change.apply(store));
    return with(next, groups, moves);
  }

  /** Removes a store without replicas. */
  public PlacementTable withoutStore(int number) {
    if (!groupsOn(number).isEmpty()) {
      throw new IllegalStateException(
          "Store " + number + " can't be removed: it has replicas of " + groupsOn(number));
    }
    var next = new TreeMap<>(stores);
    next.remove(number);
    return with(next, groups, moves);
  }

  public PlacementTable withGroup(String name, SortedSet<Integer> members) {
    var next = new TreeMap<>(groups);
    next.put(name, members);
    return with(stores, next, moves);
  }

  /** Adds moves to the moves in progress. */
  public PlacementTable withMoves(List<Move> added) {
    return with(stores, groups, Stream.concat(moves.stream(), added.stream()).toList());
  }

  /** Ends a move: the new peer replaces the old peer in the group. */
  public PlacementTable withCompleted(Move move) {
    if (!moves.contains(move)) {
      return this;
    }
    var members = new TreeSet<>(groups.get(move.group()));
    members.remove(move.from());
    members.add(move.to());
    return withCancelled(move)
        .withGroup(move.group(), members)
        .withRecoveries(recoveries.founded(move.group()));
  }

  /** Ends a move without effect: the group keeps its old peer. */
  public PlacementTable withCancelled(Move move) {
    var remaining = new ArrayList<>(moves);
    remaining.remove(move);
    return with(stores, groups, remaining);
  }

  PlacementTable withRecoveries(Recoveries next) {
    return new PlacementTable(id, version, paused, highestStoreNumber, stores, groups, moves, next);
  }
}
