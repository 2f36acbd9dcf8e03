package io.pekkoraft.internal.store.replica;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Remembers the first failure of something that can't recover, and is replaced instead.
 * Thread-safe.
 */
final class FailureLatch {
  private final AtomicReference<StoreException> first = new AtomicReference<>();
  private volatile Consumer<StoreException> listener = cause -> {};

  /** Replaces the listener, which must not block. It is also told of an earlier failure. */
  void onFailure(Consumer<StoreException> newListener) {
    listener = newListener;
    if (hasFailed()) {
      newListener.accept(first.get());
    }
  }

  /** Returns the exception for the caller to throw. */
  StoreException fail(Throwable e) {
    var cause = StoreException.of(e);
    if (first.compareAndSet(null, cause)) {
      listener.accept(cause);
    }
    return cause;
  }

  boolean hasFailed() {
    return first.get() != null;
  }

  void requireWorking() {
    if (hasFailed()) {
      throw new StoreException(first.get().getMessage(), first.get());
    }
  }

  /** Runs an operation, unless an earlier one has failed. Any exception is final. */
  void guard(Runnable operation) {
    requireWorking();
    try {
      operation.run();
    } catch (RuntimeException | Error e) {
      throw fail(e);
    }
  }
}
