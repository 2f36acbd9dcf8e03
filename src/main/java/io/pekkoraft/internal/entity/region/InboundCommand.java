package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.common.pekko.ReplyProxy;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.serialization.PekkoCommandCodec;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * A command from another node, from its arrival until its outcome. If the entity answers an ask in
 * that time, the reply becomes part of the outcome, and so returns the way that the command came.
 * Thread-safe.
 *
 * <p>The outcome of a handled command is empty, or has one byte and then the serialized reply,
 * which may itself be empty.
 */
final class InboundCommand implements DeliveryListener {
  private static final byte HAS_REPLY = 1;

  private final ActorSystem<?> system;
  private final CommandEnvelope envelope;
  private final CompletableFuture<StatusReply<byte[]>> outcome = new CompletableFuture<>();

  /** The outcome if the current attempt succeeds; null until the attempt replies or ends. */
  private volatile AtomicReference<@Nullable StatusReply<byte[]>> reply = new AtomicReference<>();

  InboundCommand(ActorSystem<?> system, CommandEnvelope envelope) {
    this.system = system;
    this.envelope = envelope;
  }

  /** The delivery deserializes the command later, off the threads of the transport. */
  CommandDelivery delivery(Duration timeout) {
    return CommandDelivery.of(
        envelope.persistenceId(),
        new CommandDelivery.Serialized(this::beginAttempt),
        this,
        timeout);
  }

  CompletionStage<StatusReply<byte[]>> outcome() {
    return outcome;
  }

  /** Returns the command. Drops the reply of an earlier attempt, which had an outdated state. */
  private Object beginAttempt() {
    var slot = new AtomicReference<@Nullable StatusReply<byte[]>>();
    reply = slot;
    Predicate<Object> interceptor =
        message -> slot.get() == null && slot.compareAndSet(null, writeReply(message));
    return envelope
        .asker()
        .map(
            asker ->
                ReplyProxy.deserialize(
                    (ExtendedActorSystem) system.classicSystem(),
                    asker.node(),
                    asker.name(),
                    interceptor,
                    this::deserialize))
        .orElseGet(this::deserialize);
  }

  private Object deserialize() {
    try {
      return codec(system).decode(envelope.command());
    } catch (RuntimeException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "Node "
              + system.address()
              + " can't deserialize a command ("
              + e.getMessage()
              + "). Run the same version of the application on all nodes.",
          e);
    }
  }

  @Override
  public void handled() {
    outcome.complete(Objects.requireNonNullElse(takeReply(), CommandRouter.HANDLED));
  }

  /** A reply still counts if the effect is committed, and only a later callback has failed. */
  @Override
  public void failed(Throwable reason) {
    var taken = takeReply();
    outcome.complete(
        taken != null && reason instanceof ResultLost
            ? taken
            : StatusReply.error(asRaftException(reason)));
  }

  /** No other exception can be sent to another node. */
  private static RaftException asRaftException(Throwable failure) {
    return failure instanceof RaftException known
        ? known
        : new OutcomeUnknown("The command may still take effect: " + failure);
  }

  private @Nullable StatusReply<byte[]> takeReply() {
    return reply.getAndSet(CommandRouter.HANDLED);
  }

  private StatusReply<byte[]> writeReply(Object message) {
    try {
      var bytes = codec(system).encode(message);
      return StatusReply.success(
          ByteBuffer.allocate(1 + bytes.size()).put(HAS_REPLY).put(bytes.buffer()).array());
    } catch (RuntimeException e) {
      return StatusReply.error(
          new ResultLost(
              "Entity "
                  + envelope.persistenceId()
                  + " has handled the command, but its reply can't be serialized ("
                  + e.getMessage()
                  + "). Make the reply a record that implements CborSerializable, or bind a"
                  + " serializer to its class."));
    }
  }

  /** The reply in the outcome of a handled command. Throws the exception of its serializer. */
  static Optional<Object> readReply(ActorSystem<?> system, byte[] outcome) {
    return outcome.length == 0
        ? Optional.empty()
        : Optional.of(
            codec(system).decode(Bytes.wrap(Arrays.copyOfRange(outcome, 1, outcome.length))));
  }

  private static PekkoCommandCodec codec(ActorSystem<?> system) {
    return new PekkoCommandCodec(SerializationExtension.get(system));
  }
}
