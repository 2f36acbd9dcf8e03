package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.function.Supplier;

/**
 * Thrown if the event store on this node cannot serve a request, for example because the disk has
 * failed or the replica has been removed. A replica on another node may still be able to serve the
 * request.
 */
public final class StoreException extends DiskState.Unavailable {
  private static final long serialVersionUID = 1L;

  public StoreException(String message) {
    super(message, null);
  }

  StoreException(String message, Throwable cause) {
    super(message, cause);
  }

  static StoreException of(Throwable e) {
    if (e instanceof StoreException known) {
      return known;
    }
    return new StoreException(
        e instanceof StorageEngine.Failure ? e.getMessage() : "The event store failed: " + e, e);
  }

  /**
   * Runs an operation and returns its result. A {@code StorageEngine.Failure} is rethrown as a
   * {@code StoreException}.
   */
  static <T> T translating(Supplier<T> operation) {
    try {
      return operation.get();
    } catch (StorageEngine.Failure e) {
      throw of(e);
    }
  }

  static void translating(Runnable operation) {
    try {
      operation.run();
    } catch (StorageEngine.Failure e) {
      throw of(e);
    }
  }

  public boolean isDamage() {
    return ExceptionCauses.of(this).stream().anyMatch(StorageEngine.Damaged.class::isInstance);
  }
}
