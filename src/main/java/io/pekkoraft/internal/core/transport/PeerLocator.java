package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import org.apache.pekko.actor.Address;

/** Tells on which node each peer runs. Must be thread-safe and must not block. */
public interface PeerLocator {
  /** The node on which {@code peer} of {@code group} runs; empty if it is unknown. */
  Optional<Address> of(String group, PeerId peer);

  /** The group's peers, as far as this locator knows them. */
  default SortedSet<PeerId> peers(String group) {
    return PeerId.setOf();
  }

  /** Whether the peer is being added to its group, is being removed from it, or was removed. */
  default boolean isMoving(String group, PeerId peer) {
    return false;
  }

  /** Whether no request depends on the group, because it does not serve yet, or no longer. */
  default boolean isInactive(String group) {
    return false;
  }

  /**
   * Whether a readiness condition of its own decides what an unreachable quorum of these groups
   * means for the node.
   */
  default boolean checksQuorums() {
    return false;
  }

  /** The nodes that may run peers. */
  Set<Address> nodes();

  /** Nodes that may send requests to this one even if they run no peers. */
  default Set<Address> clients() {
    return Set.of();
  }

  /** A locator with a fixed node for each peer id, the same in all groups. */
  static PeerLocator of(Map<PeerId, Address> nodes) {
    var nodesByPeer = Map.copyOf(nodes);
    var allNodes = Set.copyOf(nodesByPeer.values());
    return new PeerLocator() {
      @Override
      public Optional<Address> of(String group, PeerId peer) {
        return Optional.ofNullable(nodesByPeer.get(peer));
      }

      @Override
      public SortedSet<PeerId> peers(String group) {
        return PeerId.sorted(nodesByPeer.keySet());
      }

      @Override
      public Set<Address> nodes() {
        return allNodes;
      }
    };
  }
}
