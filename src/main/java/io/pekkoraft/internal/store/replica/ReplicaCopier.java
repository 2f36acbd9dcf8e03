package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import java.util.Optional;

/** Fetches the data of a node's replicas from other nodes. Thread-safe, and never blocks. */
public interface ReplicaCopier {
  /** For a store that has no other nodes. */
  ReplicaCopier NONE =
      new ReplicaCopier() {
        @Override
        public void request(Replica replica, PeerId leader, long batch) {}

        @Override
        public Optional<CopyProgress> progressOf(Replica replica) {
          return Optional.empty();
        }
      };

  /**
   * Brings a replica to at least this batch. Its peer repeats the request for as long as it waits.
   *
   * @param leader becomes the source, unless the copy has one that works
   */
  void request(Replica replica, PeerId leader, long batch);

  /** Empty unless a copy is under way and has not yet caught up with its source. */
  Optional<CopyProgress> progressOf(Replica replica);
}
