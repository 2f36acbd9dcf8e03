package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.pekko.serialization.Serialization;

/**
 * Computes a 64-bit digest of the state of a state machine. Raft peers compare their digests to
 * detect that their states have diverged, for example because the state machine is not
 * deterministic.
 *
 * <p>In general, a hash of the serialized bytes would not work, because equal states can serialize
 * to different bytes: the iteration order of a {@code HashMap} depends on its history, and the
 * order of {@code Set.of} depends on a random salt in each JVM. The {@code of} methods ignore such
 * orders, so states with the same content have equal digests in every JVM. {@link #ofBytes} does
 * hash the bytes, and therefore requires that equal states produce identical bytes.
 */
public final class StateDigest {
  /** Types that an unconfigured {@link ObjectMapper} can write. */
  private static final Set<Class<?>> SIMPLE_TYPES =
      Set.of(String.class, Boolean.class, Long.class, Integer.class);

  private static final ObjectMapper DEFAULT_MAPPER = new ObjectMapper();

  private StateDigest() {}

  /** A call of {@code SnapshotFormat.digest}. */
  @FunctionalInterface
  public interface Digester<S> {
    OptionalLong digest(S state) throws IOException;
  }

  /** Returns the fingerprint of a state, or empty if {@code digester} returns no digest. */
  public static <S> Optional<StateFingerprint> fingerprint(S state, Digester<S> digester)
      throws IOException {
    return digester.digest(state).stream().mapToObj(StateFingerprint::of).findAny();
  }

  /**
   * Computes the digest of a state that has a Jackson serializer, or is a {@code byte[]}, {@code
   * String}, {@code Boolean}, {@code Long} or {@code Integer}. Other states have no digest, because
   * their serialized bytes may depend on the iteration order of sets and maps.
   *
   * @param maxSize the maximum size of the content to digest, in bytes
   * @return the digest, or empty if the state has no digest or is larger than {@code maxSize} bytes
   * @throws IOException if the state cannot be serialized
   */
  public static OptionalLong of(Serialization serialization, Object state, long maxSize)
      throws IOException {
    var generator = new DigestGenerator(maxSize);
    try {
      if (state instanceof byte[] bytes) {
        generator.writeBinary(bytes);
      } else if (SIMPLE_TYPES.contains(state.getClass())) {
        DEFAULT_MAPPER.writeValue(generator, state);
      } else {
        var mapper = JacksonSerializers.mapperOf(serialization.findSerializerFor(state));
        if (mapper.isEmpty()) {
          return OptionalLong.empty();
        }
        JacksonSerializers.withActorRefs(
            serialization.system(),
            () -> {
              mapper.get().writeValue(generator, state);
              return null;
            });
      }
    } catch (DigestGenerator.TooLargeException e) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(generator.digest());
  }

  /**
   * Like {@link #of(Serialization, Object, long)}, but for a state that has no Pekko serializer
   * binding. Jackson writes such a state using {@code type}, the Java type that the state machine's
   * class declares for its state.
   */
  public static OptionalLong of(
      Serialization serialization, DeclaredType type, Object state, long maxSize)
      throws IOException {
    var generator = new DigestGenerator(maxSize);
    try {
      return JacksonSerializers.withActorRefs(
          serialization.system(),
          () -> {
            type.write(state, generator);
            return OptionalLong.of(generator.digest());
          });
    } catch (DigestGenerator.TooLargeException e) {
      return OptionalLong.empty();
    }
  }

  /** Writes a state to a stream. Equal states must produce identical bytes. */
  @FunctionalInterface
  public interface StateWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Computes the digest of the bytes that {@code writer} writes.
   *
   * @param maxSize the maximum size of the content to digest, in bytes
   * @return the digest, or empty if the writer writes more than {@code maxSize} bytes
   */
  public static OptionalLong ofBytes(StateWriter writer, long maxSize) throws IOException {
    var stream = new DigestStream(maxSize);
    try {
      writer.writeTo(stream);
    } catch (DigestGenerator.TooLargeException e) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(stream.hash);
  }

  /** Computes the FNV-1a hash of the written bytes. */
  private static final class DigestStream extends OutputStream {
    private static final long FNV_OFFSET_BASIS = 0xCBF29CE484222325L;

    private long remainingBytes;
    private long hash = FNV_OFFSET_BASIS;

    private DigestStream(long maxSize) {
      remainingBytes = maxSize;
    }

    @Override
    public void write(int value) throws IOException {
      if (--remainingBytes < 0) {
        throw new DigestGenerator.TooLargeException();
      }
      hash = (hash ^ value & 0xFF) * DigestGenerator.FNV_PRIME;
    }
  }
}
