package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.cluster.MembershipDiagnosis;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.settings.LogSize;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the peers of the machine groups and the event groups, and tells where they are. Thread-safe.
 * Callbacks on the futures must not block.
 */
public interface Placement {
  /** The name of an event group is this prefix followed by the group's number. */
  String GROUP_PREFIX = PlacementTable.EVENT_GROUP_PREFIX;

  /**
   * The event groups that this node is configured for.
   *
   * @param groups the number of event groups, which an existing cluster must have too; 0 without
   *     the journal
   * @param replicas the number of peers of each group at the first start of a cluster
   * @param machine creates the state machine of an event group's peer
   * @param timeOf finds the time of the last committed write at the end of a peer's log, in
   *     milliseconds since 1970
   * @param raft its sizes of the log may be {@code auto}; see {@link LogSize#sharedAmong}
   */
  record Setup(
      int groups,
      int replicas,
      Supplier<MovableStateMachine<?>> machine,
      Function<PeerDetails, Optional<Long>> timeOf,
      PeerSettings raft) {
    /** For a cluster without the journal, which has only the placement group and machine groups. */
    public static Setup withoutEventGroups(int replicas, PeerSettings raft) {
      Supplier<MovableStateMachine<?>> none =
          () -> {
            throw new IllegalStateException("A node without the journal has no event groups.");
          };
      return new Setup(0, replicas, none, details -> Optional.empty(), raft);
    }
  }

  /** Whether the actor system is a node of a Pekko Cluster. */
  static boolean isClusterNode(ActorSystem<?> system) {
    return system.settings().config().getString("pekko.actor.provider").contains("cluster");
  }

  /** Whether this node holds replicas, instead of only sending commands. */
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
   * The configured number of event groups; 0 without the journal. A node whose cluster has another
   * number is {@link #refused}, so send no request before the groups are {@link #placed}.
   */
  int eventGroupCount();

  /** Which event group stores which slices. Call it only on a node with the journal. */
  default GroupLayout layout() {
    return new GroupLayout(eventGroupCount());
  }

  /** Starts the peers of this node. Call it once. */
  void start();

  /** The client of the event group with a number. Call it after {@link #start}. */
  RaftGroup group(int number);

  /** The groups that run state machines of the application. Call it after {@link #start}. */
  MachineGroups machines();

  /** The event groups, in the order of their slices. */
  default List<RaftGroup> groups() {
    return IntStream.range(0, eventGroupCount()).mapToObj(this::group).toList();
  }

  /** Completes when this node may send commands: it knows the groups and their peers. */
  CompletionStage<Done> placed();

  /**
   * Completes when the groups are placed, and this node has opened its data directory, if it has
   * one.
   */
  CompletionStage<Done> opened();

  /**
   * Whether this node knows the groups, and is a member of a Pekko Cluster, but must not use them
   * yet, although it may get shards. Either that cluster may belong to another store, or the table
   * does not record this node, so that the founder of a later cluster would not wait for its end.
   */
  default boolean isInUnverifiedCluster() {
    return false;
  }

  /** Completes when {@link #isInUnverifiedCluster} has become false for good. */
  default CompletionStage<Done> clusterVerified() {
    return CompletableFuture.completedStage(Done.done());
  }

  /** Completes with the reason if this node must not use the groups until it is restarted. */
  CompletionStage<Throwable> refused();

  /** The number of replicas that each group should have. It may change while a cluster runs. */
  int replicas();

  /** The peers of the group with a number; empty while they are unknown. */
  List<PeerId> peers(int group);

  /**
   * The peers of each event group and machine group, with the target of a move. Empty without a
   * cluster, and while they are unknown.
   */
  default Map<String, List<PeerId>> peersByGroup() {
    return Map.of();
  }

  /** Connects this node to the others; empty without a cluster. */
  Optional<RaftNode> node();

  /** The node of a peer; empty while it is unknown, and without a cluster. */
  Optional<Address> nodeOf(PeerId peer);

  /** Why this node is not ready, apart from the problems that its peers report. */
  List<Problem> problems();

  /**
   * The operations with which an operator inspects and changes the placement; empty without a
   * cluster.
   */
  Optional<PlacementOperations> operations();

  /** Whether this node of a cluster started with a data directory that had yet to be filled. */
  default boolean hasNewDataDir() {
    return false;
  }

  /** Empty without a cluster, and until this node has a placement table. */
  default Optional<MembershipDiagnosis> membership() {
    return Optional.empty();
  }

  /** The nodes by name, including those without a data directory; empty without a cluster. */
  default Map<String, NodeRoster.Entry> roster() {
    return Map.of();
  }

  /** This run of this node; empty without a cluster. */
  default Optional<NodeIncarnation> incarnation() {
    return Optional.empty();
  }

  /** The evictions in this node's placement table, the oldest first. Cheap. */
  default List<Eviction> evictions() {
    return List.of();
  }

  /** The active format version; the oldest supported one until the groups are placed. */
  int formatVersion();

  /** Call it after {@link #start}. */
  FormatUpgrade upgrade();
}
