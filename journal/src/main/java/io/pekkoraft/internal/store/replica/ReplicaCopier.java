package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.persistence.DiskState.CopyProgress;
import java.util.Optional;

/**
 * Copies the data of a replica on this node from another node. The Raft snapshot of an event group
 * (a Raft group that stores a share of the entities) contains none of that data, but identifies the
 * last applied batch of writes. A replica that is new or too far behind to catch up from the log
 * therefore normally needs such a copy before it can install the leader's snapshot.
 *
 * <p>Implementations are thread-safe and never block.
 */
public interface ReplicaCopier {
  /** A copier that does nothing, for a store that has no other nodes to copy from. */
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
   * Requests that data be copied until the replica has at least the given batch. The replica's peer
   * repeats this request each time it postpones a leader's snapshot because the data is behind.
   *
   * @param leader the peer to copy from, unless the copy already has a working source
   */
  void request(Replica replica, PeerId leader, long batch);

  /**
   * Returns the progress of the replica's copy, or empty if no copy is in progress or the copy has
   * caught up with its source.
   */
  Optional<CopyProgress> progressOf(Replica replica);
}
