package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.StateMachine;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.runtime.PeerFactory;
import io.pekkoraft.internal.sharding.placement.StartedTypes.StartedType;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.util.Ask;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.ShardingSettings;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Distributes the groups of all entity types over the stores of a Pekko Cluster. Each node runs the
 * peers that the placement table assigns to its store.
 */
public final class ClusterPlacement {
  private final ActorSystem<?> system;
  private final RaftNode node;
  private final PlacementSettings settings;
  private final PlacementView placementView = new PlacementView();
  private final StartedTypes types = new StartedTypes();
  private final GroupClients groups;
  private final PlacementGroup placement;

  /** Empty on a node without a store. */
  private final Optional<PeerShards> shards;

  private final ActorRef<PlacementActor.Message> placementActor;

  private ClusterPlacement(ActorSystem<?> system) {
    this.system = system;
    this.node = RaftNode.get(system);
    var config = system.settings().config().getConfig("pekko-raft");
    this.settings = PlacementSettings.create(config, node.address());
    this.groups = new GroupClients(system, placementView, types, RaftSettings.create(system));
    this.placement = new PlacementGroup(groups);
    var hasStore =
        settings.role().isEmpty() || Cluster.get(system).selfMember().hasRole(settings.role());
    // Open the directory before any actor starts, so that an unusable directory fails the start.
    var files =
        hasStore ? Optional.of(StoreFiles.in(settings.directory())) : Optional.<StoreFiles>empty();
    files.ifPresent(StoreFiles::id);
    this.shards =
        files.map(
            store ->
                new PeerShards(
                    system,
                    settings.role(),
                    placementView,
                    group -> OwnStore.createPeer(group, placementView, types, groups)));
    var ownStore =
        files.map(
            store ->
                new OwnStore(system, store, placementView, types, groups, shards.orElseThrow()));
    this.placementActor =
        system.systemActorOf(
            PlacementActor.create(
                new PlacementActor.Setup(
                    settings, placementView, types, ownStore, groups, placement)),
            PlacementActor.NAME,
            RaftDispatchers.BLOCKING);
  }

  /**
   * Starts the placement on this node. Call it once for each actor system.
   *
   * @throws IllegalArgumentException when a setting is invalid
   * @throws java.io.UncheckedIOException when the store's directory can't be read or written
   * @throws IllegalStateException when a file in that directory is damaged
   */
  public static ClusterPlacement start(ActorSystem<?> system) {
    return new ClusterPlacement(system);
  }

  /** Whether the actor system is a node of a Pekko Cluster, which placement requires. */
  public static boolean isClusterNode(ActorSystem<?> system) {
    return system.settings().config().getString("pekko.actor.provider").contains("cluster");
  }

  /**
   * Prepares the groups of an entity type. Their peers start with {@link TypePlacement#begin}.
   *
   * @param machine creates the state machine of each peer
   * @throws IllegalArgumentException when a setting is invalid, or the state machine's state can't
   *     be written to a snapshot
   */
  public TypePlacement prepare(
      String type,
      ShardingSettings settings,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings raft) {
    node.requireSupported(raft);
    if (shards.isPresent()) {
      PeerFactory.validateAndOpenJournal(
          system, PlacementTable.groupName(type, 0), machine.get(), raft);
    }
    return new TypePlacement(new StartedType(type, settings, machine, raft));
  }

  /**
   * Whether peers of this node can't start, because the shard coordinator has not answered. Called
   * on any thread.
   */
  public boolean isWaitingForCoordinator() {
    return shards.filter(PeerShards::isWaitingForCoordinator).isPresent();
  }

  /** The operations with which an operator inspects and changes the placement. */
  public PlacementOperations operations() {
    return new PlacementOperations(system, settings, placementView, groups, placement);
  }

  /** The groups of one entity type. */
  public final class TypePlacement {
    private final StartedType type;

    private TypePlacement(StartedType type) {
      this.type = type;
    }

    /** Starts this node's peers of the type, and reports the type to the placement driver. */
    public void begin() {
      types.add(type);
      placementActor.tell(new PlacementActor.TypeStarted());
    }

    /**
     * Tells when this node can send commands to the type's groups, which may be before the node is
     * up in the cluster.
     *
     * @return completes when this node knows the peers of the groups. Callbacks must not block
     */
    public CompletionStage<Done> placed() {
      return type.placed();
    }

    /**
     * Tells when the type has started on this node.
     *
     * @return completes when the groups have peers and this node's store, if it has one, is open;
     *     fails with an {@link IllegalStateException} that names the cause. Callbacks may block,
     *     because they do not run in the actor that starts the peers
     */
    public CompletionStage<Done> ready() {
      var ready = new CompletableFuture<Done>();
      type.ready().whenCompleteAsync(Ask.completing(ready), RaftDispatchers.clients(system));
      return ready;
    }

    /**
     * The client and management interface of a group, for use on this node. Call it once for each
     * group.
     */
    public RaftGroup group(int number) {
      return groups.create(name(number), type.raft());
    }

    private String name(int number) {
      return PlacementTable.groupName(type.name(), number);
    }

    /** The peers of a group; empty while the placement is unknown. */
    public List<PeerId> peers(int number) {
      return List.copyOf(placementView.peers(name(number)));
    }

    /** The node of a peer; empty while no cluster member is known to have its store. */
    public Optional<Address> nodeOf(PeerId peer) {
      return placementView.nodeOf(peer);
    }

    /**
     * The id that this node's peers have in all groups. The node must have a store in the table.
     */
    public PeerId self() {
      return PlacementTable.peerOn(placementView.ownStore().orElseThrow());
    }

    /** Why the type is not ready on this node; empty when there is no problem. */
    public List<ReadinessProblem> problems() {
      if (type.ready().isCompletedExceptionally()) {
        return type.ready()
            .handle((done, failure) -> List.of(ReadinessProblem.local(failure.getMessage())))
            .join();
      }
      return Stream.concat(
              placementView
                  .problem()
                  .or(
                      type.ready().isDone()
                          ? this::unreachableGroupProblem
                          : this::notPlacedProblem)
                  .stream(),
              notStartedProblems())
          .toList();
    }

    /**
     * The problem of a type that is not in the placement table yet; empty if the table has other
     * types.
     *
     * <p>A type that is added later gets its groups only when all nodes have started it. A rolling
     * restart adds the type node by node and waits until each node is ready. That restart would
     * never finish if readiness depended on the new type.
     */
    private Optional<ReadinessProblem> notPlacedProblem() {
      var table = placementView.table();
      return table.filter(known -> !known.types().isEmpty()).isPresent()
          ? Optional.empty()
          : Optional.of(
              ReadinessProblem.external(
                  table
                      .filter(known -> known.version() == 0)
                      .map(TypePlacement::describeNotFormed)
                      .orElseGet(
                          () ->
                              "its groups get their peers when "
                                  + type.layout().replicas()
                                  + " nodes with a store are running"
                                  + " (pekko-raft.sharding.replicas).")));
    }

    /** Describes why the placement group has not formed: it needs all of its founders. */
    private static String describeNotFormed(PlacementTable first) {
      return "its groups get their peers when these nodes have started for the first time: "
          + first.groups().get(PlacementTable.GROUP).stream()
              .map(store -> first.stores().get(store).node())
              .toList()
          + ". If one of them has lost its disk meanwhile, and no entity was ever used, stop all"
          + " nodes and start them with empty data directories.";
    }

    private TreeSet<String> ownGroups() {
      var own = new TreeSet<String>(placementView.ownGroups());
      own.removeIf(group -> !PlacementTable.typeOf(group).equals(type.name()));
      return own;
    }

    private Stream<ReadinessProblem> notStartedProblems() {
      var missing = ownGroups();
      missing.removeAll(shards.map(PeerShards::runningGroups).orElseGet(TreeSet::new));
      missing.removeIf(group -> placementView.isMoving(group, self()));
      return missing.stream()
          .map(group -> ReadinessProblem.local(group + "/" + self() + " has not started."));
    }

    /**
     * Reports a group whose quorum this node can't reach. Checked only on a node without peers of
     * the type, because peers report a missing quorum themselves.
     */
    private Optional<ReadinessProblem> unreachableGroupProblem() {
      return ownGroups().isEmpty()
          ? IntStream.range(0, type.layout().groups())
              .filter(group -> !isQuorumReachable(group))
              .mapToObj(
                  group ->
                      ReadinessProblem.external(
                          "this node can't reach a quorum of the peers of group "
                              + name(group)
                              + "."))
              .findFirst()
          : Optional.empty();
    }

    private boolean isQuorumReachable(int group) {
      var peers = peers(group);
      var reachable =
          peers.stream().filter(peer -> nodeOf(peer).flatMap(node::uidOf).isPresent()).count();
      return 2 * reachable > peers.size();
    }
  }
}
