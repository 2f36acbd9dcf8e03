package io.pekkoraft.internal.core.raft.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;

/**
 * Reads wrappers such as {@code Optional} in the format of pekko-remote, without that jar. A node
 * that has the jar writes an {@code Optional} result with the jar's serializer, even if the node
 * does not use remoting. A node without the jar can receive such a result, or find it in a
 * snapshot.
 */
@NullMarked
final class RemotingWrappers {
  /** The id of Pekko's {@code MiscMessageSerializer}. */
  static final int SERIALIZER_ID = 16;

  // The protobuf tags (field number and wire type) of Payload in Pekko's ContainerFormats.proto.
  private static final byte CONTENT = (1 << 3) | 2;
  private static final byte CONTENT_SERIALIZER = 2 << 3;
  private static final byte CONTENT_MANIFEST = (4 << 3) | 2;

  private RemotingWrappers() {}

  static Object read(byte[] bytes, String manifest, Deserializer contents) {
    try {
      return switch (manifest) {
        case "H" ->
            bytes.length == 0 ? Optional.empty() : Optional.of(payload(unwrap(bytes), contents));
        case "C" -> scala.Option.apply(bytes.length == 0 ? null : payload(unwrap(bytes), contents));
        case "S" -> StatusReply.success(payload(bytes, contents));
        case "SA" -> StatusReply.ack();
        case "SM" -> StatusReply.error(new String(unwrap(bytes), UTF_8));
        case "DONE" -> Done.done();
        case "NU" -> NotUsed.getInstance();
        default ->
            throw new IOException(
                "The value was written by a serializer of pekko-remote. Add that dependency.");
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** Returns the content of a message that has a single field. */
  private static byte[] unwrap(byte[] message) throws IOException {
    return Fields.of(message).content();
  }

  private static Object payload(byte[] message, Deserializer contents) throws IOException {
    var fields = Fields.of(message);
    return contents.read(fields.content(), fields.serializerId(), fields.manifest());
  }

  /** Parsed here, because Pekko's copy of the protobuf library is internal. */
  private record Fields(ByteBuffer bytes, int serializerId, String manifest) {
    static Fields of(byte[] message) throws IOException {
      var in = ByteBuffer.wrap(message);
      var content = ByteBuffer.allocate(0);
      var serializerId = 0;
      var manifest = "";
      while (in.hasRemaining()) {
        switch (in.get()) {
          case CONTENT -> content = delimited(in);
          case CONTENT_SERIALIZER -> serializerId = (int) varint(in);
          case CONTENT_MANIFEST -> manifest = UTF_8.decode(delimited(in)).toString();
          default -> throw malformed();
        }
      }
      return new Fields(content, serializerId, manifest);
    }

    byte[] content() {
      var copy = new byte[bytes.limit()];
      bytes.get(0, copy);
      return copy;
    }
  }

  private static ByteBuffer delimited(ByteBuffer in) throws IOException {
    var length = varint(in);
    if (length < 0 || length > in.remaining()) {
      throw malformed();
    }
    var field = in.slice(in.position(), (int) length);
    in.position(in.position() + (int) length);
    return field;
  }

  private static long varint(ByteBuffer in) throws IOException {
    var value = 0L;
    for (var shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
      var next = in.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw malformed();
  }

  private static IOException malformed() {
    return new IOException("A wrapper in the format of pekko-remote is malformed.");
  }
}
