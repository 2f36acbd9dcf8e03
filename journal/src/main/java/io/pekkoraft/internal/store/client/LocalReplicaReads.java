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
 * Implements {@link EventClient#readLocalReplica}, which reads from this node's own replica of an
 * event group (a Raft group that stores a share of the entities). The caller can always ask the
 * leader instead, so a replica that is missing, corrupt or slow must neither fail nor stall the
 * caller. In all of these cases the result is empty. This class is thread-safe.
 */
final class LocalReplicaReads {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaReads.class);

  /**
   * The time after which a local read is abandoned. A read that takes longer indicates a problem
   * such as a stalled disk.
   */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private final LocalAsk ask;

  /**
   * The replicas on this node, or empty if the node has no data directory and therefore stores no
   * replicas.
   */
  private final Optional<NodeStore> store;

  /**
   * The number of reads that have timed out and are still queued or running. While this number is
   * positive, no further read is started, because new reads could stall as well and pile up in the
   * queue of the reader threads.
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
