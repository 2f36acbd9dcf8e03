package io.pekkoraft.sharding.javadsl;

import io.pekkoraft.internal.sharding.CommandDelivery;
import io.pekkoraft.internal.sharding.DeliveryListener;
import io.pekkoraft.internal.sharding.EntityRegion;
import io.pekkoraft.internal.util.Ask;
import io.pekkoraft.internal.util.MessageBatcher;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.sharding.EntityTypeKey;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRefProvider;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.internal.InternalRecipientRef;
import org.apache.pekko.actor.typed.internal.adapter.ActorRefAdapter;
import org.apache.pekko.pattern.PromiseActorRef;
import scala.concurrent.ExecutionContext.parasitic$;
import scala.concurrent.Promise;
import scala.concurrent.Promise$;

/**
 * An {@link EntityRef} that sends commands through this node's {@link EntityRegion} for the entity
 * type.
 *
 * @param commands sends commands to {@code region}
 * @param tellTimeout how long a command sent with {@link #tell} may wait before its processing
 *     begins
 * @param hasDirectCallbacks whether {@link #ask} completes its future on the thread that delivers
 *     the reply
 */
record RegionEntityRef<Command>(
    ActorSystem<?> system,
    ActorRef<EntityRegion.Message> region,
    MessageBatcher<CommandDelivery> commands,
    EntityTypeKey<Command> typeKey,
    String entityId,
    Duration tellTimeout,
    boolean hasDirectCallbacks)
    implements EntityRef<Command>, InternalRecipientRef<Command> {
  @Override
  public EntityRef<Command> withDirectCallbacks() {
    return new RegionEntityRef<>(system, region, commands, typeKey, entityId, tellTimeout, true);
  }

  @Override
  public void tell(Command command) {
    commands.tell(CommandDelivery.of(entityId, command, DeliveryListener.NONE, tellTimeout));
  }

  @Override
  public <Reply> CompletionStage<Reply> ask(
      Function<ActorRef<Reply>, Command> message, Duration timeout) {
    // The entity replies directly, possibly from another node, so replyTo is a PromiseActorRef,
    // which can be sent to other nodes. Pekko's ask pattern is not used, because it schedules a
    // timer for each request, which is more expensive.
    Promise<Object> reply = Promise$.MODULE$.apply();
    var replyRef =
        new PromiseActorRef(provider(), reply, "", ((InternalRecipientRef<?>) region).refPrefix());
    ActorRef<Reply> replyTo = ActorRefAdapter.apply(replyRef);
    // The upcast is safe: a PromiseActorRef accepts any message, and a Failure fails its promise.
    var listener = DeliveryListener.of(replyTo.unsafeUpcast());
    var delivery = CommandDelivery.of(entityId, message.apply(replyTo), listener, timeout);
    var result = new CompletableFuture<Reply>();
    var onReplyOrFailure =
        Ask.in(system)
            .<Reply>expect(
                timeout,
                hasDirectCallbacks ? Runnable::run : RaftDispatchers.clients(system),
                (received, failure) -> {
                  replyRef.stop();
                  if (failure == null) {
                    result.complete(received);
                  } else {
                    result.completeExceptionally(refineTimeout(failure, delivery, timeout));
                  }
                });
    reply
        .future()
        .onComplete(
            outcome -> {
              @SuppressWarnings("unchecked") // Only the reply is sent to the reference.
              var received = (Reply) outcome.getOrElse(() -> null);
              onReplyOrFailure.accept(
                  received, outcome.isSuccess() ? null : outcome.failed().get());
              return null;
            },
            parasitic$.MODULE$);
    commands.tell(delivery);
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
                            + delivery.entityId()
                            + " has not replied within "
                            + timeout.toMillis()
                            + " ms. The command may have taken effect or may still do so."))
        : failure;
  }

  /** Pekko's ask pattern needs this method and {@link #isTerminated}. */
  @Override
  public ActorRefProvider provider() {
    return ((InternalRecipientRef<?>) region).provider();
  }

  @Override
  public boolean isTerminated() {
    return ((InternalRecipientRef<?>) region).isTerminated();
  }

  @Override
  public String toString() {
    return "EntityRef(" + typeKey.name() + ", " + entityId + ")";
  }
}
