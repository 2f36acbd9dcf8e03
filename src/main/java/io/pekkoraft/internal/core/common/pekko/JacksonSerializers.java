package io.pekkoraft.internal.core.common.pekko;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.Serialization$;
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

  /** A call that reads or writes with a mapper. */
  @FunctionalInterface
  public interface JacksonCall<T> {
    T call() throws IOException;
  }

  /**
   * Runs a call with the thread-local variable in which Pekko's Jackson module looks for the actor
   * system of an ActorRef.
   */
  public static <T> T withActorRefs(ExtendedActorSystem system, JacksonCall<T> call)
      throws IOException {
    try {
      return Serialization$.MODULE$.withTransportInformation(
          system,
          () -> {
            try {
              return call.call();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
