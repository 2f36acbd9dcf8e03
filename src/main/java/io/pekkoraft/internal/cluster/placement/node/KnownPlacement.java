package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.transport.PeerLocator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;

/**
 * The placement as this node knows it. Only the {@link PlacementActor} changes it, apart from its
 * {@link #machines}; any thread may read it.
 */
public final class KnownPlacement implements PeerLocator {
  private volatile State state = new State(Optional.empty(), Map.of(), Set.of(), Set.of());
  private volatile Observation observation =
      new Observation(List.of(), Map.of(), Set.of(), Map.of());
  private volatile Optional<NodeDirectory> directory = Optional.empty();
  private volatile Map<String, NodeRoster.Entry> roster = Map.of();
  private volatile Optional<Integer> ownDataDir = Optional.empty();
  private volatile Optional<Problem> problem =
      Optional.of(Problem.notReady("The placement of the groups is not known yet."));

  private final CompletableFuture<Done> placed = new CompletableFuture<>();
  private final CompletableFuture<Done> opened = new CompletableFuture<>();
  private final CompletableFuture<Done> clusterVerified = new CompletableFuture<>();
  private final CompletableFuture<Throwable> refused = new CompletableFuture<>();

  private final InitializedMachines machines = new InitializedMachines();

  private record State(
      Optional<PlacementTable> table,
      Map<PeerId, NodeReport> owners,
      Set<Address> nodes,
      Set<Address> contacts) {}

  /**
   * @param owners the process of each data directory, by the directory's id
   * @param known the other nodes that have reported
   * @param contacts the nodes that may send requests
   */
  void update(
      Optional<PlacementTable> table,
      Map<String, NodeReport> owners,
      List<NodeReport> known,
      Set<Address> contacts) {
    var byPeer = new HashMap<PeerId, NodeReport>();
    owners.forEach(
        (id, owner) ->
            table
                .filter(current -> !current.isAbandoned(id))
                .flatMap(current -> current.dataDirNumberOf(id))
                .ifPresent(number -> byPeer.put(PlacementTable.peerOn(number), owner)));
    state =
        new State(
            table,
            byPeer,
            known.stream()
                .flatMap(node -> withItsDataDirs(node, table))
                .collect(Collectors.toSet()),
            contacts);
  }

  public InitializedMachines machines() {
    return machines;
  }

  /**
   * A data directory that only another node reaches is pinged too, because pings find a relay to
   * it.
   */
  private static Stream<Address> withItsDataDirs(NodeReport node, Optional<PlacementTable> table) {
    var sharesTable = table.filter(own -> own.id().equals(node.table().id())).isPresent();
    return Stream.concat(
        Stream.of(node.address()),
        sharesTable ? node.presentDataDirs().values().stream() : Stream.empty());
  }

  void setDirectory(NodeDirectory latest) {
    directory = Optional.of(latest);
  }

  public Optional<NodeDirectory> directory() {
    return directory;
  }

  void setRoster(Map<String, NodeRoster.Entry> latest) {
    roster = latest;
  }

  public Map<String, NodeRoster.Entry> roster() {
    return roster;
  }

  void setObservation(Observation latest) {
    observation = latest;
  }

  /**
   * @param number the number of this node's data directory; empty while the table does not contain
   *     it
   */
  void setOwnDataDir(Optional<Integer> number) {
    ownDataDir = number;
  }

  /**
   * @param newProblem why this node can't use the groups; empty when it can
   */
  void setProblem(Optional<Problem> newProblem) {
    problem = newProblem;
  }

  public Optional<Problem> problem() {
    return problem;
  }

  /** See {@code Placement.placed}. */
  public CompletableFuture<Done> placed() {
    return placed;
  }

  /** See {@code Placement.opened}. */
  public CompletableFuture<Done> opened() {
    return opened;
  }

  /** See {@code Placement.clusterVerified}. */
  public CompletableFuture<Done> clusterVerified() {
    return clusterVerified;
  }

  /** See {@code Placement.refused}. */
  public CompletableFuture<Throwable> refused() {
    return refused;
  }

  public Optional<Integer> ownDataDir() {
    return ownDataDir;
  }

  public Optional<PlacementTable> table() {
    return state.table();
  }

  public Observation observation() {
    return observation;
  }

  /** The present data directories that have saved at least this version of the table. */
  public Set<Integer> dataDirsWithVersion(long version) {
    return directory.stream()
        .flatMap(nodes -> nodes.present().entrySet().stream())
        .filter(node -> node.getValue().table().version() >= version)
        .flatMap(
            node -> table().flatMap(current -> current.dataDirNumberOf(node.getKey())).stream())
        .collect(Collectors.toSet());
  }

  /** The groups that have a peer on this node's data directory. */
  public SortedSet<String> ownGroups() {
    return ownDataDir
        .flatMap(dataDir -> table().map(current -> current.groupsOn(dataDir)))
        .orElseGet(TreeSet::new);
  }

  /** The process that runs a peer; empty while no node has reported its data directory. */
  public Optional<NodeReport> ownerOf(PeerId peer) {
    return Optional.ofNullable(state.owners().get(peer));
  }

  @Override
  public Optional<Address> of(String group, PeerId peer) {
    return ownerOf(peer).map(NodeReport::address);
  }

  @Override
  public SortedSet<PeerId> peers(String group) {
    var peers = new TreeSet<PeerId>();
    table()
        .ifPresent(
            current ->
                current.dataDirsOf(group).stream()
                    .filter(dataDir -> !current.isPlaceholder(group, dataDir))
                    .forEach(dataDir -> peers.add(PlacementTable.peerOn(dataDir))));
    return peers;
  }

  @Override
  public boolean isMoving(String group, PeerId peer) {
    return table()
        .filter(
            current ->
                !peers(group).contains(peer)
                    || current.moves().stream()
                        .filter(move -> move.group().equals(group))
                        .anyMatch(
                            move ->
                                PlacementTable.peerOn(move.from()).equals(peer)
                                    || PlacementTable.peerOn(move.to()).equals(peer)))
        .isPresent();
  }

  @Override
  public boolean isInactive(String group) {
    return table().filter(it -> waitsForOtherNodes(it, group)).isPresent();
  }

  /**
   * Whether a machine group is not formed, or too few nodes have its machine. A rollout that adds
   * or removes the machine could not go on if that kept a node from being ready.
   */
  private boolean waitsForOtherNodes(PlacementTable table, String group) {
    return table.isForming(group)
        || table.isServingMachine(group)
            && !table.hasQuorumOn(group, observation.machines().of(group));
  }

  @Override
  public Set<Address> nodes() {
    return state.nodes();
  }

  @Override
  public Set<Address> clients() {
    return state.contacts();
  }

  @Override
  public boolean checksQuorums() {
    return true;
  }
}
