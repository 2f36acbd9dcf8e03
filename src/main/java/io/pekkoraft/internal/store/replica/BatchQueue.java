package io.pekkoraft.internal.store.replica;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Holds the batches that the peer of a {@link Replica} has applied, but that have not yet been
 * written to the replica's database. A batch is an atomic set of puts and deletes that the group
 * has committed through Raft. The queue lets the peer apply batches without waiting for the disk.
 * While the queue is full, the peer pauses, which bounds the memory for the batches. This class is
 * thread-safe.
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
   * @param source the object that connects the peer that applied the batch to its replica
   * @param fence the group's {@link Fence} (its Raft state) after the batch, which contains the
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
