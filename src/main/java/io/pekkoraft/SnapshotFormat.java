package io.pekkoraft;

import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.jackson.MissingTypeIds;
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
 * Writes the state of a {@link StateMachine} to a snapshot and reads it back (§7). Each peer
 * (member of the Raft group) takes snapshots so that it can discard old log entries. To replace the
 * default format, override {@link StateMachine#snapshotFormat}. The methods use streams, so that a
 * large state does not have to be in memory twice.
 */
public interface SnapshotFormat<State> {
  /**
   * Writes {@code state}. Every peer must be able to read the output and obtain the same state,
   * because a leader may send its snapshot to other peers.
   */
  void write(State state, OutputStream out) throws IOException;

  /**
   * Reads a state that {@link #write} has written.
   *
   * @throws IOException if the bytes are not a valid state
   */
  State read(InputStream in) throws IOException;

  /**
   * Checks that {@link #read} can read a snapshot that {@link #write} has written. A peer verifies
   * each snapshot of its own state before it discards the log entries that the snapshot covers. To
   * detect a faulty format early, a peer also writes and verifies states in memory. It checks the
   * empty state when it starts. It checks its current state after its first command and then at
   * growing intervals, provided that this state is no larger than 8 MiB.
   *
   * <p>The default implementation reads the whole state and discards it, which needs as much memory
   * as a restart. Override this method if the state does not fit into memory twice, or if reading a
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
   * thread, while the peer applies further commands. Commands wait only during this call.
   *
   * <p>The default implementation returns {@code state} itself, which is correct for an immutable
   * state. For a state that is stored off-heap, return a view of its current content that later
   * commands do not change.
   *
   * <p>The result also determines what happens if a command fails with an I/O error or an error of
   * the JVM (such as {@code OutOfMemoryError}). Normally, the peer retries the command. If the
   * result is a different object from {@code state}, the peer assumes that commands change the
   * state in place. The failed command may have left such a state partly changed, so the peer
   * restarts instead.
   */
  default State freeze(State state) {
    return state;
  }

  /**
   * Releases the resources of {@code frozen}, which {@link #freeze} has returned. The peer calls
   * this method when it no longer needs the frozen state, whether or not the state was written. If
   * the peer stops before it has begun to use the frozen state, it may omit the call. The default
   * implementation does nothing.
   */
  default void release(State frozen) {}

  /**
   * Returns a digest of the state. The peers compare their digests to detect that their states have
   * diverged. Equal states must have the same digest on every peer and in every JVM, whether they
   * were read from a snapshot or produced by commands. The peer calls this method on a background
   * thread, with the object that {@link #freeze} has returned.
   *
   * <p>Peers do not compare their digests while they run releases that differ in the fields of the
   * state's classes, or in the code of this format or of the application's classes that it calls,
   * except for the state machine itself. If a release changes the digest in any other way, for
   * example through a library, it must also change this format's class.
   *
   * <p>If the output of {@link #write} depends only on the content of the state, an implementation
   * can return {@link #digestOfBytes}. Do not use that method if {@link #write} iterates over a
   * {@code HashMap} or a {@code Set.of}, because the iteration order can differ between peers.
   *
   * @param maxSize the maximum number of bytes of the state to read
   * @return the digest, or empty if the state is larger than {@code maxSize} or the format does not
   *     support digests (the default). A state without a digest is not compared
   */
  default OptionalLong digest(State frozen, long maxSize) throws IOException {
    return OptionalLong.empty();
  }

  /**
   * Computes a digest of the bytes that {@link #write} produces, for use in an implementation of
   * {@link #digest}.
   */
  default OptionalLong digestOfBytes(State frozen, long maxSize) throws IOException {
    return StateDigest.ofBytes(out -> write(frozen, out), maxSize);
  }

  /**
   * Returns a format that writes the state as one object, using the serializer that Pekko's
   * configuration binds to the state's class. If that serializer uses Jackson, {@link #verify} also
   * rejects a snapshot that is read back as a different state. If the application has bound the
   * class to a Jackson serializer itself, instead of implementing {@code CborSerializable}, some
   * differences in collections only cause a warning.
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
        RoundTrip.requireSameState(serialization.findSerializerFor(written), written, parse(in));
      }

      @Override
      public OptionalLong digest(State state, long maxSize) throws IOException {
        return StateDigest.of(serialization, state, maxSize);
      }

      @Override
      public State read(InputStream in) throws IOException {
        return StateDigest.restored(parse(in), state -> digest(state, Long.MAX_VALUE));
      }

      @SuppressWarnings("unchecked") // The manifest that write() stored identifies the type.
      private State parse(InputStream in) throws IOException {
        var data = new DataInputStream(in);
        var serializerId = data.readInt();
        var manifest = data.readUTF();
        var result =
            MissingTypeIds.readAsDefault(() ->
                CborValueSerializer.of(serialization)
                    .deserialize(data.readAllBytes(), serializerId, manifest));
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
