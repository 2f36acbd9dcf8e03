package io.pekkoraft.internal.core.group;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.digest.StateDigest;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.persistence.TrialSnapshot;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Wraps the snapshot format of an application's state machine. Each call goes through {@link
 * ApplicationCode}, which turns a failure of the application's code into an {@link
 * ApplicationFailure}.
 */
record GuardedSnapshotFormat<State>(SnapshotFormat<State> format) implements SnapshotFormat<State> {
  /**
   * Returns the wrapped snapshot format of a state machine, after testing that the format can write
   * the empty state and read it back. The test reveals a faulty format before the peer starts.
   *
   * @throws IllegalArgumentException if the empty state cannot be restored from a snapshot
   */
  static <S> GuardedSnapshotFormat<S> of(ActorSystem<?> system, StateMachine<S> machine) {
    var serialization = SerializationExtension.get(system);
    var format =
        new GuardedSnapshotFormat<>(
            ApplicationCode.call(() -> machine.snapshotFormat(serialization)));
    var emptyState = format.freeze(ApplicationCode.call(machine::emptyState));
    try {
      TrialSnapshot.verify(format, emptyState, Long.MAX_VALUE);
    } catch (RoundTripException e) {
      throw new IllegalArgumentException(
          "The empty state can't be restored from a snapshot: " + e.getMessage(), e);
    } finally {
      format.release(emptyState);
    }
    return format;
  }

  /**
   * Calls a method of the application's format. An {@link IOException} or {@link SnapshotException}
   * is rethrown unwrapped, because the snapshot streams throw these exceptions when the disk fails,
   * which is not a failure of the application.
   */
  private static <T> T call(ApplicationCode.Call<T> code) throws IOException {
    try {
      return ApplicationCode.call(code);
    } catch (ApplicationFailure failure) {
      if (failure.getCause() instanceof IOException io) {
        throw io;
      }
      if (failure.getCause() instanceof SnapshotException disk) {
        throw disk;
      }
      throw failure;
    }
  }

  @Override
  public void write(State state, OutputStream out) throws IOException {
    call(() -> {
      format.write(state, out);
      return null;
    });
  }

  @Override
  public State read(InputStream in) throws IOException {
    return call(() -> format.read(in));
  }

  @Override
  public void verify(State written, InputStream in) throws IOException {
    call(() -> {
      format.verify(written, in);
      return null;
    });
  }

  @Override
  public OptionalLong digest(State frozen, long maxSize) throws IOException {
    StateDigest.computedBy(format.getClass());
    return call(() -> format.digest(frozen, maxSize));
  }

  @Override
  public State freeze(State state) {
    return ApplicationCode.call(() -> format.freeze(state));
  }

  @Override
  public void release(State frozen) {
    ApplicationCode.call(() -> {
      format.release(frozen);
      return null;
    });
  }
}
