package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * An internal message of {@link RaftClientActor}: a reply from a peer, a timer message, or a
 * request from the methods of {@code RaftClient}.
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

  /** The replies that have arrived while the actor was busy. */
  record Replies(Batch<PeerReply> batch) implements ClientEvent {}

  /**
   * The calls of {@code RaftClient} that have arrived while the actor was busy: each is a {@link
   * TimedPropose}, a {@link TimedRead} or a {@link RaftClientRequest.Close}.
   */
  record Calls(Batch<Object> batch) implements ClientEvent {}

  /** A command that may have a timeout of its own. */
  record TimedPropose(RaftClientRequest.Propose<?> request, Optional<Duration> timeout)
      implements ClientEvent {}

  /** A read that may have a timeout of its own, and whose reply includes the log index. */
  record TimedRead<R>(
      Query<R> query,
      ReadConsistency consistency,
      Optional<Duration> timeout,
      ActorRef<StatusReply<IndexedResult<R>>> replyTo)
      implements ClientEvent {}

  enum TimerKey implements ClientEvent {
    /** Checks whether requests have to be sent again or have timed out. */
    TICK,
    /** Checks whether the session needs a keep-alive. */
    KEEP_ALIVE
  }
}
