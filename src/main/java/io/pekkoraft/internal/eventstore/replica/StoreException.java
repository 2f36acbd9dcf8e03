package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.persistence.DiskState;

/** The event store of this node cannot serve a request. Another replica may be able to. */
public final class StoreException extends DiskState.Unavailable {
  private static final long serialVersionUID = 1L;

  public StoreException(String message) {
    super(message, null);
  }

  StoreException(String message, Throwable cause) {
    super(message, cause);
  }

  public boolean isDamage() {
    return Causes.of(this).stream().anyMatch(StorageEngine.Damaged.class::isInstance);
  }
}
