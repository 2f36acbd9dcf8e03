package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * The transport through which a client sends requests to the peers of a group. A request or its
 * reply may be lost or delayed, but a request is delivered at most once.
 */
@FunctionalInterface
public interface PeerTransport {
  /**
   * Sends a request without waiting for the reply.
   *
   * @param request creates the message for the given reply address
   * @param onReply called at most once, on any thread: with the reply, or with a failure, such as
   *     {@link OutcomeUnknown} after {@code timeout}
   * @return false if the peer is not reachable and nothing was sent
   */
  <A> boolean ask(
      PeerId to,
      Function<ActorRef<StatusReply<A>>, Request<A>> request,
      Duration timeout,
      Consumer<StatusReply<A>> onReply);

  /**
   * Returns the reason why requests cannot be sent to the peer, as complete sentences for an error
   * message. Returns empty if the peer is reachable, or if no reason is known.
   */
  default Optional<String> whyUnreachable(PeerId peer) {
    return Optional.empty();
  }

  /**
   * Returns the reason why no requests may be sent to the group at the moment, as complete
   * sentences for an error message. Returns empty if requests may be sent.
   */
  default Optional<String> closedReason() {
    return Optional.empty();
  }

  /** Returns true if the peer runs in the client's actor system. */
  default boolean isLocal(PeerId peer) {
    return false;
  }
}
