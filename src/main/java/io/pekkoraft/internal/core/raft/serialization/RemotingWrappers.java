package io.pekkoraft.internal.core.raft.serialization;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.protobufv3.internal.ByteString;
import org.apache.pekko.protobufv3.internal.UnknownFieldSet;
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

  // The field numbers of the protobuf message Payload in Pekko's ContainerFormats.proto.
  private static final int CONTENT = 1;
  private static final int CONTENT_SERIALIZER = 2;
  private static final int CONTENT_MANIFEST = 4;

  private RemotingWrappers() {}

  static Object read(byte[] bytes, String manifest, Deserializer contents) {
    try {
      return switch (manifest) {
        case "H" ->
            bytes.length == 0 ? Optional.empty() : Optional.of(payload(unwrap(bytes), contents));
        case "C" -> scala.Option.apply(bytes.length == 0 ? null : payload(unwrap(bytes), contents));
        case "S" -> StatusReply.success(payload(bytes, contents));
        case "SA" -> StatusReply.ack();
        case "SM" -> StatusReply.error(ByteString.copyFrom(unwrap(bytes)).toStringUtf8());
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
    return bytesOf(UnknownFieldSet.parseFrom(message), 1).toByteArray();
  }

  private static Object payload(byte[] message, Deserializer contents) throws IOException {
    var fields = UnknownFieldSet.parseFrom(message);
    var serializerIds = fields.getField(CONTENT_SERIALIZER).getVarintList();
    if (serializerIds.isEmpty()) {
      throw new IOException("The content of a wrapper has no serializer id.");
    }
    return contents.read(
        bytesOf(fields, CONTENT).toByteArray(),
        serializerIds.getLast().intValue(),
        bytesOf(fields, CONTENT_MANIFEST).toStringUtf8());
  }

  private static ByteString bytesOf(UnknownFieldSet fields, int number) {
    var values = fields.getField(number).getLengthDelimitedList();
    return values.isEmpty() ? ByteString.EMPTY : values.getLast();
  }
}
