package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import org.jspecify.annotations.Nullable;

/** Serializes the application's objects, such as commands and results. */
public interface CommandCodec {
  /**
   * @throws ApplicationFailure when the value has no serializer, or its serializer fails
   */
  Bytes encode(Object value);

  /**
   * Serializes the result of a command or query. Unlike other values, a result needs no serializer
   * binding, because the class of its request declares its type.
   *
   * @param request the class of the command or query
   * @throws ApplicationFailure when the result can't be serialized
   */
  default Bytes encodeResult(Object result, Class<?> request) {
    return encode(result);
  }

  /**
   * @throws ApplicationFailure when the bytes cannot be deserialized
   */
  Object decode(Bytes payload);

  /**
   * Deserializes the output of {@link #encodeResult}, which {@link #decode} may reject.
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
  default Bytes encodeReadable(Object value) {
    return encodeAndReadBack(value).bytes();
  }

  /** Like {@link #encodeReadable}, but also returns what the check has read. */
  default Encoded encodeAndReadBack(Object value) {
    var bytes = encode(value);
    return new Encoded(bytes, decode(bytes));
  }

  /**
   * Returns a codec that encodes exactly as version 0.3.0 did: it writes {@code CborSerializable}
   * with Pekko's {@code jackson-cbor}, and rejects every value that has no serializer binding. An
   * entry of that version must have the same effect when it is replayed.
   */
  default CommandCodec asInRelease030() {
    return this;
  }

  /**
   * @param readBack the value that {@code bytes} decode to; null if they needed no check
   */
  record Encoded(Bytes bytes, @Nullable Object readBack) {}
}
