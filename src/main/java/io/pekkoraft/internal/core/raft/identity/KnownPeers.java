package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;

/**
 * The other peers of a group, as seen by this peer's current role. {@link SenderCheck} uses this
 * view to decide whether to accept a message. Most roles know only the peers in the configuration.
 * A leader also knows the peers that it is adding or removing, and the incarnation under which each
 * follower has answered. An incarnation identifies one life of a peer on one disk, and changes when
 * the peer starts with an empty disk.
 */
public interface KnownPeers {
  /**
   * Returns whether {@code other} counts as a member of the group, so that messages that only
   * members may send are accepted from it.
   */
  boolean isMember(PeerId other);

  /**
   * Returns whether the sender of {@code reply} has the incarnation that the group has recorded for
   * it. Also returns true if no incarnation is recorded.
   */
  boolean checkIncarnation(Reply reply);

  /**
   * Called when a reply or a discovery request arrives from a peer whose incarnation differs from
   * the incarnation that the group has recorded for it.
   */
  default void onOtherIncarnation(PeerId from) {}

  /**
   * Decides whether the sender of a discovery request may join this group. A peer that belongs to
   * no group yet sends such requests to find its group; see {@link GroupFormation}.
   *
   * @return true if this peer is the leader and admits the sender, because the sender is being
   *     added or is a learner
   */
  default boolean admit(DiscoverGroup request) {
    return false; // Only a leader adds peers.
  }
}
