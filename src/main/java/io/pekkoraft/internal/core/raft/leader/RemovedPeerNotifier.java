package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import java.util.OptionalLong;

/**
 * Decides how long a leader replicates the log to a removed peer: until the peer knows that it was
 * removed, so that it does not become a candidate. The leader gives up after a fixed number of
 * heartbeats, because the peer may never answer.
 */
final class RemovedPeerNotifier {
  private final LogIndex version;
  private int heartbeatsLeft;

  /** The heartbeat round in which the leader learned that the removal is committed. */
  private OptionalLong committedInRound = OptionalLong.empty();

  /**
   * @param version the index of the configuration that no longer contains the peer
   * @param heartbeats the number of heartbeats to send after that configuration is committed, if
   *     the peer does not answer
   */
  RemovedPeerNotifier(LogIndex version, int heartbeats) {
    this.version = version;
    this.heartbeatsLeft = heartbeats;
  }

  /**
   * Records that the removal is committed. Each {@code AppendEntries} of a later heartbeat round
   * carries a commit index that includes the removal.
   *
   * @param round the current heartbeat round
   */
  void committed(long round) {
    if (committedInRound.isEmpty()) {
      committedInRound = OptionalLong.of(round);
    }
  }

  /** Whether {@code reply} proves that the peer knows that it was removed. */
  boolean isAcknowledgedBy(AppendAccepted reply) {
    return committedInRound.isPresent()
        && reply.round() > committedInRound.getAsLong()
        && reply.matchIndex().isAtLeast(version);
  }

  /**
   * Counts a heartbeat that is about to be sent. Heartbeats count only after the removal is
   * committed.
   *
   * @return whether the limit of heartbeats is reached, so that the leader gives up
   */
  boolean countHeartbeat() {
    return committedInRound.isPresent() && heartbeatsLeft-- <= 0;
  }
}
