package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import org.apache.pekko.pattern.StatusReply;

/** An internal message of {@link RaftClientActor}: a reply of a peer, or a timer message. */
public sealed interface ClientEvent {
  /**
   * A reply of a peer.
   *
   * @param request the number of the request
   * @param attempt the number of the attempt that was answered
   */
  record PeerReply(long request, int attempt, PeerId from, StatusReply<?> reply)
      implements ClientEvent {}

  enum TimerKey implements ClientEvent {
    /** Checks whether requests have to be sent again or have timed out. */
    TICK,
    /** Checks whether the session needs a keep-alive. */
    KEEP_ALIVE
  }
}
