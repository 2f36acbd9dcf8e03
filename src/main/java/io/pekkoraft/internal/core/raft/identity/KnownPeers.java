package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Reply;

/**
 * The other peers of a group as one role knows them. Most roles know only the configuration. A
 * leader also knows the peers that it is adding or removing, and their incarnations.
 */
public interface KnownPeers {
  /** Returns whether the peer may send messages that only members may send. */
  boolean isMember(PeerId other);

  /** Returns whether the sender has the incarnation that the group knows, if it knows one. */
  boolean checkIncarnation(Reply reply);

  /**
   * Called for a message from a peer whose incarnation differs from the one that the group knows.
   */
  default void onOtherIncarnation(PeerId from) {}

  /** Admits a sender that belongs to no group yet if it is being added. Returns whether it is. */
  default boolean admit(DiscoverGroup request) {
    return false; // Only a leader adds peers.
  }
}
