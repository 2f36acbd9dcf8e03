package io.pekkoraft;

import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializers;

/**
 * Writes the state of a state machine to a snapshot and reads it again (§7). It uses streams, so
 * that a large state need not be in memory twice.
 */
public interface SnapshotFormat<State> {
  /** Writes {@code state}. The output must not depend on the peer that writes it. */
  void write(State state, OutputStream out) throws IOException;

  /**
   * Reads a state that {@link #write} has written.
   *
   * @throws IOException if the bytes are not a valid state
   */
  State read(InputStream in) throws IOException;

  /**
   * Checks that {@link #read} can read a snapshot that {@link #write} has written. A peer verifies
   * each snapshot of its own state before it discards the entries that the snapshot includes. To
   * find a fault early, a peer also writes and verifies a state of up to 8 MiB in memory: when it
   * starts, after its first command, and then at growing intervals.
   *
   * <p>The default implementation reads a whole state and discards it, which needs as much memory
   * as a restart. Override this method if a state does not fit into memory twice, or if reading a
   * state has side effects, such as creating a file. An implementation can then read the stream
   * piece by piece and compare a checksum.
   *
   * @param written the state that was passed to {@link #write}
   * @throws IOException if the bytes are not a valid state, or not the same state as {@code
   *     written}
   */
  default void verify(State written, InputStream in) throws IOException {
    read(in);
  }

  /**
   * Captures the state for a snapshot. The result is passed to {@link #write} later, on another
   * thread, while the peer applies further commands. The peer is blocked only during this call. The
   * default returns the immutable {@code state} itself. For a state that is stored off-heap, return
   * a view of its current content that later commands do not change. If the result is another
   * object than {@code state}, the peer assumes that commands change the state in place.
   */
  default State freeze(State state) {
    return state;
  }

  /**
   * Releases the resources of {@code frozen}, a result of {@link #freeze}. Called when the frozen
   * state is no longer needed, whether it was written or not. The default does nothing.
   */
  default void release(State frozen) {}

  /**
   * A digest of the state, by which peers detect that their states have diverged. Equal states must
   * have the same digest on every peer and in every JVM, whether they come from a snapshot or from
   * commands. Called on another thread, with the object that {@link #freeze} has returned.
   *
   * <p>An implementation whose output depends only on the content of the state can return {@link
   * #digestOfBytes}. Do not use that method if {@link #write} iterates over a {@code HashMap} or a
   * {@code Set.of}, because the iteration order can differ between peers.
   *
   * @param maxSize the maximum number of bytes of the state to read
   * @return the digest; empty if the state is larger than {@code maxSize}, or if the format does
   *     not support digests (the default). A state without a digest is not compared
   */
  default OptionalLong digest(State frozen, long maxSize) throws IOException {
    return OptionalLong.empty();
  }

  /** A {@link #digest} of the output of {@link #write}. */
  default OptionalLong digestOfBytes(State frozen, long maxSize) throws IOException {
    return StateDigest.ofBytes(out -> write(frozen, out), maxSize);
  }

  /**
   * A format that writes the state as one object, with the serializer that Pekko's configuration
   * names for it. If that serializer uses Jackson, {@link #verify} also refuses a snapshot that
   * reads back as a different state.
   */
  static <State> SnapshotFormat<State> serialized(Serialization serialization) {
    return new SnapshotFormat<>() {
      @Override
      public void write(State state, OutputStream out) throws IOException {
        var serializer = serialization.findSerializerFor(state);
        var data = new DataOutputStream(out);
        data.writeInt(serializer.identifier());
        data.writeUTF(Serializers.manifestFor(serializer, state));
        data.write(serialization.serialize(state).get());
        data.flush();
      }

      @Override
      public void verify(State written, InputStream in) throws IOException {
        RoundTrip.requireSameState(serialization.findSerializerFor(written), written, read(in));
      }

      @Override
      public OptionalLong digest(State state, long maxSize) throws IOException {
        return StateDigest.of(serialization, state, maxSize);
      }

      @Override
      @SuppressWarnings("unchecked") // The manifest that write() stored identifies the type.
      public State read(InputStream in) throws IOException {
        var data = new DataInputStream(in);
        var serializerId = data.readInt();
        var manifest = data.readUTF();
        var result =
            CborValueSerializer.of(serialization)
                .deserialize(data.readAllBytes(), serializerId, manifest);
        if (result.isFailure()) {
          var reason = result.failed().get();
          throw new IOException(
              "The state in the snapshot can't be read (serializer "
                  + serializerId
                  + ", manifest \""
                  + PrintableText.line(manifest)
                  + "\"): "
                  + reason
                  + ". Check that the application's classes and serializers are present.",
              reason);
        }
        return (State) result.get();
      }
    };
  }
}
