package io.pekkoraft.internal.entity.region;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * A command on its way to the node of its group's leader. The fields are written in their order.
 *
 * @param asker the reference that waits for the reply; empty for a command that was told
 * @param command as {@link PekkoCommandCodec} writes it
 */
record CommandEnvelope(
    CommandStream stream, String persistenceId, Optional<Asker> asker, Bytes command) {
  private static final int USUAL_HEADER_BYTES = 128;

  /** The node and the name of a {@code ReplyRef}. */
  record Asker(Address node, String name) {}

  /**
   * Serializes the command of a delivery.
   *
   * @throws RuntimeException when the command can't be serialized
   */
  static CommandEnvelope of(
      ActorSystem<?> system, Address receiver, CommandStream stream, CommandDelivery delivery) {
    Supplier<Bytes> serializer =
        () -> new PekkoCommandCodec(SerializationExtension.get(system)).encode(delivery.command());
    var id = delivery.persistenceId();
    if (delivery.listener() instanceof AskListener ask) {
      var asker = new Asker(system.address(), ask.replyRef().name());
      return new CommandEnvelope(
          stream, id, Optional.of(asker), ask.replyRef().serializeFor(receiver, serializer));
    }
    return new CommandEnvelope(stream, id, Optional.empty(), serializer.get());
  }

  byte[] toBytes() {
    var bytes = new ByteArrayOutputStream(USUAL_HEADER_BYTES + command.size());
    try (var out = new DataOutputStream(bytes)) {
      out.writeInt(stream.group());
      out.writeLong(stream.id());
      out.writeBoolean(stream.isFirst());
      out.writeUTF(persistenceId);
      out.writeBoolean(asker.isPresent());
      if (asker.isPresent()) {
        out.writeUTF(asker.get().node().host().get());
        out.writeShort(asker.get().node().getPort().orElseThrow());
        out.writeUTF(asker.get().name());
      }
      out.write(command.array(), command.offset(), command.size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * @param self the address of this node, whose protocol and system name all nodes of a cluster
   *     share
   */
  static CommandEnvelope read(byte[] bytes, Address self) {
    try (var in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      return new CommandEnvelope(
          new CommandStream(in.readInt(), in.readLong(), in.readBoolean()),
          in.readUTF(),
          in.readBoolean() ? Optional.of(readAsker(in, self)) : Optional.empty(),
          new Bytes(bytes, bytes.length - in.available(), in.available()));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "A serialized command of " + bytes.length + " bytes is damaged.", e);
    }
  }

  private static Asker readAsker(DataInputStream in, Address self) throws IOException {
    var node = new Address(self.protocol(), self.system(), in.readUTF(), in.readUnsignedShort());
    return new Asker(node, in.readUTF());
  }
}
