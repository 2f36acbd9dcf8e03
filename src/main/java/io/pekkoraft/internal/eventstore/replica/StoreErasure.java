package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Waiter;
import java.util.List;

/** The erasures of all replicas of a node. The methods block. */
public record StoreErasure(List<ReplicaErasure> replicas) {
  public void rewrite(Waiter waiter) {
    for (var replica : replicas) {
      waiter.until("the archive to catch up", () -> !replica.hasRetainedWrites());
      waiter.until("a backup to end", replica.whenViewsEnd());
      waiter.until("RocksDB to delete its old files", replica.rewrite());
    }
  }

  public void end() {
    replicas.forEach(ReplicaErasure::end);
  }
}
