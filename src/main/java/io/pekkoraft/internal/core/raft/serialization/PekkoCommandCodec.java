package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.util.ClassUtil;
import io.pekkoraft.Command;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.digest.UndeclaredTypes;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.jackson.MissingTypeIds;
import io.pekkoraft.internal.core.common.jackson.SmallValues;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PartialHandler;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.CommandShape;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;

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
  private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES;

  private final Serialization serialization;
  private final Deserializer deserializer;
  private final CborValueSerializer valueSerializer;
  private final KnownClasses known;
  private final UndeclaredTypes undeclared;
  private final boolean isRelease030;

  /**
   * The fields of a non-empty payload. Code that has no actor system, such as the command-line
   * tool, can use this record to inspect a payload without deserializing it.
   */
  public record Parts(int serializerId, String manifest, byte[] bytes) {
    public static Parts of(Bytes payload) {
      var in = payload.buffer();
      var serializerId = in.getInt();
      var manifest = new byte[Short.toUnsignedInt(in.getShort())];
      in.get(manifest);
      var bytes = new byte[in.remaining()];
      in.get(bytes);
      return new Parts(serializerId, new String(manifest, StandardCharsets.UTF_8), bytes);
    }
  }

  public PekkoCommandCodec(Serialization serialization) {
    this(serialization, false);
  }

  private PekkoCommandCodec(Serialization serialization, boolean isRelease030) {
    this.serialization = serialization;
    this.deserializer = Deserializer.of(serialization);
    this.valueSerializer = deserializer.declaredResults().serializer();
    this.known = deserializer.knownClasses();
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

  /**
   * Serializes and checks a command on its sender's thread. A command that fails is returned
   * unchanged, so that the leader or the transport rejects and counts it like any other command.
   *
   * @param isForLocalPeer whether to add the deserialized copy that the leader needs
   */
  public <R> Command<R> serialize(Command<R> command, boolean isForLocalPeer) {
    try {
      return new SerializedCommand<>(
          command.getClass(),
          isForLocalPeer ? encodeProposal(command) : new Encoded(encodeRequest(command), null));
    } catch (ApplicationFailure reportedLater) {
      return command;
    }
  }

  /**
   * Prepares a command from another process for the local leader. The received bytes enter the log
   * only if this node writes the same bytes. A sender with a newer class may have added a field
   * that this node ignores, and a replay after an upgrade would then apply a different command.
   *
   * @param command what {@link #decodeRequest} has returned for {@code received}
   */
  public <R> Command<R> serializeReceived(Command<R> command, Bytes received) {
    try {
      if (known.hasRoundTripped(command.getClass())
          && valueSerializer.losslessTypes().isKept(command)) {
        var own = encode(command);
        if (own.equals(received)) { // Then the command is its own read-back.
          return new SerializedCommand<>(command.getClass(), new Encoded(own, command));
        }
      }
    } catch (ApplicationFailure | StackOverflowError reportedLater) {
      return command;
    }
    return serialize(command, /* isForLocalPeer= */ true);
  }

  @Override
  public @Nullable Object readBack(Bytes payload) {
    var isOwnType =
        ApplicationCode.call(() ->
            serialization.serializerByIdentity().apply(payload.buffer().getInt())
                instanceof ManifestSerializer);
    return isOwnType ? null : decode(payload);
  }

  @Override
  public Optional<String> changeOfTimer(Object command, Encoded encoded) {
    return ApplicationCode.call(() ->
        RoundTrip.changeOfTimer(
            serialization.findSerializerFor(command), command, encoded.readBack()));
  }

  @Override
  public boolean lacksSerializer(Class<?> type) {
    return !valueSerializer.hasBindingForClass(type);
  }

  @Override
  public Bytes headerOf(Bytes payload) {
    if (payload.size() == 0) {
      return payload;
    }
    var at = payload.offset() + Integer.BYTES;
    var manifestBytes = (payload.array()[at] & 0xFF) << 8 | (payload.array()[at + 1] & 0xFF);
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
    return request instanceof SerializedCommand<?> serialized
        ? serialized.bytes()
        : encode(request, false, true).bytes();
  }

  /**
   * Deserializes the output of {@link #encodeRequest}. Unlike {@link #decode}, this method does not
   * take a {@linkplain MissingTypeIds missing type id} for the default type.
   */
  public Object decodeRequest(Bytes payload) {
    try {
      return read(payload, /* isResult= */ false);
    } catch (Throwable thrown) {
      throw ApplicationCode.failure(thrown);
    }
  }

  @Override
  public Bytes encodeResult(Object result, Class<?> request) {
    if (isRelease030 || result instanceof Done) {
      return encode(result);
    }
    var primitive = deserializer.primitiveResults().tryWrite(result);
    if (primitive != null) {
      return primitive;
    }
    var results = deserializer.declaredResults();
    if (!ApplicationCode.call(() -> results.isNeededFor(result, request))) {
      return encodeOutput(result);
    }
    return ApplicationCode.call(() -> {
      var serializer = results.serializer();
      var manifest = DeclaredResults.manifestOf(request);
      var bytes = results.write(result, request);
      var payload = payloadOf(header(serializer.identifier(), manifest), bytes);
      deserializer.warnIfChanged(result, serializer, () -> read(payload, /* isResult= */ true));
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
   * Returns true if serializing and deserializing the value is certain to succeed, and to yield a
   * value that behaves in the same way.
   */
  public boolean isSameAsItsCopy(Object value) {
    // The size comes first, because the other check walks the whole value, which may be cyclic.
    return known.hasRoundTripped(value.getClass())
        && SmallValues.isSmallAndImmutable(value)
        && valueSerializer.losslessTypes().isKept(value);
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
    try {
      return JacksonSerializers.withActorRefs(
          serialization.system(), () -> write(value, mustReadBack, mustBeKept));
    } catch (Throwable thrown) {
      throw ApplicationCode.failure(thrown);
    }
  }

  private Encoded write(Object value, boolean mustReadBack, boolean mustBeKept) throws IOException {
    if (value instanceof Done) {
      return new Encoded(Bytes.EMPTY, value);
    }
    var direct = isRelease030 ? null : known.tryWrite(value);
    var serializer = direct == null ? serializerOf(value) : valueSerializer;
    var payload = direct == null ? writeWithPekko(serializer, value) : direct;
    var copy = mustReadBack ? requireReadable(serializer, payload) : null;
    if (mustBeKept && serializer instanceof CborValueSerializer) {
      RoundTrip.requireKept(
          serializer, value, () -> mustReadBack ? copy : read(payload, /* isResult= */ false));
    } else {
      deserializer.warnIfChanged(value, serializer, () -> read(payload, /* isResult= */ true));
    }
    return new Encoded(payload, copy);
  }

  private Serializer serializerOf(Object value) {
    var serializer = serialization.findSerializerFor(value);
    return isRelease030 && serializer instanceof CborValueSerializer current
        ? current.predecessor(serialization)
        : serializer;
  }

  private Bytes writeWithPekko(Serializer serializer, Object value) {
    if (!(serializer instanceof CborValueSerializer || serializer instanceof ManifestSerializer)) {
      deserializer.requireUsableRefs(value);
    }
    var header = header(serializer.identifier(), Serializers.manifestFor(serializer, value));
    if (header.length - PREFIX_BYTES > MAX_MANIFEST_BYTES) {
      throw new IllegalArgumentException(
          "The manifest of "
              + value.getClass().getName()
              + " must have at most "
              + MAX_MANIFEST_BYTES
              + " bytes, but its serializer returned "
              + (header.length - PREFIX_BYTES)
              + ".");
    }
    var payload = payloadOf(header, serializer.toBinary(value));
    if (serializer instanceof CborValueSerializer) {
      known.written(value.getClass(), header);
    }
    return payload;
  }

  private @Nullable Object requireReadable(Serializer serializer, Bytes payload) {
    if (isRelease030) {
      var parts = Parts.of(payload);
      return deserializer.requireReadableInRelease030(parts.bytes(), serializer, parts.manifest());
    }
    return serializer instanceof ManifestSerializer ? null : read(payload, /* isResult= */ false);
  }

  /** Returns the part of a payload that precedes the output of the serializer. */
  static byte[] header(int serializerId, String manifest) {
    var text = manifest.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(PREFIX_BYTES + text.length)
        .putInt(serializerId)
        .putShort((short) text.length)
        .put(text)
        .array();
  }

  private static Bytes payloadOf(byte[] header, byte[] bytes) {
    return Bytes.wrap(
        ByteBuffer.allocate(header.length + bytes.length).put(header).put(bytes).array());
  }

  @Override
  public Object decode(Bytes payload) {
    return MissingTypeIds.readAsDefault(() -> decodeRequest(payload));
  }

  @Override
  public Object decodeResult(Bytes payload) {
    try {
      var primitive = deserializer.primitiveResults().tryRead(payload);
      return primitive == null ? read(payload, /* isResult= */ true) : primitive;
    } catch (Throwable thrown) {
      throw ApplicationCode.failure(thrown);
    }
  }

  private Object read(Bytes payload, boolean isResult) {
    if (payload.size() == 0) {
      return Done.done();
    }
    var value = known.tryRead(payload);
    return value == null ? readWithPekko(payload, isResult) : value;
  }

  private Object readWithPekko(Bytes payload, boolean isResult) {
    var parts = Parts.of(payload);
    return isResult
        ? deserializer.readResult(parts.bytes(), parts.serializerId(), parts.manifest())
        : deserializer.read(parts.bytes(), parts.serializerId(), parts.manifest());
  }
}
