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
 * The parts of a node that an erasure uses.
 *
 * @param wake has the erasure's next step run now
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

  /** The monotonic clock, as an instant that is only good for differences. */
  Instant now() {
    return Instant.EPOCH.plusNanos(clock().nanoTime());
  }

  /** Runs work that is too long for a step, and wakes the erasure at its end. */
  <T> CompletableFuture<T> inBackground(Supplier<T> work) {
    var result = CompletableFuture.supplyAsync(work, RaftDispatchers.blocking(system));
    result.thenRun(wake);
    return result;
  }
}
