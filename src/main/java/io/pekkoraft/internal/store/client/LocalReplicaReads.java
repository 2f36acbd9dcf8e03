package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link EventClient#readLocalReplica}. The caller can always ask the leader instead, so
 * a replica that is missing, damaged or slow must neither fail nor stall the caller. In all of
 * these cases the result is empty. Thread-safe.
 */
final class LocalReplicaReads {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaReads.class);

  /** A read that takes longer indicates a stalled disk, or a replica that is being reloaded. */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private final LocalAsk ask;

  /** Empty on a node without a data directory. */
  private final Optional<NodeStore> store;

  /**
   * The number of reads that have timed out and are still running. While there are any, no further
   * read is started, because it would wait as long, and would stay in the queue of the readers.
   */
  private final AtomicInteger stalledReads = new AtomicInteger();

  LocalReplicaReads(LocalAsk ask, Optional<NodeStore> store) {
    this.ask = ask;
    this.store = store;
  }

  <R> CompletionStage<Optional<R>> read(
      String group, Workload workload, Function<ReadHandle, Optional<R>> reader) {
    var replica = store.flatMap(it -> it.runningReplicaOf(group));
    if (replica.isEmpty() || stalledReads.get() > 0) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    var result = new CompletableFuture<Optional<R>>();
    var read = replica.get().readApplied(workload, reader);
    read.whenComplete(
        ask.expect(
            TIMEOUT,
            Runnable::run,
            (value, failure) -> {
              if (failure != null) {
                LOG.debug("The local replica of {} can't serve a read: {}", group, "" + failure);
                stalledReads.incrementAndGet();
                read.whenComplete((late, cause) -> stalledReads.decrementAndGet());
              }
              result.complete(failure == null ? value : Optional.empty());
            }));
    return result;
  }
}
