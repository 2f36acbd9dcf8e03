package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.runtime.PeerFactory;
import io.pekkoraft.internal.sharding.downing.DownUnreachableOnJoin;
import io.pekkoraft.internal.sharding.downing.SeedNodes;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Distributes the entity groups over the stores of a Pekko Cluster. Each node runs the peers that
 * the placement table assigns to its store.
 */
public final class ClusterPlacement implements Placement {
  private final ActorSystem<?> system;
  private final RaftNode node;
  private final PlacementSettings settings;
  private final PlacementView placementView = new PlacementView();
  private final Placement.Setup entities;
  private final GroupClients groups;
  private final PlacementGroup placement;

  /** Empty on a node without a store. */
  private final Optional<PeerShards> shards;

  private final Optional<OwnStore> ownStore;

  /**
   * @throws IllegalArgumentException when a setting is invalid
   * @throws java.io.UncheckedIOException when the store's directory can't be read or written
   * @throws IllegalStateException when a file in that directory is damaged
   */
  public ClusterPlacement(ActorSystem<?> system, Placement.Setup entities) {
    SeedNodes.requireOtherSeedNode(system, entities.replicas());
    this.entities = entities;
    this.system = system;
    this.node = RaftNode.get(system);
    var config = system.settings().config().getConfig("pekko-raft");
    this.settings = PlacementSettings.create(config, node.address());
    this.groups = new GroupClients(system, placementView, entities.raft());
    node.requireSupported(entities.raft());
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
                    group -> OwnStore.createPeer(group, placementView, entities, groups)));
    this.ownStore =
        files.map(
            store -> new OwnStore(system, store, placementView, groups, shards.orElseThrow()));
    if (hasStore) {
      PeerFactory.validateAndOpenJournal(
          system, PlacementTable.GROUP, new PlacementStateMachine(), entities.raft());
    }
  }

  @Override
  public List<RaftGroup> start() {
    var clients =
        IntStream.range(0, entities.groups())
            .mapToObj(Placement::groupName)
            .map(groups::of)
            .toList();
    system.systemActorOf(
        PlacementActor.create(
            new PlacementActor.Setup(
                settings, placementView, entities, ownStore, groups, placement)),
        PlacementActor.NAME,
        RaftDispatchers.BLOCKING);
    SeedNodes.retryJoining(system);
    DownUnreachableOnJoin.startUnlessConfigured(
        system, () -> shards.filter(PeerShards::isWaitingForCoordinator).isPresent());
    return clients;
  }

  @Override
  public CompletionStage<Done> placed() {
    return placementView.placed();
  }

  @Override
  public CompletionStage<Done> opened() {
    return placementView.opened();
  }

  @Override
  public CompletionStage<Throwable> refused() {
    return placementView.refused();
  }

  @Override
  public List<PeerId> peers(int group) {
    return List.copyOf(placementView.peers(Placement.groupName(group)));
  }

  @Override
  public Optional<Address> nodeOf(PeerId peer) {
    return placementView.nodeOf(peer);
  }

  @Override
  public Optional<PlacementOperations> operations() {
    return Optional.of(new PlacementOperations(system, placementView, groups, placement));
  }

  @Override
  public List<ReadinessProblem> problems() {
    return placementView
        .problem()
        .or(this::notFormedProblem)
        .or(this::unreachableGroupProblem)
        .map(List::of)
        .orElseGet(this::notStartedProblems);
  }

  /** The placement group needs all of its founders to form. */
  private Optional<ReadinessProblem> notFormedProblem() {
    return placementView
        .table()
        .filter(table -> table.version() == 0)
        .map(
            first ->
                first.groups().get(PlacementTable.GROUP).stream()
                    .map(store -> first.stores().get(store).node())
                    .toList())
        .map(
            founders ->
                ReadinessProblem.external(
                    "The entity groups get their peers when these nodes have started for the first"
                        + " time: "
                        + founders
                        + ". If one of them has lost its disk meanwhile, and no entity was ever"
                        + " used, stop all nodes and start them with empty data directories."));
  }

  private List<ReadinessProblem> notStartedProblems() {
    var missing = new TreeSet<>(placementView.ownGroups());
    shards.map(PeerShards::runningGroups).ifPresent(missing::removeAll);
    return placementView.ownStore().map(PlacementTable::peerOn).stream()
        .flatMap(
            self ->
                missing.stream()
                    .filter(group -> !placementView.isMoving(group, self))
                    .map(group -> ReadinessProblem.local(group + "/" + self + " has not started.")))
        .toList();
  }

  /**
   * Reports a group whose quorum this node can't reach. Checked only on a node without peers,
   * because peers report a missing quorum themselves.
   */
  private Optional<ReadinessProblem> unreachableGroupProblem() {
    return placementView.ownGroups().isEmpty()
        ? IntStream.range(0, entities.groups())
            .filter(group -> !isQuorumReachable(group))
            .mapToObj(
                group ->
                    ReadinessProblem.external(
                        "This node can't reach a quorum of the peers of group "
                            + Placement.groupName(group)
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
