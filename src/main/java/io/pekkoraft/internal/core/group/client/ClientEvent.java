package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import org.apache.pekko.pattern.StatusReply;

/**
 * An internal message of {@link RaftClientActor}: either a reply from a peer or a timer message.
 */
public sealed interface ClientEvent {
  /**
   * The reply of a peer to one attempt to send a request.
   *
   * @param request the number that the {@link RequestRetrier} assigned to the request
   * @param attempt the number of the attempt that was answered, starting at 1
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
