package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;

/**
 * Provides a peer with information about the other peers of its group in a test that controls time
 * with Pekko's {@code ManualTime}.
 *
 * <p>{@code ManualTime.timePasses} moves the clock in one jump, without waiting for any actor.
 * After a jump of one minute, the last heartbeat appears to be a minute old, so a healthy group
 * would lose its leader. A peer therefore does not treat the silence of another peer as a timeout
 * if that peer would have sent messages had the time passed normally. The silence of a {@code
 * TestProbe} or of a stopped peer leads to a timeout as usual.
 */
public interface ManualTimePeers {
  /**
   * The instance for a test in which the peer is the only real peer of its group, and in which the
   * test controls the peer's disk.
   */
  ManualTimePeers NONE_RUNNING =
      new ManualTimePeers() {
        @Override
        public boolean isRunning(PeerId other) {
          return false;
        }

        @Override
        public boolean isLeading(PeerId other) {
          return false;
        }

        @Override
        public boolean hasRealTimeJournal() {
          return false;
        }
      };

  /**
   * Returns true if the other peer is running in this actor system, and the test has isolated
   * neither peer from the network. The other peer would then have answered heartbeats in real time.
   */
  boolean isRunning(PeerId other);

  /**
   * Returns true if the other peer is the leader and {@link #isRunning} is true for it. That peer
   * would then have sent heartbeats in real time.
   */
  boolean isLeading(PeerId other);

  /**
   * Returns true if this peer's journal (the storage of its Raft log) works in real time. In that
   * case, a jump in the manual time during a write does not indicate a slow disk.
   */
  boolean hasRealTimeJournal();
}
