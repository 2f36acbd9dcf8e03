package io.pekkoraft.sharding.javadsl;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.pekko.AskableRef;
import io.pekkoraft.internal.common.pekko.ReplyRef;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.entity.region.AskListener;
import io.pekkoraft.internal.entity.region.CommandDelivery;
import io.pekkoraft.internal.entity.region.EntityRegion;
import io.pekkoraft.internal.entity.region.EntityRuntime;
import io.pekkoraft.sharding.EntityTypeKey;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * An {@link EntityRef} that sends commands through this node's {@link EntityRegion}.
 *
 * @param hasDirectCallbacks whether {@link #ask} completes its future on the thread that delivers
 *     the reply
 */
record RegionEntityRef<Command>(
    ActorSystem<?> system,
    EntityRuntime entities,
    EntityTypeKey<Command> typeKey,
    String entityId,
    String persistenceId,
    boolean hasDirectCallbacks)
    implements EntityRef<Command>, AskableRef<Command> {
  @Override
  public EntityRef<Command> withDirectCallbacks() {
    return new RegionEntityRef<>(system, entities, typeKey, entityId, persistenceId, true);
  }

  @Override
  public void tell(Command command) {
    entities.tell(persistenceId, Objects.requireNonNull(command, "command must not be null"));
  }

  @Override
  public <Reply> CompletionStage<Reply> ask(
      Function<ActorRef<Reply>, Command> message, Duration timeout) {
    var replyRef = new ReplyRef<Reply>(entities.region());
    var replyTo = replyRef.replyTo();
    var listener = new AskListener(system, replyRef);
    var delivery = CommandDelivery.of(persistenceId, message.apply(replyTo), listener, timeout);
    var counters = entities.traffic().of(typeKey.name());
    var start = System.nanoTime();
    var admission = entities.admissionOf(typeKey.name(), persistenceId);
    if (!admission.tryAdmit(persistenceId, timeout, start)) {
      counters.completed(start, true);
      return refusal();
    }
    var result = new CompletableFuture<Reply>();
    var onReplyOrFailure =
        Ask.in(system)
            .<Reply>expect(
                timeout,
                hasDirectCallbacks ? Runnable::run : RaftDispatchers.clients(system),
                (received, failure) -> {
                  replyRef.stop();
                  admission.ended(persistenceId);
                  counters.completed(start, failure != null);
                  if (failure == null) {
                    result.complete(received);
                  } else {
                    result.completeExceptionally(refineTimeout(failure, delivery, timeout));
                  }
                });
    replyRef.whenComplete(onReplyOrFailure);
    entities.send(delivery);
    return result;
  }

  /** Fails like any other ask, off the caller's stack, so that a callback may ask again. */
  private <Reply> CompletionStage<Reply> refusal() {
    var result = new CompletableFuture<Reply>();
    var reason =
        new Overloaded(
            "The command to entity "
                + persistenceId
                + " was not started: its group gets more commands than it can handle within their"
                + " timeouts. Send fewer at once, or allow a longer timeout. If none are answered,"
                + " check the group's quorum with `pekko-raft ctl status`.");
    RaftDispatchers.clients(system).execute(() -> result.completeExceptionally(reason));
    return result;
  }

  /**
   * Replaces a timeout with a more precise error. If processing of the command has not begun, the
   * command is cancelled, and the error tells why it had to wait. Otherwise the command cannot be
   * cancelled, and the error says that its outcome is unknown.
   */
  private static Throwable refineTimeout(
      Throwable failure, CommandDelivery delivery, Duration timeout) {
    return failure instanceof TimeoutException
        ? delivery
            .cancel()
            .<Throwable>map(reason -> reason)
            .orElseGet(
                () ->
                    new TimeoutException(
                        "Entity "
                            + delivery.persistenceId()
                            + " has not replied within "
                            + timeout.toMillis()
                            + " ms. The command may have taken effect or may still do so."))
        : failure;
  }

  @Override
  public ActorRef<?> actor() {
    return entities.region();
  }

  @Override
  public String toString() {
    return "EntityRef(" + typeKey.name() + ", " + entityId + ")";
  }
}
