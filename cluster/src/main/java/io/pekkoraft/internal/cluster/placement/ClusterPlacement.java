package io.pekkoraft.internal.cluster.placement;

import com.typesafe.config.Config;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.cluster.MembershipDiagnosis;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.cluster.OrderlyLeave;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.cluster.placement.cluster.SeedNodes;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.node.OwnDataDir;
import io.pekkoraft.internal.cluster.placement.node.PlacementActor;
import io.pekkoraft.internal.cluster.placement.node.PlacementFiles;
import io.pekkoraft.internal.cluster.placement.node.PlacementSettings;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Placement} for a node of a Pekko Cluster. It places the replicas of event
 * groups, which are the Raft groups that each store a share of the event store's entities, and of
 * machine groups, which are the Raft groups that run the application's state machines. The replicas
 * are distributed over the data directories of the nodes, and each node runs the replicas that the
 * {@link PlacementTable} assigns to its own directory. The table is itself replicated by a Raft
 * group, the placement group.
 *
 * <p>This class creates and connects the components. The {@link PlacementActor} does the work on
 * each node and publishes its state in a {@link KnownPlacement}, from which most methods of this
 * class read.
 */
public final class ClusterPlacement implements Placement {
  private final ActorSystem<?> system;
  private final RaftNode node;
  private final PlacementSettings settings;
  private final KnownPlacement knownPlacement;
  private final Placement.Setup setup;
  private final GroupClients groups;
  private final PekkoCluster cluster;
  private final MachineGroups machines;

  /** This node's data directory, or empty if the node has none. */
  private final Optional<OwnDataDir> ownDataDir;

  private volatile Optional<PlacementOperations> operations = Optional.empty();

  /**
   * Checks the settings and loads this node's data directory, if it has one. No replica runs until
   * {@link #start} is called.
   *
   * @throws IllegalArgumentException if a setting is invalid
   * @throws java.io.UncheckedIOException if the data directory cannot be read or written
   * @throws IllegalStateException if one of the {@link PlacementFiles} in the data directory is
   *     corrupt, or if the directory has an unsupported format or was created without a cluster
   */
  public ClusterPlacement(ActorSystem<?> system, Placement.Setup setup) {
    this(
        system,
        setup,
        checkedCluster(system, setup),
        placementDirectory(system).map(PlacementFiles::in));
    OrderlyLeave.register(system);
  }

  /**
   * Creates a placement with the given view of Pekko Cluster and the given storage, so that a
   * simulation can substitute its own models. {@code directory} is empty for a node without a data
   * directory.
   */
  public ClusterPlacement(
      ActorSystem<?> system,
      Placement.Setup setup,
      PekkoCluster cluster,
      Optional<PlacementStorage> directory) {
    this.system = system;
    this.setup = setup;
    this.cluster = cluster;
    var mismatch =
        directory
            .flatMap(PlacementStorage::saved)
            .flatMap(saved -> saved.table().groupMismatch(setup.groups()));
    if (mismatch.isPresent()) {
      throw new IllegalArgumentException(mismatch.get());
    }
    var known =
        directory.flatMap(PlacementStorage::saved).stream()
            .flatMap(saved -> saved.table().dataDirs().values().stream())
            .flatMap(dataDir -> dataDir.lastAddress().stream())
            .distinct()
            .toList();
    SeedNodes.warningAfterGrowth(cluster.seedNodes(), system.address(), known)
        .ifPresent(LoggerFactory.getLogger(SeedNodes.class)::warn);
    this.knownPlacement = new KnownPlacement();
    Placement.governFormats(
        system,
        () -> knownPlacement.table().stream().mapToInt(PlacementTable::formatVersion).findAny());
    this.node = RaftNode.get(system);
    node.requireSupported(setup.raft());
    this.settings = PlacementSettings.create(configOf(system), node.address());
    this.groups = new GroupClients(system, knownPlacement, setup.groups(), setup.raft());
    this.machines =
        new ClusterMachineGroups(system, knownPlacement, groups, () -> operations.orElseThrow());
    if (directory.isPresent()) {
      PeerFactory.validateAndOpenJournal(
          system, PlacementTable.GROUP, new PlacementStateMachine(), setup.raft());
    }
    this.ownDataDir =
        directory.map(
            files -> new OwnDataDir(system, files, knownPlacement, groups, setup.machine()));
  }

  private static Config configOf(ActorSystem<?> system) {
    return DataDirectory.settingsOf(system);
  }

  private static PekkoCluster checkedCluster(ActorSystem<?> system, Placement.Setup setup) {
    SeedNodes.requireOtherSeedNode(system, setup.replicas());
    return PekkoCluster.of(system, configOf(system).getString("placement.role"));
  }

  /**
   * Returns the path of the subdirectory in which this node saves the placement table, or empty if
   * the node has no data directory.
   */
  private static Optional<String> placementDirectory(ActorSystem<?> system) {
    return Placement.hasDataDir(system)
        ? Optional.of(PlacementSettings.directoryOf(configOf(system)))
        : Optional.empty();
  }

  /**
   * Returns true if this node has a data directory that contains a saved placement table. The check
   * does not start any component.
   */
  public static boolean hasSavedTable(ActorSystem<?> system) {
    return placementDirectory(system).filter(PlacementFiles::hasTable).isPresent();
  }

  @Override
  public void start() {
    IntStream.range(0, setup.groups()).forEach(this::group);
    // Creating the group's client also tells the transport how to locate the group's peers.
    groups.of(PlacementTable.GROUP);
    var actor =
        system.systemActorOf(
            PlacementActor.create(
                new PlacementActor.Setup(
                    settings,
                    setup.groups(),
                    setup.replicas(),
                    knownPlacement,
                    ownDataDir,
                    groups,
                    cluster)),
            "raft-placement",
            RaftDispatchers.BLOCKING);
    var lastWrites = new LastWrites(system, node, setup.timeOf());
    lastWrites.serve();
    var outdatedReplicas = new OutdatedReplicas(system, node, knownPlacement, groups);
    outdatedReplicas.serve();
    operations =
        Optional.of(
            new PlacementOperations(
                system,
                knownPlacement,
                groups,
                lastWrites,
                outdatedReplicas,
                actor,
                setup.replicas(),
                ownDataDir.isPresent()));
  }

  @Override
  public RaftGroup group(int number) {
    return groups.of(Placement.groupName(number));
  }

  @Override
  public MachineGroups machines() {
    return machines;
  }

  @Override
  public int eventGroupCount() {
    return setup.groups();
  }

  public KnownPlacement known() {
    return knownPlacement;
  }

  @Override
  public CompletionStage<Done> placed() {
    return knownPlacement.placed();
  }

  @Override
  public CompletionStage<Done> opened() {
    return knownPlacement.opened();
  }

  @Override
  public boolean isInUnverifiedCluster() {
    return !knownPlacement.clusterVerified().isDone()
        && knownPlacement.placed().isDone()
        && !cluster.members().isEmpty();
  }

  @Override
  public CompletionStage<Done> clusterVerified() {
    return knownPlacement.clusterVerified();
  }

  @Override
  public CompletionStage<Throwable> refused() {
    return knownPlacement.refused();
  }

  @Override
  public boolean hasNewDataDir() {
    return ownDataDir.filter(OwnDataDir::isNew).isPresent();
  }

  @Override
  public int replicas() {
    return knownPlacement.table().map(PlacementTable::replicas).orElse(setup.replicas());
  }

  @Override
  public List<PeerId> peers(int group) {
    return List.copyOf(knownPlacement.peers(Placement.groupName(group)));
  }

  @Override
  public Map<String, List<PeerId>> peersByGroup() {
    var peers = new TreeMap<String, List<PeerId>>();
    knownPlacement
        .table()
        .ifPresent(table -> {
          for (var group : table.groups().keySet()) {
            peers.put(group, table.dataDirsOf(group).stream().map(PlacementTable::peerOn).toList());
          }
        });
    peers.remove(PlacementTable.GROUP);
    return peers;
  }

  @Override
  public Optional<RaftNode> node() {
    return Optional.of(node);
  }

  @Override
  public Optional<Address> nodeOf(PeerId peer) {
    // Omit the address if the process that had the peer's data directory is known to have exited,
    // because a new process at the same address may have a different data directory.
    return knownPlacement
        .ownerOf(peer)
        .filter(owner -> !node.hasEnded(owner.address(), owner.uid()))
        .map(NodeReport::address);
  }

  @Override
  public Optional<PlacementOperations> operations() {
    return operations;
  }

  @Override
  public Optional<MembershipDiagnosis> membership() {
    return knownPlacement
        .table()
        .flatMap(table ->
            knownPlacement
                .directory()
                .map(directory -> new MembershipDiagnosis(cluster, directory, table)));
  }

  @Override
  public Map<String, NodeRoster.Entry> roster() {
    return knownPlacement.roster();
  }

  @Override
  public Optional<NodeIncarnation> incarnation() {
    return Optional.of(NodeIncarnation.of(node.address(), cluster.selfUid()));
  }

  @Override
  public List<Eviction> evictions() {
    return knownPlacement.table().map(PlacementTable::evictions).orElse(List.of());
  }

  @Override
  public int formatVersion() {
    return knownPlacement
        .table()
        .map(PlacementTable::formatVersion)
        .map(FormatVersions.SUPPORTED::writtenAfter)
        .orElse(FormatVersions.SUPPORTED.oldest());
  }

  @Override
  public FormatUpgrade upgrade() {
    return operations.orElseThrow().upgrade();
  }

  @Override
  public List<Problem> problems() {
    return knownPlacement
        .problem()
        .or(this::notFormedProblem)
        .or(this::unverifiedClusterProblem)
        .map(List::of)
        .orElseGet(() ->
            Stream.concat(unreachableGroupProblem().stream(), notStartedProblems().stream())
                .toList());
  }

  private Optional<Problem> unverifiedClusterProblem() {
    return isInUnverifiedCluster()
        ? Optional.of(
            Problem.notReady(
                "This node delays its requests until it has verified that it has joined the right"
                    + " cluster: the oldest member of the Pekko Cluster that has a data directory"
                    + " must report the same placement table (the record of which nodes hold the"
                    + " replicas), and that table must list this node. If this persists, either"
                    + " this node or that member has the data directory of another cluster, or the"
                    + " group "
                    + PlacementTable.GROUP
                    + " has no quorum."))
        : Optional.empty();
  }

  /**
   * Returns a readiness problem while this node's placement table has version 0, which means that
   * the node has not received a table that the placement group has committed. The problem lists the
   * nodes of that group's initial members, because all of them must start before the group can
   * form.
   */
  private Optional<Problem> notFormedProblem() {
    return knownPlacement
        .table()
        .filter(table -> table.version() == 0)
        .map(first ->
            first.groups().get(PlacementTable.GROUP).stream()
                .map(dataDir -> first.dataDirs().get(dataDir).node())
                .toList())
        .map(founders ->
            Problem.notReady(
                "The cluster is starting for the first time, and waits for the first replicas"
                    + " on these nodes: "
                    + founders
                    + ". This normally takes a few seconds after all of them have started. If"
                    + " it persists because one of them has lost its disk, and no data was"
                    + " ever written, stop all nodes and start them with empty data"
                    + " directories."));
  }

  private List<Problem> notStartedProblems() {
    var missing = new TreeSet<>(knownPlacement.ownGroups());
    ownDataDir.map(OwnDataDir::runningGroups).ifPresent(missing::removeAll);
    missing.removeIf(group ->
        machines.states().containsKey(group) && knownPlacement.machines().find(group).isEmpty());
    return knownPlacement.ownDataDir().map(PlacementTable::peerOn).stream()
        .flatMap(self ->
            missing.stream()
                .filter(group ->
                    !knownPlacement.isMoving(group, self) && !knownPlacement.isInactive(group))
                .map(group -> Problem.notStarted(group + "/" + self + " has not started.")))
        .toList();
  }

  private Optional<Problem> unreachableGroupProblem() {
    if (setup.groups() == 0) {
      var voters = List.copyOf(knownPlacement.peers(PlacementTable.GROUP));
      return QuorumCondition.problemOfPlacementGroup(voters, this::isReachable, this::nodeName);
    }
    return QuorumCondition.problem(
        layout().numbers().stream().map(this::peers).toList(), this::isReachable, this::nodeName);
  }

  private String nodeName(PeerId peer) {
    return knownPlacement.table().stream()
        .flatMap(table -> table.dataDirs().entrySet().stream())
        .filter(dataDir -> PlacementTable.peerOn(dataDir.getKey()).equals(peer))
        .map(dataDir -> dataDir.getValue().node())
        .findAny()
        .orElse(peer.value());
  }

  private boolean isReachable(PeerId peer) {
    return nodeOf(peer).filter(node::isReachable).isPresent();
  }
}
