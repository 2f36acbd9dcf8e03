package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends messages from one peer to the others of its group. Messages may be lost, delayed,
 * duplicated or reordered. Peers are addressed by id instead of {@code ActorRef}, so that a
 * restarted peer can be reached and a simulated network can replace this one.
 */
public interface PeerNetwork {
  /**
   * Makes {@code self} the receiver of the messages to this peer.
   *
   * @throws IllegalStateException if another actor is registered under the peer's id
   */
  void register(ActorRef<RaftMessage> self);

  /** Records the group of this peer, after the peer has recovered or has joined the group. */
  default void setGroupId(GroupId groupId) {}

  /**
   * The former group of this name that was deleted on this founder's node, and that other nodes may
   * still run; {@link GroupId#NONE} if there is none.
   */
  default GroupId deletedGroup() {
    return GroupId.NONE;
  }

  /**
   * The highest term or index that this founder's node had of a deleted group of this name; empty
   * if no such group was deleted here.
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
   * Whether the placement driver is adding {@code peer} to the group, is removing it, or has
   * removed it. Always false in a group that is not in the placement table.
   */
  default boolean isMoving(PeerId peer) {
    return false;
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
    };
  }
}
