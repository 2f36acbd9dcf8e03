package io.pekkoraft.sharding.javadsl;

import io.pekkoraft.RaftException;
import io.pekkoraft.sharding.EntityTypeKey;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.RecipientRef;
import org.apache.pekko.annotation.DoNotInherit;
import org.apache.pekko.pattern.StatusReply;

/**
 * A reference to an entity. Commands can be sent from any node. An entity that has no events yet
 * has the empty state.
 *
 * <p>A command takes effect at most once. If it fails with {@link RaftException.OutcomeUnknown} or
 * with a timeout, it may or may not have taken effect. Retry such a command only if it is
 * idempotent.
 *
 * <p>Applications must not implement this interface. Tests use {@code
 * io.pekkoraft.testkit.TestEntityRef}.
 */
@DoNotInherit
public interface EntityRef<Command> extends RecipientRef<Command> {
  /** The type of the entity. */
  EntityTypeKey<Command> typeKey();

  /** The id of the entity, unique within its type. */
  String entityId();

  /** The same as {@link #entityId()}, under the name that Pekko's {@code EntityRef} uses. */
  default String getEntityId() {
    return entityId();
  }

  /**
   * A reference to the same entity, for callers whose callbacks never block, such as {@code
   * ActorContext.pipeToSelf}. The future of {@link #ask} is completed directly on the thread that
   * delivers the reply, which saves a thread switch to {@code pekko-raft.client-dispatcher}. That
   * thread may also run peers, so a callback that blocks could stall them.
   */
  EntityRef<Command> withDirectCallbacks();

  /**
   * Sends a command without waiting for a reply. A command that is refused or fails becomes a dead
   * letter, and is counted and logged. The sender gets no error, so {@code ActorContext.ask}, which
   * uses this method, reports every error as a timeout.
   */
  @Override
  void tell(Command command);

  /**
   * Sends a command and returns a future of its reply.
   *
   * @param message creates the command from the actor reference to which the entity must reply
   * @param timeout how long to wait for the reply. An overloaded cluster refuses the command at
   *     once if it would wait for more than a tenth of this time
   * @return the reply. The future fails with a {@link RaftException}, whose type tells whether the
   *     command took effect, or with a {@link TimeoutException} if processing of the command has
   *     begun and its outcome is unknown
   */
  <Reply> CompletionStage<Reply> ask(Function<ActorRef<Reply>, Command> message, Duration timeout);

  /**
   * Sends a command whose reply is a {@link StatusReply}, and returns a future of the reply's
   * value. The future fails with the error of an error reply, and in the same cases as that of
   * {@link #ask}.
   */
  default <Reply> CompletionStage<Reply> askWithStatus(
      Function<ActorRef<StatusReply<Reply>>, Command> message, Duration timeout) {
    var result = new CompletableFuture<Reply>();
    ask(message, timeout)
        .whenComplete(
            (reply, failure) -> {
              if (failure == null && reply.isSuccess()) {
                result.complete(reply.getValue());
              } else {
                result.completeExceptionally(failure == null ? reply.getError() : failure);
              }
            });
    return result;
  }
}
