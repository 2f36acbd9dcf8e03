package io.pekkoraft.internal.store.replica;

import java.time.Duration;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the replicas of a node are compacted. An LSM tree frees deleted data only while it
 * merges new data, so without this a quiet node would keep it, and so would a node that refuses
 * writes. Not thread-safe.
 */
final class SpaceReclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStore.class);

  /** While the disk has space, compactions after deletions take about 1 % of the time. */
  private static final int PAUSE_FACTOR = 100;

  private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  private final LongSupplier spareBytes;
  private final LongSupplier nanoTime;
  private OptionalLong pausedUntil = OptionalLong.empty();

  SpaceReclaimer(LongSupplier spareBytes, LongSupplier nanoTime) {
    this.spareBytes = spareBytes;
    this.nanoTime = nanoTime;
  }

  /** Called regularly. */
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

  /** The failure of one replica must not keep the others from freeing space. */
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
