package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;

/** Identifies a peer across all groups. Keys are ordered by group name, then by peer id. */
public record PeerKey(String group, PeerId peer) implements Comparable<PeerKey> {
  @Override
  public int compareTo(PeerKey other) {
    return group.equals(other.group) ? peer.compareTo(other.peer) : group.compareTo(other.group);
  }
}
