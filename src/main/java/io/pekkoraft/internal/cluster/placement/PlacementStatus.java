package io.pekkoraft.internal.cluster.placement;

import java.util.List;
import java.util.Optional;

/**
 * A report of which nodes hold the replicas of the event groups, and which replicas are moving.
 *
 * @param version increases with each change of the placement
 * @param paused whether moving replicas and leaders is paused
 * @param replicas the number of replicas that each group should have
 * @param replicasToChange how many replicas have yet to be added or removed to reach that number
 * @param configuredReplicas {@code pekko-raft.placement.replicas} on the reporting node, which has
 *     no effect on an existing cluster
 * @param groups the number of event groups, which is fixed while the store runs
 * @param dataDirs the data directories of all nodes, sorted by the names of the nodes
 * @param moves the replicas that are being moved
 * @param balanced whether no further moves of replicas and no leadership transfers are needed
 * @param withoutQuorum the groups that have no quorum on the nodes that answer. Empty in the first
 *     5 s of the reporting node
 */
public record PlacementStatus(
    long version,
    boolean paused,
    int replicas,
    int replicasToChange,
    int configuredReplicas,
    int groups,
    List<DataDir> dataDirs,
    List<Move> moves,
    boolean balanced,
    List<String> withoutQuorum) {
  public PlacementStatus {
    dataDirs = List.copyOf(dataDirs);
    moves = List.copyOf(moves);
    withoutQuorum = List.copyOf(withoutQuorum);
  }

  /** The state of a data directory. */
  public enum State {
    /** The data directory's node answers, and the directory can have replicas. */
    UP,
    /** The data directory's replicas are being moved to other directories. */
    DRAINING,
    /** The data directory has no replicas any more, so its node can be stopped permanently. */
    DRAINED,
    /** The data directory's node does not answer. */
    DOWN,
    /**
     * The data directory's node has not answered for {@code pekko-raft.placement.lost-after}, or
     * was declared lost.
     */
    LOST
  }

  /**
   * The data directory of a node.
   *
   * @param node the name of the node
   * @param peer the peer id that this directory's replicas have in their groups
   * @param state whether the directory can have replicas
   * @param zone the zone of the node; empty if none is configured
   * @param replicas the number of replicas on the directory
   * @param leaders the number of these replicas that lead their groups
   * @param whyNoReplica why the directory has no replica although it is {@link State#UP}, as
   *     sentences
   */
  public record DataDir(
      String node,
      String peer,
      State state,
      Optional<String> zone,
      int replicas,
      int leaders,
      Optional<String> whyNoReplica) {}

  /**
   * A replica that is being moved.
   *
   * @param group the name of the replica's group
   * @param from the name of the node that the replica leaves; empty if the group gets one more
   *     replica
   * @param to the name of the node that receives it; empty if the group gives the replica up
   * @param progress how much the new replica has received of its copy, or else has applied of the
   *     group's log, from 0 to 1
   */
  public record Move(String group, Optional<String> from, Optional<String> to, double progress) {}
}
