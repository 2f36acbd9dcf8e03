package io.pekkoraft.internal.core.transport.request;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.NullMarked;

/**
 * The part of the {@link ClientMessageFormat} that outside clients may use: the requests that
 * manage a session or poll for notifications, and the replies. Thread-safe.
 */
@NullMarked
public final class ControlMessageFormat {
  private static final Set<String> PERMITTED =
      Set.of("open-session", "keep-alive", "close-session", "poll-notifications", "poll-keys");

  private final ClientMessageFormat format;

  public ControlMessageFormat(Serialization serialization) {
    this.format = new ClientMessageFormat(serialization);
  }

  public byte[] writeRequest(ClientMessage request) {
    return format.write(request);
  }

  /** Reads a request. The content of a request that is not permitted is not even parsed. */
  public ClientMessage readRequest(byte[] bytes, ActorRef<Object> replyTo) throws IOException {
    var length = bytes.length == 0 ? 0 : Math.clamp(bytes[0], 0, bytes.length - 1);
    if (length == 0 || !PERMITTED.contains(new String(bytes, 1, length, US_ASCII))) {
      throw new IOException("An outside client may not send this kind of request.");
    }
    return format.readRequest(bytes, replyTo);
  }

  public byte[] writeReply(StatusReply<?> reply) {
    return format.writeReply(reply);
  }

  public StatusReply<?> readReply(byte[] bytes) throws IOException {
    if (format.readReply(bytes) instanceof StatusReply<?> reply) {
      return reply;
    }
    throw new IOException("The reply has an unexpected type.");
  }

  /** Returns an error of the same kind as {@code failure}, with another message and no cause. */
  public static RaftException withMessage(Throwable failure, String message) {
    var original = SerializedRaftException.of(failure);
    return new SerializedRaftException(
            original.type(), message, original.leader(), original.reason())
        .asException();
  }
}
