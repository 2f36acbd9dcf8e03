package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.scrub.Scrub;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The components of a node that are needed to erase deleted data from its files. {@link
 * NodeErasure} creates this record, and other classes of the package share it.
 *
 * @param wake a callback that makes the {@link ErasureJob} run its next step as soon as possible
 */
record ErasingNode(
    ActorSystem<?> system,
    NodeStore store,
    EventClient client,
    Scrub scrub,
    CheckpointService checkpoints,
    ErasureSchedule schedule,
    Runnable wake) {

  ClusterClock clock() {
    return ClusterClock.get(system);
  }

  /**
   * Returns the reading of the monotonic clock as an instant. The value is not a date, and is only
   * meaningful in comparison with other results of this method.
   */
  Instant now() {
    return Instant.EPOCH.plusNanos(clock().nanoTime());
  }

  /**
   * Runs work on the blocking dispatcher, and wakes the {@link ErasureJob} when the work has
   * succeeded. Use this method for work that would take too long for one step of the job.
   */
  <T> CompletableFuture<T> inBackground(Supplier<T> work) {
    var result = CompletableFuture.supplyAsync(work, RaftDispatchers.blocking(system));
    result.thenRun(wake);
    return result;
  }
}
