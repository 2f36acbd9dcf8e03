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
 * Holds what this node currently knows about the placement of replicas: its copy of the placement
 * table, the latest reports in which the other nodes describe themselves, and the progress of its
 * own start. The placement table records which data directories (the storage of one node each) hold
 * the replicas of each Raft group. The {@link PlacementActor} publishes its state here so that any
 * thread can read it without sending a message. For example, the transport uses this object as the
 * {@link PeerLocator} that finds the node of a peer.
 *
 * <p>Only the actor updates this object, with one exception: the application's threads register
 * their state machines in {@link #machines}.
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
   * Publishes the current placement table and the locations of the peers.
   *
   * @param owners the report of the one process that this node accepts as the user of each data
   *     directory, by directory id. A second process can report the same id if a disk was copied
   *     (see {@code DataDirOwners})
   * @param known the last reports of the other nodes
   * @param contacts the addresses of the nodes that may send requests to this node
   */
  void update(
      Optional<PlacementTable> table,
      Map<String, NodeReport> owners,
      List<NodeReport> known,
      Set<Address> contacts) {
    var byPeer = new HashMap<PeerId, NodeReport>();
    owners.forEach((id, owner) ->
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
   * Returns the address of the other node that the report {@code node} describes. If the other node
   * has any version of this node's placement table, the result also has the addresses of the nodes
   * whose data directories the other node can reach.
   *
   * <p>The transport pings these addresses (except this node's own address), even those that this
   * node cannot reach directly. The transport can relay messages through a third node, and uses the
   * pings to find a suitable relay.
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
   * Publishes the number that this node's data directory has in the placement table.
   *
   * @param number the number of the directory, or empty while the table does not contain the
   *     directory
   */
  void setOwnDataDir(Optional<Integer> number) {
    ownDataDir = number;
  }

  /**
   * Publishes or clears the problem that keeps this node from being ready.
   *
   * @param newProblem the reason why this node cannot use the groups, or empty once it has a
   *     placement table and has opened its data directory, if it has one
   */
  void setProblem(Optional<Problem> newProblem) {
    problem = newProblem;
  }

  public Optional<Problem> problem() {
    return problem;
  }

  /**
   * Returns the future that completes when this node has a committed placement table. See {@code
   * Placement.placed}.
   */
  public CompletableFuture<Done> placed() {
    return placed;
  }

  /**
   * Returns the future that completes when this node has a committed placement table and has opened
   * its data directory, if it has one. A directory is open once it has passed the {@code
   * DataDirCheck}, so that its replicas may run. See {@code Placement.opened}.
   */
  public CompletableFuture<Done> opened() {
    return opened;
  }

  /**
   * Returns the future for which a member of a Pekko Cluster waits before it uses the event store
   * (this library's storage for Pekko Persistence). The future completes when two conditions hold
   * (see {@code PlacementActor.verifyCluster}):
   *
   * <ul>
   *   <li>If this node has started with a saved placement table, it has confirmed that its Pekko
   *       Cluster uses the same table.
   *   <li>The table records this node, or lists its data directory without marking it as lost (no
   *       longer expected to return).
   * </ul>
   *
   * The second condition prevents an entity from running in two Pekko Clusters. The Raft group that
   * replicates the table also runs on nodes that have not joined a Pekko Cluster, for example after
   * a restart. If its leader cannot reach any recorded member of the Pekko Cluster, it may form a
   * new one. The old members may still be running then. Each of them holds a lease, a time-limited
   * permission to run that it must renew with that Raft group, and stops when the lease expires.
   * The leader waits for the leases to expire, but only for the nodes that the table records.
   *
   * <p>If the application uses the downing provider of another library, this library does not
   * replace a Pekko Cluster, so the second condition does not apply.
   */
  public CompletableFuture<Done> clusterVerified() {
    return clusterVerified;
  }

  /**
   * Returns the future that completes with the reason if this node must not use the groups and has
   * to shut down, for example because its data directory is a copy or belongs to another cluster.
   * See {@code Placement.refused}.
   */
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

  /**
   * Returns the numbers of the reachable, open data directories that have saved at least the given
   * version of the placement table.
   */
  public Set<Integer> dataDirsWithVersion(long version) {
    return directory.stream()
        .flatMap(nodes -> nodes.present().entrySet().stream())
        .filter(node -> node.getValue().table().version() >= version)
        .flatMap(
            node -> table().flatMap(current -> current.dataDirNumberOf(node.getKey())).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the names of the groups for which the placement table assigns a replica to this node's
   * data directory. The result is empty until this node has opened that directory (see {@link
   * #opened}).
   */
  public SortedSet<String> ownGroups() {
    return ownDataDir
        .flatMap(dataDir -> table().map(current -> current.groupsOn(dataDir)))
        .orElseGet(TreeSet::new);
  }

  /**
   * Returns the last report of the process that runs the given peer. The result can be empty, for
   * example while this node accepts no process as the user of the peer's data directory (see {@link
   * #update}).
   */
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
        .ifPresent(current ->
            current.dataDirsOf(group).stream()
                .filter(dataDir -> !current.isPlaceholder(group, dataDir))
                .forEach(dataDir -> peers.add(PlacementTable.peerOn(dataDir))));
    return peers;
  }

  @Override
  public boolean isMoving(String group, PeerId peer) {
    return table()
        .filter(current ->
            !peers(group).contains(peer)
                || current.moves().stream()
                    .filter(move -> move.group().equals(group))
                    .anyMatch(move ->
                        PlacementTable.peerOn(move.from()).equals(peer)
                            || PlacementTable.peerOn(move.to()).equals(peer)))
        .isPresent();
  }

  @Override
  public boolean isInactive(String group) {
    return table().filter(it -> waitsForOtherNodes(it, group)).isPresent();
  }

  /**
   * Returns true for a machine group (a group that runs a state machine of the application) that is
   * still being bootstrapped, or that lacks a quorum because too few of its replicas are on
   * reachable nodes where the application has registered the state machine. Such a group must not
   * keep this node from being ready indefinitely. Otherwise a rolling update that adds or removes
   * the state machine could get stuck, because it updates the next node only when this node is
   * ready.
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
