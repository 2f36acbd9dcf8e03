package io.pekkoraft.internal.store.replica;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Tracks the readers of a {@link Replica} that are waiting for a batch (a numbered, atomic set of
 * puts and deletes) to be <em>stored</em>, that is, written to the replica's database. When the
 * replica's Raft peer applies a batch, it only puts the batch into a queue, so the batch becomes
 * readable slightly later. This class is thread-safe.
 */
final class BatchWaiters {
  private final Executor readers;

  /**
   * Maps the future of each waiting reader to the number of the batch that the reader is waiting
   * for.
   */
  private final Map<CompletableFuture<Long>, Long> waiting = new LinkedHashMap<>();

  private volatile long lastStored;

  BatchWaiters(Executor readers) {
    this.readers = readers;
  }

  long lastStored() {
    return lastStored;
  }

  /**
   * Returns a future that completes, with the number of the last stored batch, once {@code batch}
   * has been stored. See {@link ReplicaStore#whenStored}.
   */
  synchronized CompletableFuture<Long> whenStored(long batch) {
    if (lastStored >= batch) {
      return CompletableFuture.completedFuture(lastStored);
    }
    var result = new CompletableFuture<Long>();
    waiting.put(result, batch);
    result.whenComplete((stored, failure) -> forget(result));
    return result;
  }

  private synchronized void forget(CompletableFuture<Long> result) {
    waiting.remove(result);
  }

  /**
   * Records that new reads can see the batches up to {@code batch}, which is normally the last
   * stored batch, and completes the futures that were waiting for this batch or an earlier one.
   */
  void stored(long batch) {
    lastStored = batch;
    // Complete the futures on the readers' executor, so that their callbacks do not delay the next
    // write.
    takeThrough(batch).forEach(result -> readers.execute(() -> result.complete(batch)));
  }

  /**
   * Fails the futures of all waiting readers. Called when the replica has been deleted or closed.
   */
  void failAll(StoreException cause) {
    lastStored = 0;
    takeThrough(Long.MAX_VALUE)
        .forEach(result -> readers.execute(() -> result.completeExceptionally(cause)));
  }

  private synchronized List<CompletableFuture<Long>> takeThrough(long batch) {
    if (waiting.isEmpty()) {
      return List.of();
    }
    var due = waiting.keySet().stream().filter(result -> waiting.get(result) <= batch).toList();
    due.forEach(waiting::remove);
    return due;
  }
}
