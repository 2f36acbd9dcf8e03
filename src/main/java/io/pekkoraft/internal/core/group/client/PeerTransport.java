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
 * Sends requests from a client to peers. A request or its reply may be lost or delayed. A request
 * is delivered at most once.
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

  /** Why requests can't be sent to the peer, as sentences; empty if they can, or it is unknown. */
  default Optional<String> whyUnreachable(PeerId peer) {
    return Optional.empty();
  }

  /** Why the group must get no requests now, as sentences; empty if it may get them. */
  default Optional<String> closedReason() {
    return Optional.empty();
  }

  /** Whether the peer runs in the client's actor system. */
  default boolean isLocal(PeerId peer) {
    return false;
  }
}
