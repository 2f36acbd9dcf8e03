package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends messages from one peer to the other peers of its group. Messages may be lost, delayed,
 * duplicated or reordered. Peers are addressed by id instead of by {@code ActorRef}, so that a
 * restarted peer can still be reached, and so that a simulated network can replace the real
 * network.
 */
public interface PeerNetwork {
  /**
   * Makes {@code self} the receiver of the messages to this peer.
   *
   * @throws IllegalStateException if another actor is registered under the peer's id
   */
  void register(ActorRef<RaftMessage> self);

  /**
   * Records the id of this peer's group. The peer calls this method once it has read its journal
   * and belongs to a group.
   */
  default void setGroupId(GroupId groupId) {}

  /**
   * Returns the id of a former group with the same name that was deleted on this node, but that
   * other nodes may still be running. The peer uses the id to recognize messages from that former
   * group. Returns {@link GroupId#NONE} if there is no such group, if its id is unknown, or if this
   * peer is not a founding member (one of the peers with which a group is first started).
   */
  default GroupId deletedGroup() {
    return GroupId.NONE;
  }

  /**
   * Returns the highest term or index that this node had stored for a deleted group with the same
   * name. The new group must start above this number, because applications use terms and indexes as
   * fencing tokens, which must keep increasing (see {@code NewStart}). Returns empty if no such
   * group was deleted on this node, or if this peer is not a founding member.
   */
  default Optional<Long> highestNumberOfDeletedGroup() {
    return Optional.empty();
  }

  /** Removes the receiver that {@link #register} has set. */
  void unregister();

  /** Sends a message. Never blocks, and does not fail if the peer is not running. */
  void send(PeerId to, PeerEnvelope envelope);

  /**
   * Sends a periodic heartbeat. The network may delay it briefly to coalesce it with the heartbeats
   * of other groups, so later messages may overtake it.
   */
  default void sendCoalesced(PeerId to, PeerEnvelope envelope) {
    send(to, envelope);
  }

  /**
   * Returns true if the placement driver, which decides which nodes host each group, is adding
   * {@code peer} to the group, is removing it, or has removed it. Always false for a group that the
   * placement driver does not manage.
   */
  default boolean isMoving(PeerId peer) {
    return false;
  }

  /**
   * Returns the newest format version that the node of {@code peer} supports, or empty if that is
   * unknown, for example because the node has not connected to this node yet.
   */
  default OptionalInt supportedFormat(PeerId peer) {
    return OptionalInt.of(FormatVersions.SUPPORTED.newest());
  }

  default NodeUpgrade upgrade() {
    return NodeUpgrade.OF_NEW_NODES;
  }

  /**
   * Returns true if the group may have members that this peer's configuration does not list,
   * because the peer's node accepts newcomers.
   */
  default boolean mayHaveUnlistedMembers() {
    return false;
  }

  /** Returns the peers of groups with this name whose nodes are known, including this peer. */
  default Set<PeerId> knownPeers() {
    return Set.of();
  }

  /**
   * Returns the {@link #knownPeers} of a plain group that runs on several nodes. They include
   * former members whose addresses are still configured. Empty for any other group.
   */
  default Set<PeerId> contacts() {
    return Set.of();
  }

  /**
   * Returns a view of this network that may drop messages: {@code filter} is called with each
   * message and returns whether to send it.
   */
  default PeerNetwork filtered(BiPredicate<PeerId, PeerMessage> filter) {
    var network = this;
    return new PeerNetwork() {
      @Override
      public void register(ActorRef<RaftMessage> self) {
        network.register(self);
      }

      @Override
      public void setGroupId(GroupId groupId) {
        network.setGroupId(groupId);
      }

      @Override
      public GroupId deletedGroup() {
        return network.deletedGroup();
      }

      @Override
      public Optional<Long> highestNumberOfDeletedGroup() {
        return network.highestNumberOfDeletedGroup();
      }

      @Override
      public void unregister() {
        network.unregister();
      }

      @Override
      public void send(PeerId to, PeerEnvelope envelope) {
        if (filter.test(to, envelope.message())) {
          network.send(to, envelope);
        }
      }

      @Override
      public void sendCoalesced(PeerId to, PeerEnvelope envelope) {
        if (filter.test(to, envelope.message())) {
          network.sendCoalesced(to, envelope);
        }
      }

      @Override
      public boolean isMoving(PeerId peer) {
        return network.isMoving(peer);
      }

      @Override
      public boolean mayHaveUnlistedMembers() {
        return network.mayHaveUnlistedMembers();
      }

      @Override
      public Set<PeerId> knownPeers() {
        return network.knownPeers();
      }

      @Override
      public Set<PeerId> contacts() {
        return network.contacts();
      }

      @Override
      public OptionalInt supportedFormat(PeerId peer) {
        return network.supportedFormat(peer);
      }

      @Override
      public NodeUpgrade upgrade() {
        return network.upgrade();
      }
    };
  }
}
