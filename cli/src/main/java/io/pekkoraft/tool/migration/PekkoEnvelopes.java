package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.persistence.serialization.MessageFormats;

/**
 * Decodes the envelopes in which Pekko Persistence wraps a serialized event or snapshot. The older
 * schemas of the JDBC and Cassandra plugins store the whole envelope as one blob. A migration
 * cannot use Pekko's own serializers for the envelopes, because they also deserialize the payload,
 * which requires the application's classes. Akka has written the same formats since version 2.4.
 */
public final class PekkoEnvelopes {
  private PekkoEnvelopes() {}

  /**
   * Decodes the envelope of an event, and leaves the event's payload serialized.
   *
   * @throws IOException if the bytes cannot be parsed as a serialized {@code PersistentRepr}
   */
  public static EventRecord event(byte[] blob, Set<String> tags) throws IOException {
    var message = MessageFormats.PersistentMessage.parseFrom(blob);
    if (!message.hasPayload()) {
      throw new IOException("The envelope has no event.");
    }
    return new EventRecord(
        message.getSequenceNr(),
        Math.max(1, message.getTimestamp()),
        message.getWriterUuid(),
        payload(message.getPayload()),
        message.getManifest(),
        message.hasMetadata() ? Optional.of(payload(message.getMetadata())) : Optional.empty(),
        tags);
  }

  private static Payload payload(MessageFormats.PersistentPayload stored) {
    var bytes = Bytes.wrap(stored.getPayload().toByteArray());
    return new Payload(stored.getSerializerId(), stored.getPayloadManifest().toStringUtf8(), bytes);
  }

  /**
   * Extracts the serialized state from the envelope of a snapshot.
   *
   * @param blob the envelope, which consists of the length of the header, the header (serializer id
   *     and manifest), and the serialized state
   * @throws IOException if the bytes cannot be parsed as such an envelope
   */
  public static Payload snapshot(byte[] blob) throws IOException {
    var in = ByteBuffer.wrap(blob).order(ByteOrder.LITTLE_ENDIAN);
    var headerBytes = blob.length < Integer.BYTES ? 0 : in.getInt();
    if (headerBytes < Integer.BYTES || headerBytes > in.remaining()) {
      throw new IOException("The envelope has no header.");
    }
    var serializerId = in.getInt();
    var manifest =
        new String(blob, in.position(), headerBytes - Integer.BYTES, StandardCharsets.UTF_8);
    var value = Arrays.copyOfRange(blob, Integer.BYTES + headerBytes, blob.length);
    return new Payload(serializerId, manifest, Bytes.wrap(value));
  }
}
