package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.cluster.MembershipDiagnosis;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.settings.LogSize;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs this node's replicas of the library-managed Raft groups, and tells the rest of the node
 * where the replicas of each group are. {@link ClusterPlacement} is the implementation for a Pekko
 * Cluster, and {@link LocalPlacement} the implementation for a single actor system.
 *
 * <p>There are three kinds of managed group:
 *
 * <ul>
 *   <li>An <em>event group</em> stores a share of the event store's entities. An application that
 *       runs without the event store has no event groups.
 *   <li>A <em>machine group</em> runs a state machine of the application.
 *   <li>The <em>placement group</em> stores the {@link PlacementTable}. In a cluster, that table
 *       assigns the replicas of all groups to the data directories of the nodes.
 * </ul>
 *
 * <p>Thread-safe. Callbacks on the returned futures must not block.
 */
public interface Placement {
  /** The name of an event group is this prefix followed by the group's number. */
  String GROUP_PREFIX = PlacementTable.EVENT_GROUP_PREFIX;

  /**
   * The configuration of the event groups on this node.
   *
   * @param groups the number of event groups, or 0 if the application does not use the journal. It
   *     must equal the number with which an existing cluster was created
   * @param replicas the number of replicas of each group (see {@link Placement#replicas}). It
   *     applies only at the first start of a cluster
   * @param machine creates the state machine for a replica of an event group
   * @param timeOf searches the last entries of a peer's log for the last committed write, and
   *     returns its time in milliseconds since 1970. After a group has lost its quorum, this time
   *     shows an operator how recent the data of a surviving replica is
   * @param raft the Raft settings of the peers. The log size limits in these settings may still be
   *     {@code auto}, which {@link LogSize#sharedAmong} resolves
   */
  record Setup(
      int groups,
      int replicas,
      Supplier<MovableStateMachine<?>> machine,
      Function<PeerDetails, Optional<Long>> timeOf,
      PeerSettings raft) {
    /**
     * Returns the setup for an application that does not use the journal, and so has only the
     * placement group and machine groups.
     */
    public static Setup withoutEventGroups(int replicas, PeerSettings raft) {
      Supplier<MovableStateMachine<?>> none =
          () -> {
            throw new IllegalStateException("A node without the journal has no event groups.");
          };
      return new Setup(0, replicas, none, details -> Optional.empty(), raft);
    }
  }

  /** Returns true if the actor system is configured as a node of a Pekko Cluster. */
  static boolean isClusterNode(ActorSystem<?> system) {
    return system.settings().config().getString("pekko.actor.provider").contains("cluster");
  }

  /**
   * Returns true if this node has a data directory and can store replicas. If {@code
   * pekko-raft.placement.role} names a role, a cluster node without that role has no data
   * directory, and only sends requests to other nodes.
   */
  static boolean hasDataDir(ActorSystem<?> system) {
    var config = system.settings().config();
    var role = config.getString("pekko-raft.placement.role");
    return !isClusterNode(system)
        || role.isEmpty()
        || config.getStringList("pekko.cluster.roles").contains(role);
  }

  static String groupName(int number) {
    return PlacementTable.groupName(number);
  }

  /**
   * Returns the configured number of event groups, or 0 if the application does not use the
   * journal. If the cluster was created with a different number, this node is rejected and {@link
   * #refused} completes. Callers must therefore not send requests before {@link #placed} has
   * completed.
   */
  int eventGroupCount();

  /**
   * Returns the mapping from Pekko Persistence slices to event groups. Call this method only if the
   * application uses the journal.
   */
  default GroupLayout layout() {
    return new GroupLayout(eventGroupCount());
  }

  /** Starts the placement, which then starts this node's replicas. Call this method only once. */
  void start();

  /**
   * Returns the client of the event group with the given number. Call this method only after {@link
   * #start}.
   */
  RaftGroup group(int number);

  /**
   * Returns the machine groups, which run state machines of the application. Call this method only
   * after {@link #start}.
   */
  MachineGroups machines();

  /** Returns the clients of all event groups, in the order of the slices that the groups store. */
  default List<RaftGroup> groups() {
    return IntStream.range(0, eventGroupCount()).mapToObj(this::group).toList();
  }

  /**
   * Returns a stage that completes when this node has accepted a committed placement table. From
   * then on, the node knows the groups and their peers. The node may then normally send commands to
   * the groups, but it must not do so while {@link #isInUnverifiedCluster} is true.
   */
  CompletionStage<Done> placed();

  /**
   * Returns a stage that completes when {@link #placed} has completed and this node has opened its
   * data directory, so that its replicas may run. A node without a data directory only waits for
   * {@link #placed}.
   */
  CompletionStage<Done> opened();

  /**
   * Returns true if this node must not use the groups yet, although it has a placement table and is
   * a member of a Pekko Cluster. Cluster Sharding does not know of this restriction, and may
   * already have started entities on this node. There are two possible reasons for the restriction:
   *
   * <ul>
   *   <li>The Pekko Cluster may belong to another event store. Each independently created placement
   *       table has its own id. This node has loaded its table from disk, and the oldest reachable
   *       member with a data directory has not yet reported a table with the same id.
   *   <li>The placement table records neither this node nor its data directory yet, so an entity
   *       could come to run in two Pekko Clusters, as explained below. A directory that the table
   *       marks as lost (no longer expected to return) does not count as recorded. This reason
   *       applies only with the library's downing provider.
   * </ul>
   *
   * The table records the members of the Pekko Cluster. Nodes that restart are no longer members,
   * but still run their replicas of the placement group. If such nodes have a quorum of that group
   * and cannot reach the recorded cluster, one of them may form a new Pekko Cluster. It first waits
   * until the nodes that the table records must have stopped. (A member stops when it cannot renew
   * its lease, the time-limited right to stay in the cluster, with the placement group; see {@code
   * FoundingRules}.) It does not wait for an unrecorded node, which could therefore still be
   * running entities.
   */
  default boolean isInUnverifiedCluster() {
    return false;
  }

  /**
   * Returns a stage that completes when {@link #isInUnverifiedCluster} has become false
   * permanently.
   */
  default CompletionStage<Done> clusterVerified() {
    return CompletableFuture.completedStage(Done.done());
  }

  /**
   * Returns a stage that completes with the reason if this node is rejected, for example because
   * its configured number of event groups differs from the stored number. A rejected node must not
   * use the groups until it is restarted. Normally the stage never completes.
   */
  CompletionStage<Throwable> refused();

  /**
   * Returns the number of replicas that each group should have. The placement group may need more
   * (see {@link PlacementTable#replicasOf}). An operator can change this number while a cluster
   * runs.
   */
  int replicas();

  /**
   * Returns the peers of the event group with the given number, or an empty list while they are
   * unknown.
   */
  List<PeerId> peers(int group);

  /**
   * Returns the peers of each event group and machine group, by group name. While a replica is
   * being moved, the list also contains the new peer. The map is empty without a cluster, and until
   * this node has a placement table.
   */
  default Map<String, List<PeerId>> peersByGroup() {
    return Map.of();
  }

  /**
   * Returns the transport endpoint that connects this node to the other nodes, or empty without a
   * cluster.
   */
  Optional<RaftNode> node();

  /**
   * Returns the address of the node that runs the given peer. The result is empty while that node
   * is unknown or its process is known to have exited, and without a cluster.
   */
  Optional<Address> nodeOf(PeerId peer);

  /**
   * Returns the placement problems that make this node not ready. Problems that the node's peers
   * report themselves are not included.
   */
  List<Problem> problems();

  /**
   * Returns the operations with which an operator inspects and changes the placement. The result is
   * empty without a cluster, and before {@link #start}.
   */
  Optional<PlacementOperations> operations();

  /**
   * Returns true if this is a cluster node whose data directory still had to receive its replicas
   * when the node started, for example because its disk is new. That is the case if the placement
   * table saved in that directory was missing, showed no voter in the directory, or still showed a
   * voter in another directory of this node that is marked as lost (no longer expected to return).
   */
  default boolean hasNewDataDir() {
    return false;
  }

  /**
   * Returns a diagnosis of this node's membership in the Pekko Cluster. The result is empty without
   * a cluster, and until this node has a placement table.
   */
  default Optional<MembershipDiagnosis> membership() {
    return Optional.empty();
  }

  /**
   * Returns the known nodes by name, including nodes without a data directory. The map is empty
   * without a cluster.
   */
  default Map<String, NodeRoster.Entry> roster() {
    return Map.of();
  }

  /**
   * Returns this node's incarnation, which identifies the current run of the node by address and
   * Pekko Cluster uid. The result is empty without a cluster.
   */
  default Optional<NodeIncarnation> incarnation() {
    return Optional.empty();
  }

  /**
   * Returns the evictions in this node's copy of the placement table, oldest first. An eviction is
   * a committed decision to remove one incarnation of a node from the cluster. The call is cheap,
   * because it only reads local state.
   */
  default List<Eviction> evictions() {
    return List.of();
  }

  /**
   * Returns the active format version, in which the nodes store and send data. Until this node has
   * a placement table, the result is the oldest version that this release supports.
   */
  int formatVersion();

  /**
   * Makes the groups that a placement manages follow its format version.
   *
   * @param stored supplies the version in the placement table, or empty while the table is unknown
   */
  static void governFormats(ActorSystem<?> system, Supplier<OptionalInt> stored) {
    var names = GroupNames.get(system);
    NodeFormat.get(system)
        .follow(
            group -> PlacementTable.isOfEventStore(group) || names.isOfMachineGroup(group), stored);
  }

  /**
   * Returns the operations that report and raise the active format version. Call this method only
   * after {@link #start}.
   */
  FormatUpgrade upgrade();
}
