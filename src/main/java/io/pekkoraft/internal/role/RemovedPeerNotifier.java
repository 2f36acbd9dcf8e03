package io.pekkoraft.internal.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.protocol.PeerMessage.AppendAccepted;
import java.util.OptionalLong;

/**
 * Decides how long a leader replicates the log to a removed peer: until the peer knows that it was
 * removed, so that it does not become a candidate. The leader gives up after a fixed number of
 * heartbeats, because the peer may never answer.
 */
final class RemovedPeerNotifier {
  private final LogIndex version;
  private int heartbeatsLeft;

  /** The round in which the leader learned that the removal is committed. */
  private OptionalLong committedIn = OptionalLong.empty();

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
   * Records that the removal is committed. Messages of later rounds contain that commit index.
   *
   * @param round the current round
   */
  void committed(long round) {
    if (committedIn.isEmpty()) {
      committedIn = OptionalLong.of(round);
    }
  }

  /** Whether {@code reply} proves that the peer knows that it was removed. */
  boolean isAcknowledgedBy(AppendAccepted reply) {
    return committedIn.isPresent()
        && reply.round() > committedIn.getAsLong()
        && reply.matched().isAtLeast(version);
  }

  /** Called before each heartbeat. Returns whether all heartbeats to the peer have been sent. */
  boolean countHeartbeat() {
    return committedIn.isPresent() && heartbeatsLeft-- <= 0;
  }
}
