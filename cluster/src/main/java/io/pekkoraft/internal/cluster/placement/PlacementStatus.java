package io.pekkoraft.internal.cluster.placement;

import java.util.List;
import java.util.Optional;

/**
 * A report for operators that shows which nodes hold the replicas of the groups, and which replicas
 * are being moved.
 *
 * @param version the version of the placement table (the replicated record of which nodes hold the
 *     replicas). The version increases with each change
 * @param paused true if an operator has paused the moving of replicas and leaders
 * @param replicas the number of replicas that each group should have. The group that stores the
 *     placement table may need more
 * @param replicasToChange the total number of replicas that still have to be added or removed until
 *     each group has its intended number
 * @param configuredReplicas the value of {@code pekko-raft.placement.replicas} on the reporting
 *     node. That setting does not change the number of replicas in an existing cluster, so it may
 *     differ from {@code replicas}
 * @param groups the number of event groups (the Raft groups that store the event store's entities),
 *     which is fixed while the store runs
 * @param dataDirs the data directories of all nodes (the directories in which they store their
 *     replicas), sorted by node name
 * @param moves the replicas that are being moved
 * @param balanced true if the placement has settled. This requires that no further replica moves or
 *     leadership transfers are needed, no machine group (a Raft group that runs a state machine of
 *     the application) is being bootstrapped, and every data directory that holds replicas is
 *     {@link State#UP}
 * @param withoutQuorum the names of the groups that have no quorum among the reachable nodes. An
 *     event group or machine group is omitted if it still has a known leader. A machine group is
 *     also omitted while it is being bootstrapped. The list is empty during the first 5 seconds
 *     after the reporting node has started, because the other nodes may not have had time to
 *     respond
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
    /** The data directory's node is reachable, and the directory can hold replicas. */
    UP,
    /** The data directory's replicas are being moved to other directories. */
    DRAINING,
    /**
     * The data directory was draining and has no replicas left, so its node can be stopped
     * permanently.
     */
    DRAINED,
    /** The data directory's node is not reachable, or has not opened the directory. */
    DOWN,
    /**
     * The data directory is considered lost, for example because its node has been unreachable for
     * {@code pekko-raft.placement.lost-after}, or was declared lost. The directory's replicas are
     * normally re-created in other data directories.
     */
    LOST
  }

  /**
   * The status of one node's data directory.
   *
   * @param node the name of the node
   * @param peer the peer id that this directory's replicas have in all their groups, such as {@code
   *     s3}
   * @param state the state of the directory
   * @param zone the zone of the node, or empty if no zone is configured
   * @param replicas the number of replicas of event groups and machine groups (the Raft groups that
   *     {@code ClusterRaft} runs) in the directory
   * @param leaders the number of these replicas that lead their groups
   * @param whyNoReplica an explanation for the operator if the directory is {@link State#UP} but
   *     has none of these replicas, and otherwise empty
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
   * A replica that is being moved, added or removed.
   *
   * @param group the name of the replica's group
   * @param from the name of the node that the replica leaves, or empty if the move only adds a
   *     replica
   * @param to the name of the node that receives the replica, or empty if the move only removes a
   *     replica
   * @param progress how far the new replica is known to have caught up, from 0 to 1. While the
   *     replica is receiving a copy of the group's data, this is the fraction of the copy that has
   *     been received. Otherwise it is normally the fraction of the group's log that has been
   *     applied
   */
  public record Move(String group, Optional<String> from, Optional<String> to, double progress) {}
}
