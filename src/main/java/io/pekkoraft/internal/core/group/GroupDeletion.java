package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.DeletionMarker.DeletedGroup;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Deletes all data of a plain group from this node. A plain group is a Raft group whose peers the
 * application spawns itself with {@code RaftGroup}.
 *
 * <p>Erasing the peers one by one is not enough, for two reasons. First, a node may hold all three
 * peers of a group and crash after it has erased one. The other two would then continue the old
 * group. Second, a founding member (one of the initial peers) of a new group with the same name
 * might contact a node that still runs the old group. The old group remembers the id of each peer's
 * disk, and would reply that it knows this peer with a different disk id. The member would conclude
 * that it belongs to the old group and has lost its disk, so it would never bootstrap the new group
 * (see {@code GroupFormation}).
 *
 * <p>The deletion therefore first writes a {@link DeletionMarker}, which prevents peers from
 * starting until all data is erased. Afterwards, the marker normally gives new founding members the
 * id of the deleted group, so that they can ignore that group's remaining peers. It also records
 * the deleted group's highest term or log index that was found on this node. The new group must
 * start above that number, because applications may use terms and indexes as fencing tokens.
 */
public final class GroupDeletion {
  private final ActorSystem<?> system;
  private final String group;
  private final Set<PeerId> namedPeers;
  private final Map<PeerId, Address> listedNodes;
  private final PeerSettings settings;
  private final DeletionMarker marker;
  private final Executor blocking;

  /**
   * Prepares the deletion of the group to which {@code peers} belong.
   *
   * @param listedNodes the nodes that the application has named for the peers, if any. This node no
   *     longer knows them if the deletion is repeated after it has succeeded
   * @throws IllegalArgumentException if the group's name is invalid or reserved, or is known in
   *     this actor system to belong to a group that {@code ClusterRaft} manages
   */
  public GroupDeletion(GroupPeers peers, Map<PeerId, Address> listedNodes, PeerSettings settings) {
    PeerFactory.requireDeletable(peers.system(), peers.group());
    this.system = peers.system();
    this.group = peers.group();
    this.namedPeers = peers.named();
    this.listedNodes = listedNodes;
    this.settings = settings;
    this.marker = DeletionMarker.of(group, settings);
    this.blocking = RaftDispatchers.blocking(system);
  }

  /**
   * Runs the deletion. The returned stage fails with {@link ChangeRefused} if the deletion cannot
   * start or does not finish. It is safe to repeat a deletion.
   */
  public CompletionStage<Done> run() {
    var registry = PeerRegistry.get(system);
    try {
      registry.beginDeletion(group);
    } catch (ChangeRefused e) {
      return CompletableFuture.failedStage(e);
    }
    return CompletableFuture.supplyAsync(this::localPeers, blocking)
        .thenCompose(this::delete)
        .handleAsync(
            (done, failure) -> {
              registry.endDeletion(group);
              if (failure != null) {
                throw failed(ExceptionCauses.unwrapped(failure));
              }
              return done;
            },
            RaftDispatchers.clients(system));
  }

  /**
   * Returns the peers whose data must be erased on this node. These can include peers that were
   * removed from the group long ago but still have a snapshot directory here, or events in the
   * embedded journal (the built-in plugin that stores Raft logs on the local disk). This method
   * blocks.
   */
  private Set<PeerId> localPeers() {
    var peers = new TreeSet<>(namedPeers);
    // A node that has restarted knows no addresses, so a name does not show whose journal it is.
    // The node's own peers have a snapshot directory from their first start.
    if (!PeerStorage.usesEmbeddedJournal(settings) && NodeAddress.of(system).hasGlobalScope()) {
      peers.removeIf(peer -> !NodeAddress.of(system).equals(listedNodes.get(peer)));
    }
    peers.addAll(PeerStorage.peersWithSnapshots(group, settings));
    // Exclude the peers that are located on other nodes. Several nodes may keep their journals in
    // one shared database, so this node could otherwise erase the journals of those peers.
    RaftNode.find(system).ifPresent(node -> peers.removeIf(peer -> isElsewhere(peer, node)));
    peers.addAll(PeerStorage.peersInEmbeddedJournal(system, group, settings));
    return peers;
  }

  private boolean isElsewhere(PeerId peer, RaftNode node) {
    return node.nodeOf(group, peer)
        .or(() -> Optional.ofNullable(listedNodes.get(peer)))
        .filter(it -> !it.equals(node.address()))
        .isPresent();
  }

  private CompletionStage<Done> delete(Set<PeerId> peers) {
    return CompletionStages.all(peers.stream().map(this::journalOf).toList())
        .thenAcceptAsync(journals -> marker.begin(toRemember(journals)), blocking)
        .thenCompose(begun -> CompletionStages.all(peers.stream().map(this::erase).toList()))
        .thenApplyAsync(erased -> finish(), blocking);
  }

  /**
   * Reads the state that is stored in a peer's journal. The result is empty if the journal cannot
   * be replayed, because that must not prevent its deletion.
   */
  private CompletionStage<Optional<Recovered>> journalOf(PeerId peer) {
    return PeerStorage.editUnchecked(system, group, peer, settings, recovered -> List.of())
        .handle((recovered, failure) -> Optional.ofNullable(recovered));
  }

  /**
   * Returns the information to record in the deletion marker. It takes into account what an earlier
   * attempt has recorded, because that attempt may already have erased some journals.
   */
  private DeletedGroup toRemember(List<Optional<Recovered>> journals) {
    var earlier = marker.deletedGroup().orElse(new DeletedGroup(GroupId.NONE, 0));
    var readable = journals.stream().flatMap(Optional::stream).toList();
    var identities = readable.stream().flatMap(journal -> journal.identity().stream()).toList();
    return new DeletedGroup(
        idToRemember(identities, earlier.id()),
        readable.stream()
            .mapToLong(Recovered::highestNumber)
            .reduce(earlier.highestNumber(), Math::max));
  }

  private GroupId idToRemember(List<PeerIdentity> known, GroupId earlier) {
    if (known.stream().anyMatch(identity -> isOfOneJvm(identity, known))) {
      return GroupId.NONE;
    }
    return known.stream()
        .map(identity -> identity.hasGroup() ? identity.group() : identity.formerGroup())
        .filter(id -> !id.equals(GroupId.NONE))
        .findFirst()
        .orElse(earlier);
  }

  /**
   * Returns true if all founding members of the group have their data here, and this actor system
   * has not started a {@link RaftNode}, which connects it to other nodes. The group is then assumed
   * to have run entirely within this JVM, so the marker does not need the group's id.
   */
  private boolean isOfOneJvm(PeerIdentity identity, List<PeerIdentity> local) {
    var founders = identity.initialConfiguration();
    var localIncarnations = local.stream().map(PeerIdentity::incarnation).toList();
    return RaftNode.find(system).isEmpty()
        && !founders.equals(Configuration.NONE)
        && localIncarnations.containsAll(founders.incarnations().values());
  }

  private CompletionStage<Done> erase(PeerId peer) {
    return PeerStorage.erase(system, group, peer, settings);
  }

  private Done finish() {
    AddressChanges.delete(system, group, settings);
    marker.finish();
    if (PeerStorage.usesEmbeddedJournal(settings)) {
      WalExtension.freeSpace(system);
    }
    // Without its address, a repeated deletion would take a later member for a local peer.
    RaftNode.find(system).ifPresent(node -> namedPeers.removeIf(peer -> isElsewhere(peer, node)));
    DeletedGroups.forget(system, group);
    return Done.done();
  }

  private ChangeRefused failed(Throwable cause) {
    var error =
        new ChangeRefused(
            ChangeRefused.Reason.FAILED,
            "The deletion of group "
                + group
                + " has not finished. Correct the cause, and call delete again: "
                + cause);
    error.addSuppressed(cause);
    return error;
  }
}
