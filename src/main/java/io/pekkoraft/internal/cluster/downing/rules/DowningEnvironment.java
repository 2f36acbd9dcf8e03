package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Connects a {@link DowningNode} to Pekko Cluster, placement and transport, or to a simulation. */
public interface DowningEnvironment {
  enum ProcessState {
    RUNNING,
    ENDED,
    UNKNOWN
  }

  /** The members, the oldest first; empty until this node has joined. */
  List<MemberState> members();

  /** Downs the member that has this one's address when Pekko handles the command. */
  void down(NodeIncarnation member);

  /** Tells the operator why an evicted member is down, whichever node has downed it. */
  default void logDowned(NodeIncarnation member) {}

  /**
   * @param reason completes the sentence "The node downs itself because"
   */
  void downSelf(String reason);

  /** Decides in place of Pekko's failure detector whether these members are available. */
  void overrideDetector(Map<NodeIncarnation, Boolean> availability);

  /** This node's table, which a data directory has saved first. The methods below need one. */
  Optional<PlacementTable> table();

  Optional<Integer> ownDataDir();

  /** The uids of the running nodes in Pekko Cluster, by the numbers of their data directories. */
  Map<Integer, Long> presentDataDirs();

  /** Proposes an eviction, which takes effect only if it gets this {@link Eviction#number}. */
  CompletionStage<?> evict(long number, NodeIncarnation member, Reason reason);

  /** Whether the transport reaches a process at the member's address, or that is this node. */
  boolean answersPings(NodeIncarnation member);

  long processUid();

  ProcessState processOf(NodeIncarnation node, long processUid);

  void send(int voter, Renewal renewal);

  void send(NodeIncarnation member, Grant grant);
}
