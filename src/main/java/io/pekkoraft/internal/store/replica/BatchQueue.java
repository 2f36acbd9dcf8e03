package io.pekkoraft.internal.store.replica;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/** The applied batches of a replica that wait for the disk. Thread-safe. */
final class BatchQueue {
  /** About the heap that a batch takes besides its mutations. */
  private static final int BATCH_OVERHEAD = 200;

  private final LongSupplier maxBytes;
  private final Set<Producer> paused = new LinkedHashSet<>();
  private List<Queued> batches = new ArrayList<>();
  private volatile long bytes;

  /** A batch, and the fence after it. */
  record Queued(ReplicaBinding source, Fence fence, Mutations mutations) {}

  /** Stops adding batches while the queue is full. */
  interface Producer {
    /** Called when the full queue was emptied. Must not block. */
    void caughtUp();
  }

  BatchQueue(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds a batch, even to a full queue, and returns whether it is the only one. */
  synchronized boolean add(Queued batch) {
    batches.add(batch);
    bytes += batch.mutations().size() + BATCH_OVERHEAD;
    return batches.size() == 1;
  }

  /** Whether the queue is full. If so, {@code source} is notified when it is emptied. */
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
