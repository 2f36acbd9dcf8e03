package io.pekkoraft.protocol;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import java.util.Objects;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.pattern.StatusReply;

/**
 * A request to the actor of a {@code RaftClient}. {@link Propose} and {@link Read} receive exactly
 * one reply, unless the actor stops before it receives them. If there is no result within {@code
 * pekko-raft.client.timeout}, the reply is an error and arrives at the latest shortly after that
 * time. A request may get extra time while a newly started group waits for its first leader. An
 * error is a {@link RaftException}, whose type indicates whether the request may have taken effect,
 * or an {@link IllegalStateException} if the client is closing.
 */
@ApiMayChange
public sealed interface RaftClientRequest {
  /**
   * Replicates a command. If the reply is a result, the command took effect exactly once. If the
   * reply is an error, the command took effect at most once. Commands take effect in the order in
   * which they reach the client's actor.
   */
  record Propose<R>(Command<R> command, ActorRef<StatusReply<R>> replyTo)
      implements RaftClientRequest {
    public Propose {
      Objects.requireNonNull(command, "command must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Asks for the result of a query.
   *
   * @param consistency determines whether the read may miss recent writes
   */
  record Read<R>(Query<R> query, ReadConsistency consistency, ActorRef<StatusReply<R>> replyTo)
      implements RaftClientRequest {
    public Read {
      Objects.requireNonNull(query, "query must not be null");
      Objects.requireNonNull(consistency, "consistency must not be null");
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }

  /**
   * Closes the client. The client accepts no further requests, waits for the replies to the
   * requests in flight, closes its session, and stops.
   *
   * @param replyTo receives {@link Done} when the client has stopped
   */
  record Close(ActorRef<Done> replyTo) implements RaftClientRequest {
    public Close {
      Objects.requireNonNull(replyTo, "replyTo must not be null");
    }
  }
}
