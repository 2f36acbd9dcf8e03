package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;

/**
 * Identifies a peer (one member of a Raft group) across all groups. A peer id alone is not enough,
 * because different groups may use the same ids. Keys are ordered by group name, then by peer id.
 */
public record PeerKey(String group, PeerId peer) implements Comparable<PeerKey> {
  @Override
  public int compareTo(PeerKey other) {
    return group.equals(other.group) ? peer.compareTo(other.peer) : group.compareTo(other.group);
  }
}
