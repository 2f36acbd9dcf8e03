package io.pekkoraft.internal.store.replica;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Holds the batches that have been applied from the Raft log, but have not yet been written to the
 * database of a {@link Replica}. A batch is an atomic set of puts and deletes that a Raft group has
 * committed. The queue lets the replica's peer (its member of the Raft group) apply batches without
 * waiting for the disk. While the queue is full, the peer applies no further batches, which bounds
 * the memory for the batches. This class is thread-safe.
 */
final class BatchQueue {
  /** The approximate number of heap bytes that a queued batch uses in addition to its mutations. */
  private static final int BATCH_OVERHEAD = 200;

  private final LongSupplier maxBytes;
  private final Set<Producer> paused = new LinkedHashSet<>();
  private List<Queued> batches = new ArrayList<>();
  private volatile long bytes;

  /**
   * A batch that is waiting to be written.
   *
   * @param source the peer's connection to the replica, through which the batch was added
   * @param fence the state of the group's state machine after the batch. This state contains the
   *     batch's number
   */
  record Queued(ReplicaBinding source, Fence fence, Mutations mutations) {}

  /** A source of batches that stops adding batches while the queue is full. */
  interface Producer {
    /**
     * Called when a queue that was full has been emptied, so that the producer can resume. This
     * method must not block.
     */
    void caughtUp();
  }

  BatchQueue(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a batch, even if the queue is full. Returns true if the queue was empty before, in which
   * case the caller must schedule a write.
   */
  synchronized boolean add(Queued batch) {
    batches.add(batch);
    bytes += batch.mutations().size() + BATCH_OVERHEAD;
    return batches.size() == 1;
  }

  /**
   * Returns true if the queue is full. In that case, {@code source} is notified through {@link
   * Producer#caughtUp} when the queue is emptied.
   */
  boolean isFullFor(Producer source) {
    return bytes >= maxBytes.getAsLong() && pause(source);
  }

  private synchronized boolean pause(Producer source) {
    if (bytes < maxBytes.getAsLong()) {
      return false;
    }
    paused.add(source);
    return true;
  }

  synchronized List<Queued> takeAll() {
    var taken = batches;
    batches = new ArrayList<>();
    bytes = 0;
    paused.forEach(Producer::caughtUp);
    paused.clear();
    return taken;
  }
}
