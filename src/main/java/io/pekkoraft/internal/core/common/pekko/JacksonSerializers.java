package io.pekkoraft.internal.core.common.pekko;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Optional;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.jackson.JacksonSerializer;

/** Gives access to the mappers and the compression of Pekko's Jackson serializers. */
public final class JacksonSerializers {
  private JacksonSerializers() {}

  /** The mapper of a serializer; empty if it is not one of Pekko's Jackson serializers. */
  public static Optional<ObjectMapper> mapperOf(Serializer serializer) {
    return serializer instanceof JacksonSerializer jackson
        ? Optional.of(jackson.objectMapper())
        : Optional.empty();
  }

  /** Whether a Jackson serializer has compressed these bytes. */
  public static boolean isCompressed(byte[] bytes) {
    return JacksonSerializer.isGZipped(bytes) || JacksonSerializer.isLZ4(bytes);
  }
}
