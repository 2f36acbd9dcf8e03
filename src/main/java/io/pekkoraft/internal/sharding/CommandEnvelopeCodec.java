package io.pekkoraft.internal.sharding;

import io.pekkoraft.Bytes;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.Serialization$;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Serializes commands that are sent to the node of their group's leader. Actor references in a
 * command, such as {@code replyTo}, stay valid on that node. Thread-safe.
 *
 * <p>An envelope has these fields:
 *
 * <pre>
 *   stream id      8 bytes
 *   first command  1 byte: whether this is the first command of the stream
 *   persistence id size in 2 bytes, then modified UTF-8
 *   command        the remaining bytes, written by PekkoCommandCodec
 * </pre>
 */
final class CommandEnvelopeCodec {
  private final ExtendedActorSystem system;

  CommandEnvelopeCodec(ExtendedActorSystem system) {
    this.system = system;
  }

  record CommandEnvelope(
      CommandStream stream, String persistenceId, CommandDelivery.Serialized command) {}

  /**
   * @throws RuntimeException when the command can't be serialized
   */
  byte[] encode(CommandStream stream, String persistenceId, Object command) {
    var codec = new PekkoCommandCodec(SerializationExtension.get(system));
    var encoded =
        Serialization$.MODULE$.withTransportInformation(system, () -> codec.encode(command));
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeLong(stream.id());
      out.writeBoolean(stream.isFirstCommand());
      out.writeUTF(persistenceId);
      out.write(encoded.array(), encoded.offset(), encoded.size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Reads an envelope. The command is deserialized later, off the threads of the transport. */
  CommandEnvelope decode(byte[] bytes) {
    try (var in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      var stream = new CommandStream(in.readLong(), in.readBoolean());
      var persistenceId = in.readUTF();
      var command = Bytes.wrap(in.readAllBytes());
      return new CommandEnvelope(
          stream, persistenceId, new CommandDelivery.Serialized(() -> deserialize(command)));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "A serialized command of " + bytes.length + " bytes is damaged.", e);
    }
  }

  private Object deserialize(Bytes command) {
    try {
      return new PekkoCommandCodec(SerializationExtension.get(system)).decode(command);
    } catch (RuntimeException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "Node "
              + system.provider().getDefaultAddress()
              + " can't deserialize a command ("
              + e.getMessage()
              + "). Run the same version of the application on all nodes.",
          e);
    }
  }
}
