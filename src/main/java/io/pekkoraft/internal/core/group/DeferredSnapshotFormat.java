package io.pekkoraft.internal.core.group;

import io.pekkoraft.SnapshotFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates a snapshot format at its first use, so that the application's code does not run on the
 * thread of the starting peer.
 */
final class DeferredSnapshotFormat<State> implements SnapshotFormat<State> {
  private final Supplier<SnapshotFormat<State>> factory;
  private @Nullable SnapshotFormat<State> created;

  DeferredSnapshotFormat(Supplier<SnapshotFormat<State>> factory) {
    this.factory = factory;
  }

  private synchronized SnapshotFormat<State> format() {
    if (created == null) {
      created = factory.get();
    }
    return created;
  }

  @Override
  public void write(State state, OutputStream out) throws IOException {
    format().write(state, out);
  }

  @Override
  public State read(InputStream in) throws IOException {
    return format().read(in);
  }

  @Override
  public void verify(State written, InputStream in) throws IOException {
    format().verify(written, in);
  }

  @Override
  public OptionalLong digest(State frozen, long maxSize) throws IOException {
    return format().digest(frozen, maxSize);
  }

  @Override
  public State freeze(State state) {
    return format().freeze(state);
  }

  @Override
  public void release(State frozen) {
    format().release(frozen);
  }
}
