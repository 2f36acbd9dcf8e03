package io.pekkoraft.internal.store.replica;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The readers of a replica that wait until a batch is stored. Thread-safe. */
final class BatchWaiters {
  private final Executor readers;

  /** The batch for which each reader waits. */
  private final Map<CompletableFuture<Long>, Long> waiting = new LinkedHashMap<>();

  private volatile long lastStored;

  BatchWaiters(Executor readers) {
    this.readers = readers;
  }

  long lastStored() {
    return lastStored;
  }

  /** See {@link ReplicaStore#whenStored}. */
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

  /** Called when new read handles end with {@code batch}. */
  void stored(long batch) {
    lastStored = batch;
    // The callbacks of readers must not delay the next write.
    takeThrough(batch).forEach(result -> readers.execute(() -> result.complete(batch)));
  }

  /** Called when the data is gone. */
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
