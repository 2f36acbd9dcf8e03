package io.pekkoraft.internal.core.raft.wal;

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
    return new SerializedPayload(
        serializer.identifier(), manifest, serialization.serialize(object).get());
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
   */
  record SerializedPayload(int serializerId, String manifest, byte[] bytes) {}
}
