package io.pekkoraft;

import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;

/**
 * The default snapshot format for a state whose class cannot implement {@link CborSerializable},
 * such as the map in {@code StateMachine<Map<String, Phase>>}. Such a class usually has no
 * serializer binding, and its runtime class does not reveal the types of its elements. This format
 * therefore serializes the state as CBOR according to the type argument that the state machine
 * declares. If the state's class does have a binding, such as Pekko's own binding for {@code Long},
 * the bound serializer is used instead.
 */
final class DeclaredStateFormat<State> implements SnapshotFormat<State> {
  /**
   * The bytes at the start of a snapshot that was written with the declared type. They have the
   * same layout as the header of {@link SnapshotFormat#serialized} (serializer id and manifest),
   * with the manifest "*", which cannot be the name of a class. The snapshot does not name the
   * state machine's class, so that class can be renamed.
   */
  private static final byte[] HEADER =
      ByteBuffer.allocate(Integer.BYTES + Short.BYTES + 1)
          .putInt(CborValueSerializer.IDENTIFIER)
          .putShort((short) 1)
          .put((byte) '*')
          .array();

  private final Serialization serialization;
  private final CborValueSerializer serializer;
  private final DeclaredType type;
  private final SnapshotFormat<State> withBinding;

  private DeclaredStateFormat(Serialization serialization, DeclaredType type) {
    this.serialization = serialization;
    this.serializer = CborValueSerializer.of(serialization);
    this.type = type;
    this.withBinding = SnapshotFormat.serialized(serialization);
  }

  /**
   * Returns the default snapshot format for {@code machine}. If the declared state type is a
   * collection, a map, an array, an optional value, an enum or a JDK class other than {@code
   * Object}, the result is a {@code DeclaredStateFormat}. For any other state class, the result is
   * {@link SnapshotFormat#serialized}, which requires a serializer binding. Such a class is
   * deliberately not serialized by its declared type, because Pekko applies Jackson migrations only
   * to classes that have a binding.
   */
  static <S> SnapshotFormat<S> of(Serialization serialization, StateMachine<S> machine) {
    var type =
        CborValueSerializer.of(serialization).declaredType(machine.getClass(), StateMachine.class);
    return type.isBuiltIn()
        ? new DeclaredStateFormat<>(serialization, type)
        : SnapshotFormat.serialized(serialization);
  }

  @Override
  public void write(State state, OutputStream out) throws IOException {
    if (serializer.hasBinding(state)) {
      withBinding.write(state, out);
    } else {
      out.write(HEADER);
      out.write(serializer.write(state, type));
    }
  }

  @Override
  @SuppressWarnings("unchecked") // The serializer reads the declared type, which is State.
  public State read(InputStream in) throws IOException {
    var header = in.readNBytes(HEADER.length);
    return Arrays.equals(header, HEADER)
        ? StateDigest.restored(
            (State) serializer.read(in.readAllBytes(), type),
            state -> digest(state, Long.MAX_VALUE))
        : withBinding.read(new SequenceInputStream(new ByteArrayInputStream(header), in));
  }

  @Override
  public void verify(State written, InputStream in) throws IOException {
    if (serializer.hasBinding(written)) {
      withBinding.verify(written, in);
    } else {
      RoundTrip.requireSame(serializer, written, read(in));
    }
  }

  @Override
  public OptionalLong digest(State state, long maxSize) throws IOException {
    return serializer.hasBinding(state)
        ? withBinding.digest(state, maxSize)
        : StateDigest.of(serialization, type, state, maxSize);
  }
}
