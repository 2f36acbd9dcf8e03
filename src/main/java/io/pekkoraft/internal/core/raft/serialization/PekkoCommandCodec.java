package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.util.ClassUtil;
import io.pekkoraft.Command;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.digest.UndeclaredTypes;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.jackson.MissingTypeIds;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PartialHandler;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.CommandShape;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;

/**
 * Converts the application's objects, such as commands, queries and results, to and from bytes with
 * Pekko Serialization. Each non-empty payload includes the serializer id and the manifest, so that
 * it can be decoded on another node or after a restart. Thread-safe, because a peer shares its
 * codec with its handler actors.
 *
 * <pre>
 *   payload := serializer id (4 bytes)
 *              manifest length (2 bytes)
 *              manifest (UTF-8)
 *              output of the serializer
 * </pre>
 *
 * <p>{@link Done} is encoded as an empty payload, because its serializer is part of Pekko's
 * remoting module, which an application that runs in a single JVM does not need.
 */
public final class PekkoCommandCodec implements CommandCodec {
  private static final int MAX_MANIFEST_BYTES = 0xFFFF;

  private final Serialization serialization;
  private final Deserializer deserializer;
  private final UndeclaredTypes undeclared;
  private final boolean isRelease030;
  private final ManifestCache manifests = new ManifestCache();

  /**
   * The fields of a non-empty payload. Code that has no actor system, such as the command-line
   * tool, can use this record to inspect a payload without deserializing it.
   */
  public record Parts(int serializerId, String manifest, byte[] bytes) {
    public static Parts of(Bytes payload) {
      return of(payload, manifest -> new String(manifest, StandardCharsets.UTF_8));
    }

    private static Parts of(Bytes payload, Function<byte[], String> text) {
      var in = payload.buffer();
      var serializerId = in.getInt();
      var manifest = new byte[Short.toUnsignedInt(in.getShort())];
      in.get(manifest);
      var bytes = new byte[in.remaining()];
      in.get(bytes);
      return new Parts(serializerId, text.apply(manifest), bytes);
    }
  }

  public PekkoCommandCodec(Serialization serialization) {
    this(serialization, false);
  }

  private PekkoCommandCodec(Serialization serialization, boolean isRelease030) {
    this.serialization = serialization;
    this.deserializer = Deserializer.of(serialization);
    this.undeclared = new UndeclaredTypes(serialization);
    this.isRelease030 = isRelease030;
  }

  @Override
  public CommandCodec asInRelease030() {
    return isRelease030 ? this : new PekkoCommandCodec(serialization, true);
  }

  @Override
  public Bytes encode(Object value) {
    return encode(value, false, false).bytes();
  }

  @Override
  public Encoded encodeAndReadBack(Object value) {
    return MissingTypeIds.readAsDefault(() -> encode(value, true, false));
  }

  @Override
  public Encoded encodeProposal(Object command) {
    // The copy must be the one that decode() gives the followers.
    return MissingTypeIds.readAsDefault(() -> encode(command, true, true));
  }

  @Override
  public Optional<String> changeOfTimer(Object command, Encoded encoded) {
    return ApplicationCode.call(() ->
        RoundTrip.changeOfTimer(
            serialization.findSerializerFor(command), command, encoded.readBack()));
  }

  @Override
  public Bytes headerOf(Bytes payload) {
    if (payload.size() == 0) {
      return payload;
    }
    var in = payload.buffer();
    var manifestBytes = Short.toUnsignedInt(in.getShort(in.position() + Integer.BYTES));
    return new Bytes(
        payload.array(), payload.offset(), Integer.BYTES + Short.BYTES + manifestBytes);
  }

  @Override
  public Optional<Long> shapeOf(Bytes payload, PartialHandler handler) {
    try {
      return Optional.of(decode(payload))
          .filter(Command.class::isInstance)
          .map(command -> CommandShape.of(shapeOfClass(command), handler.supports(command)));
    } catch (ApplicationFailure e) {
      return Optional.empty();
    }
  }

  @Override
  public Set<Class<?>> undeclaredTypesIn(Object command) {
    try {
      return ApplicationCode.call(() -> undeclared.in(command));
    } catch (ApplicationFailure e) {
      return Set.of(); // A class that resists reflection is readable all the same.
    }
  }

  private long shapeOfClass(Object command) {
    try {
      return ApplicationCode.call(
          () -> StateDigest.shapeOf(serialization, command) + undeclared.shapeIn(command));
    } catch (ApplicationFailure e) {
      // A class that resists reflection, or that has lost its binding, is readable all the same.
      return 0;
    }
  }

  /**
   * Serializes a command or query for the peer that will handle it, and rejects it if it would be
   * deserialized as a different value. Only the sender can check this, because it has the original.
   */
  public Bytes encodeRequest(Object request) {
    return encode(request, false, true).bytes();
  }

  /**
   * Deserializes the output of {@link #encodeRequest}. Unlike {@link #decode}, this method does not
   * take a {@linkplain MissingTypeIds missing type id} for the default type.
   */
  public Object decodeRequest(Bytes payload) {
    return ApplicationCode.call(() -> read(payload, /* isResult= */ false));
  }

  @Override
  public Bytes encodeResult(Object result, Class<?> request) {
    if (isRelease030 || result instanceof Done) {
      return encode(result);
    }
    var results = deserializer.declaredResults();
    if (!ApplicationCode.call(() -> results.isNeededFor(result, request))) {
      return encodeOutput(result);
    }
    return ApplicationCode.call(() -> {
      var serializer = results.serializer();
      var manifest = DeclaredResults.manifestOf(request);
      var bytes = results.write(result, request);
      deserializer.warnIfChanged(result, bytes, serializer, manifest);
      var payload = payloadOf(serializer, manifest.getBytes(StandardCharsets.UTF_8), bytes);
      if (!results.isKept(result, request)) {
        requireSameIfReadable(serializer, result, payload);
      }
      return payload;
    });
  }

  @Override
  public Bytes encodePublished(Object value) {
    return isRelease030 || value instanceof Done
        ? encode(value)
        : MissingTypeIds.readAsDefault(() -> encodeOutput(value));
  }

  /** Serializes a result or a published value, and rejects it if serialization changes it. */
  private Bytes encodeOutput(Object value) {
    var payload = encode(value);
    return ApplicationCode.call(() -> {
      var content = contentOf(value);
      if (serialization.findSerializerFor(content) instanceof CborValueSerializer own
          && !own.losslessTypes().isKept(content)) {
        requireSameIfReadable(own, value, payload);
      }
      return payload;
    });
  }

  private void requireSameIfReadable(CborValueSerializer serializer, Object value, Bytes payload) {
    try {
      var copy = read(payload, /* isResult= */ true);
      RoundTrip.requireSameValue(serializer, contentOf(value), contentOf(copy));
    } catch (RoundTripException changed) {
      throw new ChangedValueException(changed);
    } catch (Exception | LinkageError | StackOverflowError _) {
      // The receiver reports a value that it cannot read. Failing here could stop the peer.
    }
  }

  /** Removes the wrappers whose serializer in Pekko delegates to the serializer of the content. */
  private static Object contentOf(Object value) {
    var content = DeclaredType.contentOf(value);
    return content instanceof StatusReply<?> reply && reply.isSuccess()
        ? contentOf(reply.getValue())
        : content;
  }

  /**
   * Returns true if the value's serializer is a {@link ManifestSerializer}, which handles only the
   * library's own types. The library's tests cover these serializers, so a caller does not need to
   * check that the value can be serialized.
   */
  public boolean isOwnType(Object value) {
    return deserializer.declaredResults().serializer().hasBinding(value)
        && serialization.findSerializerFor(value) instanceof ManifestSerializer;
  }

  /**
   * Returns true if {@code result} is an enum constant or a boxed primitive that can be serialized,
   * either because a serializer is bound to its class or because {@code request} declares that
   * class as its result type.
   *
   * @param request the class of the command or query. It declares its result type as a type
   *     argument, as in {@code Query<Status>}
   */
  public boolean isSerializableConstant(Object result, Class<?> request) {
    var type = result instanceof Enum<?> it ? it.getDeclaringClass() : result.getClass();
    if (!type.isEnum() && ClassUtil.primitiveType(type) == null) {
      return false;
    }
    var results = deserializer.declaredResults();
    return ApplicationCode.call(
        () -> results.serializer().hasBinding(result) || results.declares(request, type));
  }

  /**
   * Serializes a value with Pekko's transport information set, which serializers need in order to
   * write and read an {@code ActorRef}.
   *
   * @param mustReadBack whether to check that the serialized bytes can be deserialized
   * @param mustBeKept whether to reject a value that serialization changes. This must be false
   *     while an entry is applied, because the entry may have been acknowledged without that check
   */
  private Encoded encode(Object value, boolean mustReadBack, boolean mustBeKept) {
    return ApplicationCode.call(() ->
        JacksonSerializers.withActorRefs(
            serialization.system(), () -> write(value, mustReadBack, mustBeKept)));
  }

  private Encoded write(Object value, boolean mustReadBack, boolean mustBeKept) throws IOException {
    if (value instanceof Done) {
      return new Encoded(Bytes.EMPTY, value);
    }
    var serializer = serialization.findSerializerFor(value);
    if (isRelease030 && serializer instanceof CborValueSerializer current) {
      serializer = current.predecessor(serialization);
    }
    if (!(serializer instanceof CborValueSerializer || serializer instanceof ManifestSerializer)) {
      deserializer.requireUsableRefs(value);
    }
    var manifestText = Serializers.manifestFor(serializer, value);
    var manifest = manifestText.getBytes(StandardCharsets.UTF_8);
    if (manifest.length > MAX_MANIFEST_BYTES) {
      throw new IllegalArgumentException(
          "The manifest of "
              + value.getClass().getName()
              + " must have at most "
              + MAX_MANIFEST_BYTES
              + " bytes, but its serializer returned "
              + manifest.length
              + ".");
    }
    var bytes = serializer.toBinary(value);
    Object readBack = null;
    if (mustReadBack) {
      readBack =
          isRelease030
              ? deserializer.requireReadableInRelease030(bytes, serializer, manifestText)
              : deserializer.requireReadable(bytes, serializer, manifestText);
    }
    if (mustBeKept && serializer instanceof CborValueSerializer) {
      var copy = readBack;
      RoundTrip.requireKept(
          serializer,
          value,
          () ->
              mustReadBack
                  ? copy
                  : deserializer.read(bytes, CborValueSerializer.IDENTIFIER, manifestText));
    } else {
      deserializer.warnIfChanged(value, bytes, serializer, manifestText);
    }
    return new Encoded(payloadOf(serializer, manifest, bytes), readBack);
  }

  private static Bytes payloadOf(Serializer serializer, byte[] manifest, byte[] bytes) {
    return Bytes.wrap(
        ByteBuffer.allocate(Integer.BYTES + Short.BYTES + manifest.length + bytes.length)
            .putInt(serializer.identifier())
            .putShort((short) manifest.length)
            .put(manifest)
            .put(bytes)
            .array());
  }

  @Override
  public Object decode(Bytes payload) {
    return MissingTypeIds.readAsDefault(() -> decodeRequest(payload));
  }

  @Override
  public Object decodeResult(Bytes payload) {
    return ApplicationCode.call(() -> read(payload, /* isResult= */ true));
  }

  private Object read(Bytes payload, boolean isResult) {
    if (payload.size() == 0) {
      return Done.done();
    }
    var parts = Parts.of(payload, manifests::decode);
    return isResult
        ? deserializer.readResult(parts.bytes(), parts.serializerId(), parts.manifest())
        : deserializer.read(parts.bytes(), parts.serializerId(), parts.manifest());
  }

  /**
   * Caches the most recently decoded manifest strings, because the commands, events and states of a
   * group usually have only a few types.
   */
  private static final class ManifestCache {
    private static final int MAX_CACHED = 8;

    private record Manifest(byte[] bytes, String text) {}

    /** Replaced as a whole. A lost update only causes another miss. */
    private volatile List<Manifest> cached = List.of();

    String decode(byte[] bytes) {
      for (var manifest : cached) {
        if (Arrays.equals(manifest.bytes(), bytes)) {
          return manifest.text();
        }
      }
      var next = new ArrayList<>(cached);
      if (next.size() == MAX_CACHED) {
        next.removeFirst();
      }
      var manifest = new Manifest(bytes, new String(bytes, StandardCharsets.UTF_8));
      next.add(manifest);
      cached = next;
      return manifest.text();
    }
  }
}
