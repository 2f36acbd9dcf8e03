package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PartialHandler;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serializes and deserializes the application's objects, such as commands and results. This
 * interface keeps the rules in this package independent of Pekko Serialization, which the
 * implementation {@code PekkoCommandCodec} uses.
 */
public interface CommandCodec {
  /**
   * Serializes a value.
   *
   * @throws ApplicationFailure if the value has no serializer, or its serializer fails
   */
  Bytes encode(Object value);

  /**
   * Serializes the result of a command or query. Unlike other values, a result needs no serializer
   * binding, because the class of the command or query declares the result's type, which tells the
   * receiver how to deserialize it.
   *
   * @param request the class of the command or query
   * @throws ApplicationFailure if the result cannot be serialized, or would be deserialized as a
   *     different value
   */
  default Bytes encodeResult(Object result, Class<?> request) {
    return encode(result);
  }

  /** Like {@link #encode}, but rejects a value that subscribers would receive changed. */
  default Bytes encodePublished(Object value) {
    return encode(value);
  }

  /**
   * Deserializes the output of {@link #encode}.
   *
   * @throws ApplicationFailure if the bytes cannot be deserialized
   */
  Object decode(Bytes payload);

  /**
   * Deserializes the output of {@link #encodeResult}. {@link #decode} may reject that output,
   * because it does not accept a result that was written without a serializer binding.
   *
   * @throws ApplicationFailure when the bytes cannot be deserialized
   */
  default Object decodeResult(Bytes payload) {
    return decode(payload);
  }

  /**
   * Serializes a value and checks that it can be deserialized. Use this method if the bytes may
   * become the only copy of the value.
   *
   * @throws ApplicationFailure when the value cannot be serialized or deserialized
   */
  default Encoded encodeAndReadBack(Object value) {
    var bytes = encode(value);
    return new Encoded(bytes, decode(bytes));
  }

  /**
   * Like {@link #encodeAndReadBack}, but for a command that is not in the log yet. The command is
   * also rejected if it would be deserialized as a different value.
   */
  default Encoded encodeProposal(Object command) {
    return encodeAndReadBack(command);
  }

  /**
   * Checks that a serialized command can be deserialized, and returns the copy as in {@link
   * Encoded#readBack}.
   *
   * @throws ApplicationFailure if the bytes cannot be deserialized
   */
  default @Nullable Object readBack(Bytes payload) {
    return decode(payload);
  }

  /**
   * Describes how serialization has changed the command of a timer, or returns empty if it has not.
   *
   * @param encoded the result of {@link #encodeAndReadBack}
   */
  default Optional<String> changeOfTimer(Object command, Encoded encoded) {
    return Optional.empty();
  }

  /** Returns true if no serializer is bound to {@code type}. */
  default boolean lacksSerializer(Class<?> type) {
    return false;
  }

  /** Returns the part of a serialized command that names its serializer and its class. */
  default Bytes headerOf(Bytes payload) {
    return Bytes.EMPTY;
  }

  /** Returns the classes in a command that the declaration of its class does not mention. */
  default Set<Class<?>> undeclaredTypesIn(Object command) {
    return Set.of();
  }

  /**
   * Returns the {@link CommandShape} of a serialized command, or empty if the command cannot be
   * deserialized.
   */
  default Optional<Long> shapeOf(Bytes payload, PartialHandler handler) {
    try {
      return Optional.of(CommandShape.of(0, handler.supports(decode(payload))));
    } catch (ApplicationFailure e) {
      return Optional.empty();
    }
  }

  /**
   * Returns a codec that encodes exactly as release 0.3.0 of this library did: it writes {@code
   * CborSerializable} values with Pekko's {@code jackson-cbor} serializer, and requires a
   * serializer binding even for results.
   *
   * <p>Applying a log entry can serialize values, such as the command's result, and a failure to do
   * so can change the outcome. The entries that a leader of release 0.3.0 appended are therefore
   * applied with this codec, so that a replay has the same outcome as the original run.
   */
  default CommandCodec asInRelease030() {
    return this;
  }

  /**
   * The cause of the {@link ApplicationFailure} for a result or a published value that would be
   * deserialized as a different value. The message starts with the class, and names the field.
   */
  final class ChangedValueException extends RuntimeException {
    public ChangedValueException(Exception difference) {
      super(difference.getMessage(), difference);
    }
  }

  /**
   * A serialized value, together with the result of deserializing it again.
   *
   * @param readBack the object that was deserialized from {@code bytes}, or null if the bytes
   *     needed no check
   */
  record Encoded(Bytes bytes, @Nullable Object readBack) {}
}
