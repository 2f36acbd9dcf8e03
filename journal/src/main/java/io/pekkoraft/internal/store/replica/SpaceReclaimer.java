package io.pekkoraft.internal.store.replica;

import java.time.Duration;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to compact the databases of a node's replicas in order to free the disk space of
 * deleted data.
 *
 * <p>An LSM tree such as RocksDB normally frees deleted data only when new writes trigger a
 * compaction. Without explicit compactions, an idle node might never free that space, and the same
 * applies to a node that rejects writes because its disk is full. This class is not thread-safe.
 */
final class SpaceReclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  /**
   * The pause after a round of compactions for deleted data normally lasts at least this many times
   * as long as that round. While the disk has enough space, the pauses limit these compactions to
   * about 1% of the time.
   */
  private static final int PAUSE_FACTOR = 100;

  private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  private final LongSupplier spareBytes;
  private final LongSupplier nanoTime;
  private OptionalLong pausedUntil = OptionalLong.empty();

  SpaceReclaimer(LongSupplier spareBytes, LongSupplier nanoTime) {
    this.spareBytes = spareBytes;
    this.nanoTime = nanoTime;
  }

  /**
   * Deletes the {@link Checkpoint}s and {@link RetainedBatches} (data that is kept for backups and
   * for copies to other nodes) that are no longer needed, and runs the compactions that are due.
   * The compactions for deleted keys are skipped during the pause after a previous compaction,
   * unless the disk is nearly full. This method is called periodically.
   */
  void reclaim(Collection<Replica> replicas) {
    forEach(replicas, Replica::deleteUnneeded);
    var start = nanoTime.getAsLong();
    var isUrgent = spareBytes.getAsLong() < 0;
    if (!isUrgent && start - pausedUntil.orElse(start) < 0) {
      return;
    }
    forEach(
        replicas,
        replica -> {
          if (replica.compactDeletions(isUrgent)) {
            var end = nanoTime.getAsLong();
            var pause = Math.max(MIN_PAUSE_NANOS, PAUSE_FACTOR * (end - start));
            pausedUntil = OptionalLong.of(end + pause);
          }
        });
  }

  /**
   * Runs a task for each replica. A {@link StoreException} is only logged, so that the failure of
   * one replica does not prevent the other replicas from freeing space.
   */
  private static void forEach(Collection<Replica> replicas, Consumer<Replica> task) {
    for (var replica : replicas) {
      try {
        task.accept(replica);
      } catch (StoreException e) {
        LOG.debug("The disk space of {} can't be freed now.", replica.name(), e);
      }
    }
  }
}
