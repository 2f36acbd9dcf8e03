package io.pekkoraft.internal.core.common.pekko;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.Serialization$;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.jackson.JacksonSerializer;

/**
 * Gives access to internals of Pekko's Jackson serializers: their object mappers, their detection
 * of compressed data, and the context that they need for actor references.
 */
public final class JacksonSerializers {
  private static final int ZSTD_MAGIC = 0x28b52ffd;

  private JacksonSerializers() {}

  /**
   * Returns the object mapper of a serializer, or empty if the serializer does not extend Pekko's
   * {@code JacksonSerializer}.
   */
  public static Optional<ObjectMapper> mapperOf(Serializer serializer) {
    return serializer instanceof JacksonSerializer jackson
        ? Optional.of(jackson.objectMapper())
        : Optional.empty();
  }

  /**
   * Returns true if the bytes start with the header of one of the compression formats of Pekko's
   * Jackson serializers, gzip, LZ4 or zstd.
   */
  public static boolean isCompressed(byte[] bytes) {
    return JacksonSerializer.isGZipped(bytes) || JacksonSerializer.isLZ4(bytes) || isZstd(bytes);
  }

  /** Returns true if the bytes start with the header of zstd, which only Pekko 2 can write. */
  public static boolean isZstd(byte[] bytes) {
    return bytes.length >= Integer.BYTES && ByteBuffer.wrap(bytes).getInt() == ZSTD_MAGIC;
  }

  /** An operation that reads or writes a value with a Jackson object mapper. */
  @FunctionalInterface
  public interface JacksonCall<T> {
    T call() throws IOException;
  }

  /**
   * Runs {@code call} so that it can serialize and deserialize actor references. Pekko's Jackson
   * module looks up the actor system of an {@code ActorRef} in a thread-local variable, which this
   * method sets for the duration of the call.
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

  /** Reverses the compression that a Jackson serializer has applied to its output. */
  public static byte[] decompress(Serializer jackson, byte[] bytes) {
    return ((JacksonSerializer) jackson).decompress(bytes);
  }
}
