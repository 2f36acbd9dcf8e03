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

/**
 * Everything that a {@link DowningNode} needs from the outside world to decide which members to
 * down: Pekko Cluster, the placement table and the library's network transport. The placement table
 * is replicated by a Raft group. It records where the replicas are stored, and which members have
 * been evicted (ordered to leave the cluster). The production implementation is {@code
 * ClusterEnvironment}, and tests use a simulated environment.
 */
public interface DowningEnvironment {
  enum ProcessState {
    RUNNING,
    ENDED,
    UNKNOWN
  }

  /**
   * Returns the members of the Pekko Cluster that are in this node's data center, oldest first. The
   * list is empty until this node has joined.
   */
  List<MemberState> members();

  /**
   * Asks Pekko Cluster to down the address of {@code member}. Pekko downs whichever member has that
   * address when it handles the command, which may be a restarted node.
   */
  void down(NodeIncarnation member);

  /**
   * Logs why {@code member} was evicted, if it was. This method is called after the member has been
   * downed, whether by this node or by another node.
   */
  default void logDowned(NodeIncarnation member) {}

  /**
   * Downs this node, which makes the node shut down.
   *
   * @param reason the text that completes the sentence "The node downs itself because"
   */
  void downSelf(String reason);

  /**
   * Overrides the verdict of Pekko's failure detector on whether the given members are available.
   * The map replaces any earlier overrides, so Pekko's detector decides for all other members.
   */
  void overrideDetector(Map<NodeIncarnation, Boolean> availability);

  /**
   * Returns this node's placement table, or empty if the node has no table yet. On a node with a
   * data directory (the directory in which a node stores its replicas), the returned table has
   * already been saved to disk. The methods declared below may be called only when a table is
   * present.
   */
  Optional<PlacementTable> table();

  /**
   * Returns the number of this node's data directory in the placement table, or empty if the node
   * has no usable data directory that is listed in the table.
   */
  Optional<Integer> ownDataDir();

  /**
   * Returns the Pekko Cluster uid of each reachable node that has opened its data directory, by the
   * number of that directory in the placement table.
   */
  Map<Integer, Long> presentDataDirs();

  /**
   * Proposes to record the eviction of {@code member} in the placement table. Evictions are
   * numbered consecutively (see {@link Eviction#number}), and the proposal takes effect only if
   * {@code number} is still the number that the next eviction must have. If another eviction has
   * been recorded since the caller made its decision, the proposal therefore has no effect.
   */
  CompletionStage<?> evict(long number, NodeIncarnation member, Reason reason);

  /**
   * Returns true if the transport, which pings other nodes, considers the member's address
   * reachable, or if the address is this node's own address.
   */
  boolean answersPings(NodeIncarnation member);

  /**
   * Returns the uid of this node's process in the transport, which is separate from its Pekko
   * Cluster uid.
   */
  long processUid();

  /**
   * Returns whether the process with the given transport uid is still running at the node's
   * address, as far as the transport can determine.
   */
  ProcessState processOf(NodeIncarnation node, long processUid);

  /**
   * Sends a lease renewal to a voter of the placement group (the Raft group that replicates the
   * placement table). A renewal asks to extend this node's time-limited right to stay in the
   * cluster. The voter is identified by the number of its data directory.
   */
  void send(int voter, Renewal renewal);

  void send(NodeIncarnation member, Grant grant);
}
