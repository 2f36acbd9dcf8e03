package io.pekkoraft.internal.store.replica;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Records the first failure of a component that cannot recover and must be replaced, such as a
 * replica's open database after a failed write. Once the latch has failed, it rejects all further
 * guarded operations, so that nothing builds on writes that may have been lost. This class is
 * thread-safe.
 */
final class FailureLatch {
  private final AtomicReference<StoreException> first = new AtomicReference<>();
  private volatile Consumer<StoreException> listener = cause -> {};

  /**
   * Sets the listener for the first failure, replacing any previous listener. If the latch has
   * already failed, the new listener is called immediately. The listener must not block.
   */
  void onFailure(Consumer<StoreException> newListener) {
    listener = newListener;
    if (hasFailed()) {
      newListener.accept(first.get());
    }
  }

  /**
   * Records a failure, and notifies the listener if this is the first failure. Returns {@code e} as
   * a {@link StoreException} for the caller to throw.
   */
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

  /**
   * Runs an operation, or throws a {@link StoreException} if the latch has already failed. Any
   * exception from the operation fails the latch permanently.
   */
  void guard(Runnable operation) {
    requireWorking();
    try {
      operation.run();
    } catch (RuntimeException | Error e) {
      throw fail(e);
    }
  }
}
