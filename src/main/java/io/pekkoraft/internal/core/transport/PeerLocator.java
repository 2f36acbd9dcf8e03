package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import org.apache.pekko.actor.Address;

/**
 * Finds the node on which each peer (member of a Raft group) runs. {@link PeerAddresses} consults
 * the locator of a group to address outbound messages and to validate the senders of inbound
 * messages.
 *
 * <p>A locator is either a fixed map that the application supplies, or is backed by the placement
 * table, in which the library records where it has placed each group in a cluster. Several groups
 * may share one locator. Implementations must be thread-safe and must not block.
 */
public interface PeerLocator {
  /**
   * Returns the node on which {@code peer} of {@code group} runs, or empty if the node is unknown.
   */
  Optional<Address> of(String group, PeerId peer);

  /** Returns the peers of the group that this locator lists. */
  default SortedSet<PeerId> peers(String group) {
    return PeerId.setOf();
  }

  /**
   * Returns true if, according to this locator, the peer is being added to its group, is being
   * removed from the group, or has been removed.
   */
  default boolean isMoving(String group, PeerId peer) {
    return false;
  }

  /**
   * Returns true if, according to this locator, the group runs a state machine of the application
   * and cannot be expected to serve requests. Either the group is still being bootstrapped, or it
   * lacks a quorum because too few of its replicas are on reachable nodes where the application has
   * registered the state machine. The node's health checks ignore such a group.
   */
  default boolean isInactive(String group) {
    return false;
  }

  /**
   * Returns true if a separate readiness check ({@code QuorumCondition}) is responsible for the
   * quorums of this locator's groups. That check decides whether a missing quorum makes the node
   * unready. The node's other checks then do not fail merely because a peer of these groups cannot
   * reach a quorum.
   */
  default boolean checksQuorums() {
    return false;
  }

  /**
   * Returns the nodes that may run peers, as far as this locator currently knows them. The result
   * need not include this node.
   */
  Set<Address> nodes();

  /** Returns the nodes that may send requests to this node even if they run no peers. */
  default Set<Address> clients() {
    return Set.of();
  }

  /** Returns a locator that maps each peer id to a fixed node, regardless of the group. */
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
