package io.pekkoraft.internal.digest;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.jackson.JacksonSerializer;

/**
 * Computes a 64-bit digest of a state, so that peers can compare their states. Equal states have
 * equal digests in every JVM, although their serialized bytes may differ: the iteration order of a
 * {@code HashMap} depends on its history, and that of {@code Set.of} on a random salt in each JVM.
 */
public final class StateDigest {
  /** Types whose values Jackson writes without a configuration. */
  private static final Set<Class<?>> PLAIN_TYPES =
      Set.of(String.class, Boolean.class, Long.class, Integer.class);

  private static final ObjectMapper PLAIN_VALUES = new ObjectMapper();

  private StateDigest() {}

  /**
   * Computes the digest of a plain value, or of a state with a Jackson serializer. Other states
   * have no digest, because the order of their sets and maps is not known.
   *
   * @param maxSize the largest content to digest, in bytes
   * @return empty if the state has no digest or more than {@code maxSize} bytes
   * @throws IOException when the state cannot be serialized
   */
  public static OptionalLong of(Serialization serialization, Object state, long maxSize)
      throws IOException {
    var content = new DigestGenerator(maxSize);
    try {
      if (state instanceof byte[] bytes) {
        content.writeBinary(bytes);
      } else if (PLAIN_TYPES.contains(state.getClass())) {
        PLAIN_VALUES.writeValue(content, state);
      } else if (serialization.findSerializerFor(state) instanceof JacksonSerializer jackson) {
        jackson.objectMapper().writeValue((JsonGenerator) content, state);
      } else {
        return OptionalLong.empty();
      }
    } catch (DigestGenerator.TooLarge e) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(content.digest());
  }

  /** Writes a state as bytes that are equal for equal states. */
  @FunctionalInterface
  public interface Writing {
    void to(OutputStream out) throws IOException;
  }

  /**
   * Computes the digest of the bytes that {@code writing} writes.
   *
   * @param maxSize the largest content to digest, in bytes
   * @return empty if there are more than {@code maxSize} bytes
   */
  public static OptionalLong ofBytes(Writing writing, long maxSize) throws IOException {
    var written = new DigestStream(maxSize);
    try {
      writing.to(written);
    } catch (DigestGenerator.TooLarge e) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(written.hash);
  }

  /** Computes the FNV-1a hash of the written bytes. */
  private static final class DigestStream extends OutputStream {
    private long remaining;
    private long hash = 0xCBF29CE484222325L;

    private DigestStream(long maxSize) {
      remaining = maxSize;
    }

    @Override
    public void write(int written) throws IOException {
      if (--remaining < 0) {
        throw new DigestGenerator.TooLarge();
      }
      hash = (hash ^ written & 0xFF) * DigestGenerator.FNV_PRIME;
    }
  }
}
