package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.PeerId;

/**
 * What a peer knows of the others while a test moves the time with Pekko's {@code ManualTime}.
 *
 * <p>{@code timePasses} fires all due timers without waiting for any actor. After a jump of a
 * minute, no heartbeat has been sent for a minute, so a healthy group would lose its leader. A peer
 * therefore does not count the silence of a peer that would have spoken in real time. Any other
 * silence, such as that of a probe or of a stopped peer, counts in full.
 */
public interface ManualTimePeers {
  /** For a peer that is the only real one of its group, and whose disk the test controls. */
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

  /** Whether the other peer runs in this actor system, and so would have answered heartbeats. */
  boolean isRunning(PeerId other);

  /** Whether the other peer also leads, and so would have sent heartbeats. */
  boolean isLeading(PeerId other);

  /** Whether this peer's journal works in real time, so that a jump says nothing of its speed. */
  boolean hasRealTimeJournal();
}
