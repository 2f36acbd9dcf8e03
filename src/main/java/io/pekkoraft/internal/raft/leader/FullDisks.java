package io.pekkoraft.internal.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.raft.peer.PeerState;
import io.pekkoraft.internal.raft.persistence.DiskState;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The voters that report a nearly full disk. While there is one, the group's writer refuses writes.
 * The follower itself cannot refuse entries, because they include the deletions that free its disk.
 */
public final class FullDisks {
  /** A report expires after this many heartbeats, so that a stopped node blocks no writes. */
  private static final int VALID_HEARTBEATS = 20;

  private final PeerState state;
  private final Optional<DiskState> diskState;
  private final SortedMap<PeerId, Integer> remainingHeartbeats = new TreeMap<>();

  public FullDisks(PeerState state, Optional<DiskState> diskState) {
    this.state = state;
    this.diskState = diskState;
  }

  public void reported(PeerId follower) {
    if (state.otherVoters().contains(follower)) {
      remainingHeartbeats.put(follower, VALID_HEARTBEATS);
      publish();
    }
  }

  public void onHeartbeat() {
    remainingHeartbeats.replaceAll((follower, heartbeats) -> heartbeats - 1);
    if (remainingHeartbeats.values().removeIf(heartbeats -> heartbeats == 0)) {
      publish();
    }
  }

  public boolean isEmpty() {
    return remainingHeartbeats.isEmpty();
  }

  public void clear() {
    remainingHeartbeats.clear();
    publish();
  }

  private void publish() {
    diskState.ifPresent(
        disk -> disk.fullFollower(remainingHeartbeats.keySet().stream().findFirst()));
  }
}
