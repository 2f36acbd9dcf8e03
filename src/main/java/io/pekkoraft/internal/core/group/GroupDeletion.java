package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.DeletionMarker.DeletedGroup;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Deletes all data that this node has of a plain group.
 *
 * <p>Erasing the peers one by one is not enough. After a crash, two of three would continue the old
 * group. And a new founder would take a node that still runs the old group as proof that it has
 * lost its own disk, and would never found a group again. So a {@link DeletionMarker} keeps peers
 * from starting until all is erased, and then tells new founders which group to disregard, and
 * above which term and index the next group must begin.
 */
public final class GroupDeletion {
  private final ActorSystem<?> system;
  private final String group;
  private final Set<PeerId> namedPeers;
  private final PeerSettings settings;
  private final DeletionMarker marker;
  private final Executor blocking;

  /**
   * @throws IllegalArgumentException if no plain group may have the name
   */
  public GroupDeletion(GroupPeers peers, PeerSettings settings) {
    PeerFactory.requireDeletable(peers.system(), peers.group());
    this.system = peers.system();
    this.group = peers.group();
    this.namedPeers = peers.named();
    this.settings = settings;
    this.marker = DeletionMarker.of(group, settings);
    this.blocking = RaftDispatchers.blocking(system);
  }

  /** Fails with {@link ChangeRefused}. May be repeated. */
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

  /** Includes peers that were removed from the group long ago. Blocks. */
  private Set<PeerId> localPeers() {
    var peers = new TreeSet<>(namedPeers);
    peers.addAll(PeerStorage.peersWithSnapshots(group, settings));
    // Several nodes may keep their journals in one database.
    RaftNode.find(system).ifPresent(node -> peers.removeIf(peer -> isElsewhere(peer, node)));
    peers.addAll(PeerStorage.peersInEmbeddedJournal(system, group, settings));
    return peers;
  }

  private boolean isElsewhere(PeerId peer, RaftNode node) {
    return node.nodeOf(group, peer).filter(it -> !it.equals(node.address())).isPresent();
  }

  private CompletionStage<Done> delete(Set<PeerId> peers) {
    return CompletionStages.all(peers.stream().map(this::journalOf).toList())
        .thenAcceptAsync(journals -> marker.begin(toRemember(journals)), blocking)
        .thenCompose(begun -> CompletionStages.all(peers.stream().map(this::erase).toList()))
        .thenApplyAsync(erased -> finish(), blocking);
  }

  /** Empty also if the journal can't be replayed, which must not prevent its deletion. */
  private CompletionStage<Optional<Recovered>> journalOf(PeerId peer) {
    return PeerStorage.edit(system, group, peer, settings, recovered -> List.of())
        .handle((recovered, failure) -> Optional.ofNullable(recovered));
  }

  /** A repeated deletion keeps what the first one has found. */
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

  /** Whether all founders have their data here, and this actor system has no connections. */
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
    marker.finish();
    if (PeerStorage.usesEmbeddedJournal(settings)) {
      WalExtension.freeSpace(system);
    }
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
