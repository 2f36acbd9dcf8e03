package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ScalarHash;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;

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
  /** The types that have a digest although Pekko does not serialize them with Jackson. */
  private static final Set<Class<?>> SIMPLE_TYPES =
      Set.of(String.class, Boolean.class, Long.class, Integer.class, byte[].class);

  /**
   * The keys of a fingerprint's shapes that stand for no single class: the schema, and the sum of
   * the undeclared classes if there are too many to list.
   */
  private static final long SCHEMA = 0;

  private static final long ALL_UNDECLARED = 1;

  /**
   * Receives what {@code SnapshotFormat.digest} cannot return. A scoped value also reaches through
   * an application's format that delegates to one of the library's formats.
   */
  private static final ScopedValue<Details> DETAILS = ScopedValue.newInstance();

  private StateDigest() {}

  /** A call of {@code SnapshotFormat.digest}. */
  @FunctionalInterface
  public interface Digester<S> {
    OptionalLong digest(S state) throws IOException;
  }

  /** Describes how the digest of one state was computed. */
  static final class Details {
    private final boolean recordsFields;
    private final List<DigestGenerator> generators = new ArrayList<>();
    private @Nullable ListOrders orders;
    private boolean isRestoring;
    private long migrations;
    private @Nullable Class<?> format;

    Details(boolean recordsFields) {
      this.recordsFields = recordsFields;
    }

    <S> OptionalLong collect(S state, Digester<S> digester) throws IOException {
      return ScopedValue.where(DETAILS, this).call(() -> digester.digest(state));
    }

    List<DigestGenerator> generators() {
      return generators;
    }

    private Map<Long, Long> shapes(Object state) {
      if (generators.isEmpty()) {
        // The application has computed the digest. A release may change the result by changing the
        // state's classes or the format's code.
        var code = format == null ? 0 : ClassFiles.hashWithHelpers(format);
        var type = typeOf(state, TypeFactory.defaultInstance());
        return Map.of(SCHEMA, ScalarHash.combine(code, StateSchema.of(type, null).shape()));
      }
      var shapes = new TreeMap<Long, Long>();
      var schemas = migrations;
      for (var generator : generators) {
        schemas += generator.schema().shape();
        generator.undeclared().forEach(layout -> shapes.put(layout.nameHash(), layout.shape()));
      }
      if (shapes.size() >= StateFingerprint.MAX_SHAPES) {
        return Map.of(
            SCHEMA, schemas, ALL_UNDECLARED, shapes.values().stream().reduce(0L, Long::sum));
      }
      shapes.put(SCHEMA, schemas);
      return shapes;
    }
  }

  /** Returns the fingerprint of a state, or empty if {@code digester} returns no digest. */
  public static <S> Optional<StateFingerprint> fingerprint(S state, Digester<S> digester)
      throws IOException {
    var details = new Details(false);
    var orders = new ListOrders(/* isRestoring= */ false);
    details.orders = orders;
    return details.collect(state, digester).stream()
        .mapToObj(digest -> new StateFingerprint(digest, details.shapes(state), orders.digests()))
        .findAny();
  }

  /**
   * Tells {@link ListOrders} about a state that has just been read from a snapshot, and returns the
   * state.
   *
   * @param digester calls an {@code of} method without a size limit
   */
  public static <S> S restored(S state, Digester<S> digester) {
    var details = new Details(false);
    details.orders = new ListOrders(/* isRestoring= */ true);
    details.isRestoring = true;
    try {
      details.collect(state, digester);
    } catch (IOException | RuntimeException | StackOverflowError _) {
      // A state that cannot be digested is not compared, but must remain readable.
    }
    return state;
  }

  /** Tells an enclosing call of {@link #fingerprint} which snapshot format computes the digest. */
  public static void computedBy(Class<?> format) {
    if (DETAILS.isBound()) {
      DETAILS.get().format = format;
    }
  }

  /**
   * Computes the digest of a state that has a Jackson serializer, or is a {@code byte[]}, {@code
   * String}, {@code Boolean}, {@code Long} or {@code Integer}. Other states have no digest, because
   * it is unknown which of their fields are stored.
   *
   * @param maxSize the maximum size of the content to digest, in bytes
   * @return the digest, or empty if the state has no digest or is larger than {@code maxSize} bytes
   * @throws IOException if the state cannot be read
   */
  public static OptionalLong of(Serialization serialization, Object state, long maxSize)
      throws IOException {
    var isSimple = SIMPLE_TYPES.contains(state.getClass());
    var serializer =
        isSimple ? CborValueSerializer.of(serialization) : serialization.findSerializerFor(state);
    var mapper = JacksonSerializers.mapperOf(serializer);
    if (mapper.isEmpty()) {
      return OptionalLong.empty();
    }
    if (!isSimple && DETAILS.isBound()) {
      // A Jackson migration may convert the values without changing any declaration. The manifest
      // ends with the migration's version.
      var manifest = Serializers.manifestFor(serializer, state);
      DETAILS.get().migrations += ScalarHash.ofText(manifest.substring(versionIn(manifest)));
    }
    var type = typeOf(state, mapper.get().getTypeFactory());
    return of(mapper.get(), type, TypeFactory.unknownType(), state, maxSize);
  }

  /**
   * Returns a hash of the declarations of a value's class and of the classes that it mentions. Only
   * Jackson follows these declarations. For another serializer, the hash includes the code that
   * reads the value, which is in the serializer or, if it is generated, in the value's class.
   */
  public static long shapeOf(Serialization serialization, Object value) {
    var serializer = serialization.findSerializerFor(value);
    var mapper = JacksonSerializers.mapperOf(serializer).orElse(null);
    var shape = StateSchema.ofClass(value.getClass(), mapper).shape();
    return mapper == null
        ? shape + ScalarHash.combine(codeOf(serializer.getClass()), codeOf(value.getClass()))
        : shape;
  }

  private static long codeOf(Class<?> type) {
    return ClassLayout.isOfPlatform(type) ? 0 : ClassFiles.hashWithHelpers(type);
  }

  private static int versionIn(String manifest) {
    return manifest.contains("#") ? manifest.indexOf('#') : manifest.length();
  }

  /** Returns the class of a state, unless it is a collection, whose class varies between peers. */
  private static JavaType typeOf(Object state, TypeFactory types) {
    var isCollection =
        state instanceof Map
            || state instanceof Iterable
            || state instanceof scala.collection.Iterable;
    return state.getClass().isHidden() || isCollection && !(state instanceof Record)
        ? TypeFactory.unknownType()
        : types.constructType(state.getClass());
  }

  /**
   * Like {@link #of(Serialization, Object, long)}, but for a state that has no Pekko serializer
   * binding. Jackson writes such a state using {@code type}, the Java type that the state machine's
   * class declares for its state.
   */
  public static OptionalLong of(
      Serialization serialization, DeclaredType type, Object state, long maxSize)
      throws IOException {
    var mapper = CborValueSerializer.of(serialization).objectMapper();
    return of(mapper, type.javaType(), type.javaType(), state, maxSize);
  }

  private static OptionalLong of(
      ObjectMapper mapper, JavaType root, JavaType declared, Object state, long maxSize)
      throws IOException {
    var details = DETAILS.isBound() ? DETAILS.get() : new Details(false);
    var schema = StateSchema.of(root, mapper);
    var orders = schema.mayHideLists() ? details.orders : null;
    if (details.isRestoring && orders == null) {
      return OptionalLong.empty();
    }
    var generator = new DigestGenerator(mapper, schema, maxSize, details.recordsFields, orders);
    details.generators.add(generator);
    try {
      return OptionalLong.of(generator.digestOfState(state, declared));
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
    private long remainingBytes;
    private long hash = ScalarHash.FNV_OFFSET_BASIS;

    private DigestStream(long maxSize) {
      remainingBytes = maxSize;
    }

    @Override
    public void write(int value) throws IOException {
      if (--remainingBytes < 0) {
        throw new DigestGenerator.TooLargeException();
      }
      hash = (hash ^ value & 0xFF) * ScalarHash.FNV_PRIME;
    }
  }
}
