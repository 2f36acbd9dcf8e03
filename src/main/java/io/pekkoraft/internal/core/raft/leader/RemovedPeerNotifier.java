package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import java.util.OptionalLong;

/**
 * Decides how long a leader keeps replicating the log to a peer that was removed from the group. A
 * peer that does not learn of its removal might become a candidate when the leader's heartbeats
 * stop. {@link LeaderMembership} therefore keeps replicating until the peer has acknowledged the
 * committed removal. The leader gives up after a fixed number of heartbeats, because the peer may
 * never answer.
 */
final class RemovedPeerNotifier {
  private final LogIndex version;
  private int heartbeatsLeft;

  /**
   * The number of the heartbeat round (a set of heartbeats that carry the same number) in which the
   * leader learned that the removal is committed; empty until then.
   */
  private OptionalLong committedInRound = OptionalLong.empty();

  /**
   * Starts to track the notification of one removed peer.
   *
   * @param version the log index of the configuration that no longer contains the peer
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

  /**
   * Returns whether {@code reply} proves that the peer has stored the configuration that removes
   * it, and knows that this configuration is committed.
   */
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
