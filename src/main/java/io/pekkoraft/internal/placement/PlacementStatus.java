package io.pekkoraft.internal.placement;

import java.util.List;
import java.util.Optional;

/** A report of which nodes hold the replicas of the event groups, and which replicas are moving. */
public interface PlacementStatus {
  /** Increases with each change of the placement. */
  long version();

  /** Whether moving replicas and leaders is paused. */
  boolean paused();

  /** The number of replicas that each group should have. */
  int replicas();

  /** How many replicas have yet to be added or removed to reach that number. */
  int replicasToChange();

  /**
   * {@code pekko-raft.event-store.replicas} on the reporting node, which has no effect on an
   * existing cluster.
   */
  int configuredReplicas();

  /** The number of event groups, which is fixed while the store runs. */
  int groups();

  /** The data directories of all nodes, sorted by the names of the nodes. */
  List<DataDir> dataDirs();

  /** The replicas that are being moved. */
  List<Move> moves();

  /** Whether no further moves of replicas and no leadership transfers are needed. */
  boolean balanced();

  /**
   * The groups that have no quorum on the nodes that answer. Empty in the first 5 s of the
   * reporting node.
   */
  List<String> withoutQuorum();

  /** The state of a data directory. */
  enum State {
    /** The data directory's node answers, and the directory can have replicas. */
    UP,
    /** The data directory's replicas are being moved to other directories. */
    DRAINING,
    /** The data directory has no replicas any more, so its node can be stopped permanently. */
    DRAINED,
    /** The data directory's node does not answer. */
    DOWN,
    /**
     * The data directory's node has not answered for {@code pekko-raft.event-store.lost-after}, or
     * was declared lost.
     */
    LOST
  }

  /** The data directory of a node. */
  interface DataDir {
    /** The name of the node. */
    String node();

    /** The peer id that this directory's replicas have in their groups. */
    String peer();

    /** Whether the directory can have replicas. */
    State state();

    /** The zone of the node; empty if none is configured. */
    Optional<String> zone();

    /** The number of replicas on the directory. */
    int replicas();

    /** The number of these replicas that lead their groups. */
    int leaders();

    /** Why the directory has no replica although it is {@link State#UP}, as sentences. */
    Optional<String> whyNoReplica();
  }

  /** A replica that is being moved. */
  interface Move {
    /** The name of the replica's group. */
    String group();

    /** The name of the node that the replica leaves; empty if the group gets one more replica. */
    Optional<String> from();

    /** The name of the node that receives it; empty if the group gives the replica up. */
    Optional<String> to();

    /**
     * How much the new replica has received of its copy, or else has applied of the group's log,
     * from 0 to 1.
     */
    double progress();
  }
}
