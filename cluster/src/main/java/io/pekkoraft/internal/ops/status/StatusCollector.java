package io.pekkoraft.internal.ops.status;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus.DataDir;
import io.pekkoraft.internal.cluster.placement.PlacementStatus.State;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.CertificateExpiry;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Node;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import io.pekkoraft.internal.ops.adminapi.ReaderLag;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.status.ClusterMonitor.Placed;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Collects one {@link ClusterStatus}. It queries the peers of the Raft groups, all reachable nodes,
 * and the placement (the component that assigns replicas to the data directories of nodes), and
 * combines the responses. A data directory holds the data that a node stores, and has an id of its
 * own. {@link ClusterMonitor} creates a new collector for each collection.
 *
 * <p>Requests to peers and nodes have a timeout, so a status is produced even if some nodes do not
 * respond. {@link GroupRules} derives the state of each group, and {@link ClusterDiagnosis} derives
 * the problems.
 */
final class StatusCollector {
  static final String SERVICE = "raft-usage/1";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ActorSystem<?> system;
  private final Optional<RaftNode> transport;
  private final Optional<Placed> placed;
  private final Set<String> placedGroups;
  private final Supplier<CompletionStage<NodeUsage>> ownUsage;
  private final Address self;
  private final Map<String, NodeRoster.Entry> roster;

  private final List<CompletableFuture<?>> requests = new ArrayList<>();
  private final List<Asked> asked = new ArrayList<>();
  private final Map<Address, NodeUsage> usages = new ConcurrentHashMap<>();

  /**
   * The location of each node, by node name. The map is filled after all requests have been
   * answered or have timed out.
   */
  private final Map<String, Location> locations = new TreeMap<>();

  private final Map<Address, String> names = new HashMap<>();

  private record Asked(
      String group, List<PeerId> peers, CompletableFuture<List<Explanation>> answers) {}

  /**
   * The network address and the data directory of a node.
   *
   * @param address empty if the address of the node is not known
   * @param dataDir empty if the status of the placement lists no data directory for the node
   */
  private record Location(Optional<Address> address, Optional<DataDir> dataDir) {}

  StatusCollector(
      ActorSystem<?> system,
      Optional<Placed> placed,
      PlacedGroups groups,
      Supplier<CompletionStage<NodeUsage>> ownUsage) {
    this.system = system;
    this.transport = RaftNode.find(system);
    this.placed = placed;
    this.placedGroups = Set.copyOf(groups.names());
    this.ownUsage = ownUsage;
    this.roster = placed.map(it -> it.roster().get()).orElse(Map.of());
    this.self = transport.map(RaftNode::address).orElse(system.address());
  }

  /**
   * Sends the requests and returns the combined status. Call this method only once for each
   * collector.
   *
   * @param groups the names of the groups to query
   * @param ofPlugin the problems of the {@link NodePlugin}, which are added to the status
   */
  CompletionStage<ClusterStatus> collect(
      List<String> groups, CompletionStage<List<Problem>> ofPlugin) {
    groups.forEach(this::askPeers);
    askNodes();
    var placement =
        placed
            .flatMap(it -> it.placement().get())
            .map(it -> it.thenApply(Optional::of).toCompletableFuture())
            .orElse(completedFuture(Optional.empty()));
    var usagesKnown =
        SystemClock.of(system)
            .orTimeout(
                CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new)), TIMEOUT)
            .exceptionally(noAnswer -> null);
    return CompletableFuture.allOf(
            asked.stream().map(Asked::answers).toArray(CompletableFuture<?>[]::new))
        .thenCompose(done -> usagesKnown)
        .thenCompose(done -> ofPlugin)
        .thenCombineAsync(
            placement,
            (failing, known) -> combine(known, failing),
            RaftDispatchers.clients(system));
  }

  private void askPeers(String name) {
    var peers = new GroupPeers(system, name, new TreeSet<>()).all();
    asked.add(
        new Asked(
            name,
            peers,
            ExplanationCollector.of(system, name, peers, TIMEOUT).toCompletableFuture()));
  }

  private void askNodes() {
    requests.add(ownUsage.get().thenAccept(own -> usages.put(self, own)).toCompletableFuture());
    var withPeers =
        asked.stream()
            .flatMap(
                it -> it.peers().stream().flatMap(peer -> addressOf(it.group(), peer).stream()));
    Stream.concat(withPeers, roster.values().stream().map(NodeRoster.Entry::address))
        .distinct()
        .filter(node -> !node.equals(self) && isReachable(node))
        .forEach(node ->
            requests.add(
                transport
                    .orElseThrow()
                    .call(node, SERVICE, new byte[0], TIMEOUT)
                    .thenAccept(reply -> usages.put(node, NodeUsage.decode(reply.getValue())))));
  }

  /**
   * Returns the address of the node on which a peer runs, or empty if the peer runs on another node
   * whose address is unknown.
   */
  private Optional<Address> addressOf(String group, PeerId peer) {
    return transport
        .filter(node -> !node.peersOf(group).isEmpty())
        .map(node -> node.nodeOf(group, peer))
        .orElse(Optional.of(self));
  }

  private boolean isReachable(Address node) {
    return node.equals(self) || transport.orElseThrow().uidOf(node).isPresent();
  }

  private ClusterStatus combine(Optional<PlacementStatus> placement, List<Problem> ofPlugin) {
    var dataDirs = new HashMap<String, DataDir>();
    placement.ifPresent(
        known -> known.dataDirs().forEach(dataDir -> dataDirs.put(dataDir.peer(), dataDir)));
    // A node that has lost its disk can be listed with two data directories: the old one, which is
    // DOWN or LOST, and its replacement. DOWN and LOST are the last constants of State, so the
    // reversed order records the old directory first. The replacement then overwrites it and
    // describes the node.
    dataDirs.values().stream()
        .sorted(Comparator.comparing(DataDir::state).reversed())
        .forEach(this::locate);
    if (placement.isPresent()) {
      roster.forEach(this::locateWithoutDataDir);
    }
    var moves = placement.map(PlacementStatus::moves).orElse(List.of());
    var groups = new ArrayList<Group>();
    var ofPeers = new ArrayList<Problem>();
    for (var request : asked) {
      var rules = rules(request, dataDirs);
      var group = rules.group(placedReplicas(request.group()));
      groups.add(group);
      rules.problems().filter(it -> !isInTransit(it, group, moves)).forEach(ofPeers::add);
    }
    groups.forEach(group -> group.allVoters().forEach(replica -> locate(group.name(), replica)));
    var nodes =
        locations.entrySet().stream()
            .map(it -> node(it.getKey(), it.getValue(), groups, moves))
            .toList();
    var ownName = names.getOrDefault(self, configuredName());
    var archive = NodePlugin.of(system).archive();
    var hasJustStarted = transport.filter(RaftNode::hasJustStarted).isPresent();
    var disputed = usages.values().stream().flatMap(it -> it.disputedGroups().stream()).toList();
    var differing = groups.stream().filter(group -> disputed.contains(group.name())).toList();
    var problems =
        new ArrayList<>(ClusterDiagnosis.of(nodes, groups, differing, ofPeers, hasJustStarted));
    placed.ifPresent(it -> problems.addAll(it.machines().problems()));
    warnings(ownName).forEach(problems::add);
    problems.addAll(ofPlugin);
    archive.stream().flatMap(ClusterDiagnosis::ofArchive).forEach(problems::add);
    return new ClusterStatus(
        ClusterClock.get(system).read().instant(),
        ownName,
        nodes,
        groups,
        moves,
        placement.filter(PlacementStatus::paused).isPresent(),
        TrafficWindow.sum(usages.values().stream().map(NodeUsage::traffic).toList()),
        readers(ownName),
        BackupNode.get(system).last(),
        archive,
        problems);
  }

  /**
   * Returns true if the problem concerns a replica that the status does not list as a voter, in a
   * group in which a replica is being moved. Such problems are not reported, because a replica that
   * is being added is expected to be missing data, and a replica that is being removed is expected
   * to be stopped.
   */
  private static boolean isInTransit(
      Problem problem, Group group, List<PlacementStatus.Move> moves) {
    var peer = problem.peer().orElseThrow().value();
    return moves.stream().anyMatch(move -> move.group().equals(group.name()))
        && group.allVoters().noneMatch(voter -> voter.peer().equals(peer));
  }

  private List<ReaderLag> readers(String ownName) {
    var readers = new ArrayList<ReaderLag>();
    usages.forEach((node, usage) -> {
      var name = nameOf(node, ownName);
      usage.queries().forEach(query -> readers.add(query.on(name)));
    });
    readers.sort(Comparator.comparing(ReaderLag::query).thenComparing(ReaderLag::node));
    return readers;
  }

  private Stream<Problem> warnings(String ownName) {
    var byName = new TreeMap<String, NodeUsage>();
    usages.forEach((node, usage) -> byName.put(nameOf(node, ownName), usage));
    var open = byName.keySet().stream().filter(name -> byName.get(name).openToAnyone()).toList();
    var clocks =
        byName.keySet().stream()
            .flatMap(name -> byName.get(name).clock().flatMap(it -> it.problem(name)).stream());
    var scrubs =
        byName.keySet().stream()
            .flatMap(name ->
                byName
                    .get(name)
                    .lateScrub()
                    .map(it -> ClusterDiagnosis.ofLateScrub(name, it))
                    .stream());
    var certificates =
        byName.keySet().stream()
            .flatMap(name ->
                byName.get(name).certificateWarning().stream()
                    .map(it -> CertificateExpiry.ofNode(name, it)));
    var closed = new TreeMap<String, String>();
    byName.forEach((name, usage) -> usage.whyClosed().ifPresent(it -> closed.put(name, it)));
    var settings = new TreeMap<String, SharedSettings>();
    byName.forEach((name, usage) -> usage.settings().ifPresent(it -> settings.put(name, it)));
    var views = byName.values().stream().flatMap(it -> it.viewsBlockingErasure().stream());
    var returned = byName.values().stream().flatMap(it -> it.returnedData().stream());
    return Stream.of(
            returned.distinct().map(ClusterDiagnosis::ofReturnedData),
            ClusterDiagnosis.ofClosedNodes(closed),
            SharedSettings.problems(settings),
            ClusterDiagnosis.ofOpenPorts(open),
            certificates,
            clocks,
            scrubs,
            views.distinct().map(ClusterDiagnosis::ofWaitingErasure))
        .flatMap(it -> it);
  }

  private String nameOf(Address node, String ownName) {
    return node.equals(self) ? ownName : names.getOrDefault(node, node.hostPort());
  }

  private void locate(DataDir dataDir) {
    var address = addressOf(PlacementTable.GROUP, PeerId.of(dataDir.peer()));
    address.ifPresent(known -> names.put(known, dataDir.node()));
    locations.put(dataDir.node(), new Location(address, Optional.of(dataDir)));
  }

  private void locateWithoutDataDir(String name, NodeRoster.Entry node) {
    if (locations.putIfAbsent(name, new Location(Optional.of(node.address()), Optional.empty()))
        == null) {
      names.putIfAbsent(node.address(), name);
    }
  }

  /**
   * Adds the node of a voter to the status, unless the node is already listed. The nodes of other
   * peers are not added.
   */
  private void locate(String group, Replica voter) {
    locations.putIfAbsent(
        voter.node(), new Location(addressOf(group, PeerId.of(voter.peer())), Optional.empty()));
  }

  private GroupRules rules(Asked request, Map<String, DataDir> dataDirs) {
    var group = request.group();
    return new GroupRules(
        group,
        PeerRegistry.get(system).groupIdOf(group),
        request.answers().join(),
        peer ->
            placedGroups.contains(group) && dataDirs.containsKey(peer.value())
                ? dataDirs.get(peer.value()).node()
                : nameOfNode(group, peer));
  }

  private OptionalInt placedReplicas(String group) {
    return placedGroups.contains(group)
        ? OptionalInt.of(placed.orElseThrow().replicas().getAsInt())
        : OptionalInt.empty();
  }

  /**
   * Returns a name for the node of a peer whose data directory the placement does not list, such as
   * a peer that the application has spawned itself. A node that already has a name in this status
   * keeps it. Any other node is named after the peer, unless the network transport knows no peers
   * of the group. In that case, the peer runs on this node, and the result is the configured name
   * of this node.
   */
  private String nameOfNode(String group, PeerId peer) {
    var hasLocator = transport.filter(node -> !node.peersOf(group).isEmpty()).isPresent();
    return addressOf(group, peer)
        .map(known ->
            names.computeIfAbsent(known, unnamed -> hasLocator ? peer.value() : configuredName()))
        .orElse(peer.value());
  }

  private String configuredName() {
    var name = system.settings().config().getString("pekko-raft.placement.node-name");
    return name.isEmpty()
        ? self.getHost().map(host -> host + ":" + self.getPort().orElseThrow()).orElse("local")
        : name;
  }

  private Node node(
      String name, Location location, List<Group> groups, List<PlacementStatus.Move> moves) {
    var hasReplicas =
        groups.stream().flatMap(Group::allVoters).anyMatch(voter -> voter.node().equals(name));
    // Exclude the placement group (the Raft group that stores the placement) from the replica
    // count, as PlacementStatus does.
    var counted =
        replicasOn(name, groups.stream().filter(it -> !it.name().equals(PlacementTable.GROUP)));
    var isUp = location.address().filter(this::isReachable).isPresent();
    var info = Optional.ofNullable(roster.get(name)).map(NodeRoster.Entry::info);
    // The states UP and DRAINING (replicas are being moved away) both imply a reachable node.
    // Ignore them if the node is unreachable, because the network transport detects that a node is
    // down slightly earlier than the placement does.
    var state =
        location
            .dataDir()
            .map(DataDir::state)
            .filter(it -> isUp || it != State.UP && it != State.DRAINING)
            .or(() ->
                info.filter(it -> location.dataDir().isEmpty() && !hasReplicas)
                    .map(StatusCollector::stateWithoutReplicas))
            .orElse(isUp ? State.UP : State.DOWN);
    var isNeeded =
        hasReplicas
            || location.dataDir().filter(it -> it.replicas() > 0).isPresent()
            || moves.stream().anyMatch(move -> move.to().equals(Optional.of(name)));
    return new Node(
        name,
        state,
        state == State.DOWN && isMissed(isNeeded, info.map(NodeInfo::membership))
            || state == State.LOST && hasReplicas,
        location.dataDir().flatMap(DataDir::zone),
        counted.size(),
        (int) counted.stream().filter(Replica::leader).count(),
        isUp && info.isPresent() && counted.isEmpty() ? whyNoReplica(location) : Optional.empty(),
        location.address().map(usages::get).flatMap(NodeUsage::disk),
        info);
  }

  /**
   * Returns true if the absence of a node is a problem. A node that has left the Pekko Cluster
   * gracefully, such as a batch job that has finished, is a problem only if it is needed for
   * replicas.
   *
   * @param isNeeded true if the node has a replica, or if a replica is being moved to it
   */
  static boolean isMissed(boolean isNeeded, Optional<NodeInfo.Membership> membership) {
    return isNeeded || !membership.equals(Optional.of(NodeInfo.Membership.NONE));
  }

  private Optional<String> whyNoReplica(Location location) {
    if (location.dataDir().isPresent()) {
      return location.dataDir().get().whyNoReplica();
    }
    return location
        .address()
        .map(usages::get)
        .filter(usage -> usage.disk().isEmpty())
        .map(usage -> "Only nodes with the role in pekko-raft.placement.role store data.");
  }

  private static List<Replica> replicasOn(String node, Stream<Group> groups) {
    return groups
        .flatMap(group -> group.replicas().stream())
        .filter(it -> it.node().equals(node))
        .toList();
  }

  /**
   * Returns the state of a node that has neither a data directory nor replicas. The cluster depends
   * on such a node only while it is a member of the Pekko Cluster. A node that is down is therefore
   * {@code DOWN} while it is an unreachable member, and otherwise {@code LOST}, which means that
   * the cluster no longer waits for it.
   */
  private static State stateWithoutReplicas(NodeInfo node) {
    if (node.downSince().isEmpty()) {
      return State.UP;
    }
    return node.membership() == NodeInfo.Membership.UNREACHABLE ? State.DOWN : State.LOST;
  }
}
