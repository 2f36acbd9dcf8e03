package io.pekkoraft.internal.core.group;

import io.pekkoraft.LocalState;
import io.pekkoraft.LogIndex;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/** A {@link LocalState} that is released at most once. Thread-safe. */
@NullMarked
final class FrozenState<S> implements LocalState<S> {
  private final S state;
  private final LogIndex index;
  private final Runnable release;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  FrozenState(S state, LogIndex index, Runnable release) {
    this.state = state;
    this.index = index;
    this.release = release;
  }

  @Override
  public S state() {
    if (isClosed.get()) {
      throw new IllegalStateException("The local state at index " + index + " is closed.");
    }
    return state;
  }

  @Override
  public LogIndex index() {
    return index;
  }

  @Override
  public void close() {
    if (!isClosed.getAndSet(true)) {
      release.run();
    }
  }
}
