package io.pekkoraft.sharding;

import java.util.List;
import java.util.Optional;

/**
 * Where the replicas of all entities are.
 *
 * @param version increases with each change
 * @param paused whether moving replicas and leaders is paused
 * @param stores the stores of all nodes, sorted by the names of the nodes
 * @param moves the replicas that are being moved
 * @param balanced whether nothing has to be moved
 */
public record PlacementStatus(
    long version, boolean paused, List<Store> stores, List<Move> moves, boolean balanced) {
  public PlacementStatus {
    stores = List.copyOf(stores);
    moves = List.copyOf(moves);
  }

  /** The state of a store. */
  public enum State {
    /** The store's node answers, and the store can have replicas. */
    UP,
    /** The store's replicas are being moved to other stores. */
    DRAINING,
    /** The store has no replicas any more, so its node can be stopped for good. */
    DRAINED,
    /** The store's node does not answer. */
    AWAY,
    /** The store's node has been away for {@code pekko-raft.sharding.lost-after}. */
    LOST
  }

  /**
   * The data directory of a node.
   *
   * @param node the name of the node
   * @param peer the id of the peers on this store, in all groups
   * @param zone the failure domain, if one is configured
   * @param replicas the number of replicas on the store
   * @param leaders the number of these replicas that lead their groups
   */
  public record Store(
      String node, String peer, State state, Optional<String> zone, int replicas, int leaders) {}

  /**
   * A replica that is being moved.
   *
   * @param group the name of its group
   * @param from the name of the node that the replica leaves
   * @param to the name of the node that receives it
   * @param progress the share of the group's log that the new peer has applied, from 0 to 1
   */
  public record Move(String group, String from, String to, double progress) {}
}
