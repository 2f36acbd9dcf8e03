package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.pekko.ZeroCopySerializer;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/**
 * Serializes and deserializes the events of the embedded journal, and their metadata, with Pekko
 * Serialization. The embedded journal is the library's Pekko Persistence plugin for the local disk.
 */
final class PayloadSerializer {
  private final Serialization serialization;

  PayloadSerializer(ActorSystem system) {
    this.serialization = SerializationExtension.get(system);
  }

  /** Serializes an object. Exceptions of the serializer propagate, including checked ones. */
  SerializedPayload serialize(Object object) {
    Serializer serializer = serialization.findSerializerFor(object);
    String manifest = Serializers.manifestFor(serializer, object);
    int id = serializer.identifier();
    return serializer instanceof ZeroCopySerializer zeroCopy
        ? new SerializedPayload(id, manifest, zeroCopy.head(object), zeroCopy.tail(object))
        : new SerializedPayload(id, manifest, serialization.serialize(object).get());
  }

  /** Deserializes an object. Exceptions of the serializer propagate, including checked ones. */
  Object deserialize(SerializedPayload payload) {
    return serialization
        .deserialize(payload.bytes(), payload.serializerId(), payload.manifest())
        .get();
  }

  Optional<SerializedPayload> serialize(Option<Object> object) {
    return OptionConverters.toJava(object).map(this::serialize);
  }

  /**
   * A serialized object, with the serializer id and the manifest that are needed to deserialize it.
   *
   * @param tail the bytes that follow {@code bytes} (see {@link ZeroCopySerializer}). The tail is
   *     empty in a payload that was read from the disk
   */
  record SerializedPayload(int serializerId, String manifest, byte[] bytes, ByteBuffer tail) {
    private static final ByteBuffer NO_TAIL = ByteBuffer.allocate(0);

    SerializedPayload(int serializerId, String manifest, byte[] bytes) {
      this(serializerId, manifest, bytes, NO_TAIL);
    }
  }
}
