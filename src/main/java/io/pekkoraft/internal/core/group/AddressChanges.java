package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/**
 * Validates a request to change the address of a peer in a plain group, and locates the file in
 * which a member keeps such changes. {@code AddressExchange} spreads them.
 */
@NullMarked
public final class AddressChanges {
  private AddressChanges() {}

  /** Returns the file beside the group's snapshots, or empty if the group's log is in memory. */
  private static Optional<ChecksummedFile> fileOf(String group, PeerSettings settings) {
    var path = Path.of(settings.snapshots().directory(), group + "@addresses").toAbsolutePath();
    return PeerStorage.usesJournalInMemory(settings)
        ? Optional.empty()
        : Optional.of(new ChecksummedFile(path));
  }

  /** Applies the stored changes to the map that the group has just registered. */
  public static void load(
      ActorSystem<?> system,
      String group,
      PeerId self,
      Map<PeerId, Address> nodes,
      PeerSettings settings) {
    RaftNode.get(system).addressExchange().open(group, self, nodes, fileOf(group, settings));
  }

  /** Removes the changes of a group that is being deleted. This method blocks. */
  static void delete(ActorSystem<?> system, String group, PeerSettings settings) {
    RaftNode.find(system).ifPresent(node -> node.addressExchange().close(group));
    var file = fileOf(group, settings);
    try {
      if (file.isPresent()) {
        Files.deleteIfExists(file.get().path());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Implements {@code RaftAdmin.changeAddress}. */
  public static CompletionStage<SortedSet<PeerId>> change(
      GroupPeers peers, PeerId peer, Address address, Duration timeout) {
    var _ = NodeAddress.parse(address.toString());
    var group = peers.group();
    var found = RaftNode.find(peers.system()).filter(it -> it.discoversPeersOf(group));
    if (found.isEmpty()) {
      return refused(
          ChangeRefused.Reason.MALFORMED,
          "Group "
              + group
              + " was not started with a map of nodes, so its peers have no addresses.");
    }
    var node = found.get();
    var current = node.addressExchange().addressOf(group, peer);
    if (current.isEmpty()) {
      return refused(
          ChangeRefused.Reason.NO_SUCH_PEER,
          "Group "
              + group
              + " has no peer "
              + peer
              + ". Its peers are "
              + node.peersOf(group)
              + ".");
    }
    if (current.get().equals(node.address())) {
      return refused(
          ChangeRefused.Reason.NO_SUCH_PEER,
          "This is the node of " + peer + ". Send the request to the node of another peer.");
    }
    // With a copied disk, two processes could act as the peer, each towards some members.
    CompletionStage<?> checks =
        current.get().equals(address)
            ? CompletableFuture.completedStage(peer)
            : requireStopped(
                peers,
                peer,
                timeout,
                "Peer " + peer + " still runs on " + current.get() + ". Stop it first.");
    for (var other : node.peersOf(group)) {
      if (!other.equals(peer) && node.nodeOf(group, other).equals(Optional.of(address))) {
        var taken = "Peer " + other + " runs on " + address + ". Check the address.";
        checks = checks.thenCompose(_ -> requireStopped(peers, other, timeout, taken));
      }
    }
    return checks
        .thenCompose(_ -> node.addressExchange().change(group, peer, address, timeout))
        .thenCompose(storedBy ->
            peers
                .statuses(List.copyOf(storedBy), timeout)
                .thenApply(statuses ->
                    requireQuorum(
                        peer, storedBy, newestConfiguration(statuses, node.peersOf(group)))))
        .whenCompleteAsync((_, _) -> {}, RaftDispatchers.clients(peers.system()));
  }

  /**
   * Returns the newest configuration that the peers report. If these peers are a quorum of it, the
   * group has committed no newer one. Before the group has formed, all known peers count as voters.
   */
  private static Configuration newestConfiguration(
      List<RaftStatus> statuses, SortedSet<PeerId> known) {
    return statuses.stream()
        .map(RaftStatus::configuration)
        .filter(it -> !it.configuration().equals(Configuration.NONE))
        .max(Comparator.comparing(VersionedConfiguration::version))
        .map(VersionedConfiguration::configuration)
        .orElseGet(() -> Configuration.of(known));
  }

  private static SortedSet<PeerId> requireQuorum(
      PeerId peer, SortedSet<PeerId> storedBy, Configuration members) {
    if (!members.isQuorum(storedBy)) {
      throw new OutcomeUnknown(
          "The new address of "
              + peer
              + " is in use on "
              + storedBy
              + ", which is no quorum of the voters "
              + members.allVoters()
              + ", so it could still be lost with a disk. Start "
              + peer
              + " at the new address, or start other members, and repeat the request.");
    }
    return storedBy;
  }

  private static CompletionStage<Void> requireStopped(
      GroupPeers peers, PeerId peer, Duration timeout, String otherwise) {
    return peers
        .status(peer, timeout)
        .thenAccept(status -> {
          if (status.isPresent()) {
            throw new ChangeRefused(ChangeRefused.Reason.NOT_READY, otherwise);
          }
        });
  }

  private static CompletionStage<SortedSet<PeerId>> refused(
      ChangeRefused.Reason reason, String text) {
    return CompletableFuture.failedStage(new ChangeRefused(reason, text));
  }
}
