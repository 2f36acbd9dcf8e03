package io.pekkoraft.internal.serialization;

import com.fasterxml.jackson.databind.ObjectReader;
import io.pekkoraft.internal.pekko.JacksonSerializers;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;

/**
 * Checks that a serialized value can be read back (deserialized). Thread-safe.
 *
 * <p>Pekko's Jackson serializers look up the class of each value by its name, which takes longer
 * than parsing a small value. The result of the lookup is the same for all values of a class. So
 * only the first value of a class is deserialized by Pekko; later values are parsed directly with
 * the serializer's {@code ObjectMapper}.
 */
public final class ReadBackCheck {
  private final Serialization serialization;

  /** A reader for each class of which a Jackson serializer has deserialized a value. */
  private final Map<Class<?>, ObjectReader> readers =
      Collections.synchronizedMap(new LinkedHashMap<>());

  public ReadBackCheck(Serialization serialization) {
    this.serialization = serialization;
  }

  /**
   * Throws the serializer's exception if the value can't be deserialized.
   *
   * @param bytes the output of {@code serializer} for {@code value}
   */
  public void requireReadable(Object value, Serializer serializer, byte[] bytes) {
    if (serializer instanceof ManifestSerializer) {
      return; // Tests already check that each of the library's own types can be deserialized.
    }
    var reader = readers.get(value.getClass());
    if (reader != null && canParse(reader, bytes)) {
      return;
    }
    var manifest = Serializers.manifestFor(serializer, value);
    serialization.deserialize(bytes, serializer.identifier(), manifest).get();
    JacksonSerializers.mapperOf(serializer)
        .ifPresent(mapper -> readers.computeIfAbsent(value.getClass(), mapper::readerFor));
  }

  /**
   * Whether {@code reader} can parse the bytes. Returns false for compressed bytes, although Pekko
   * may be able to deserialize them.
   */
  private static boolean canParse(ObjectReader reader, byte[] bytes) {
    if (JacksonSerializers.isCompressed(bytes)) {
      return false;
    }
    try {
      reader.readValue(bytes);
      return true;
    } catch (IOException | RuntimeException e) {
      return false;
    }
  }
}
