package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.PeerId;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.transport.PeerLocator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;

/**
 * The placement as this node knows it. Only the {@link PlacementActor} changes the view; any thread
 * may read it.
 */
final class PlacementView implements PeerLocator {
  private volatile State state = new State(Optional.empty(), Map.of(), NodeDirectory.EMPTY);
  private volatile Optional<Integer> ownStore = Optional.empty();
  private volatile Optional<ReadinessProblem> problem =
      Optional.of(
          ReadinessProblem.external("The placement of the entity groups is not known yet."));

  private final CompletableFuture<Done> placed = new CompletableFuture<>();
  private final CompletableFuture<Done> opened = new CompletableFuture<>();
  private final CompletableFuture<Throwable> refused = new CompletableFuture<>();

  private record State(
      Optional<PlacementTable> table, Map<PeerId, Address> nodes, NodeDirectory directory) {}

  void update(Optional<PlacementTable> table, NodeDirectory directory) {
    var addresses = directory.addresses();
    var nodes = new HashMap<PeerId, Address>();
    table.ifPresent(
        current ->
            current
                .stores()
                .forEach(
                    (number, store) -> {
                      var address = addresses.get(store.id());
                      if (address != null) {
                        nodes.put(PlacementTable.peerOn(number), address);
                      }
                    }));
    state = new State(table, Map.copyOf(nodes), directory);
  }

  /**
   * @param number the number of this node's store; empty while the table does not contain it
   */
  void setOwnStore(Optional<Integer> number) {
    ownStore = number;
  }

  /**
   * @param newProblem why this node can't use the groups; empty when it can
   */
  void setProblem(Optional<ReadinessProblem> newProblem) {
    problem = newProblem;
  }

  Optional<ReadinessProblem> problem() {
    return problem;
  }

  /** See {@link Placement#placed}. */
  CompletableFuture<Done> placed() {
    return placed;
  }

  /** See {@link Placement#opened}. */
  CompletableFuture<Done> opened() {
    return opened;
  }

  /** See {@link Placement#refused}. */
  CompletableFuture<Throwable> refused() {
    return refused;
  }

  Optional<Integer> ownStore() {
    return ownStore;
  }

  Optional<PlacementTable> table() {
    return state.table();
  }

  NodeDirectory directory() {
    return state.directory();
  }

  /** The groups that have a peer on this node's store. */
  SortedSet<String> ownGroups() {
    return ownStore
        .flatMap(store -> table().map(current -> current.groupsOn(store)))
        .orElseGet(TreeSet::new);
  }

  /** The node of a peer; empty while no cluster member is known to have its store. */
  Optional<Address> nodeOf(PeerId peer) {
    return Optional.ofNullable(state.nodes().get(peer));
  }

  @Override
  public Optional<Address> of(String group, PeerId peer) {
    return nodeOf(peer);
  }

  @Override
  public SortedSet<PeerId> peers(String group) {
    var peers = new TreeSet<PeerId>();
    table()
        .ifPresent(
            current ->
                current.storesOf(group).forEach(store -> peers.add(PlacementTable.peerOn(store))));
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
  public Set<Address> nodes() {
    return Set.copyOf(state.nodes().values());
  }

  @Override
  public Set<Address> clients() {
    return state.directory().memberAddresses();
  }
}
