package io.pekkoraft.internal.eventstore.replica;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Decides when ranges are compacted. An LSM tree frees deleted data only while it merges new data,
 * so without this a quiet node would keep it, and so would a node that refuses writes.
 */
final class SpaceReclaimer {
  /** While the disk has space, compactions after deletions take about 1 % of the time. */
  private static final int PAUSE_FACTOR = 100;

  private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  private final LongSupplier spareBytes;
  private final Set<Integer> dropped = new TreeSet<>();
  private final Set<Integer> withDeletions = new TreeSet<>();

  /** The ranges in which the current write deletes keys. Used by one writer at a time. */
  private final Set<Integer> deleting = new TreeSet<>();

  /** The ranges that may hold deletions from before the store was opened. */
  private final Set<Integer> unknown = new TreeSet<>();

  private OptionalLong pausedUntil = OptionalLong.empty();

  SpaceReclaimer(LongSupplier spareBytes) {
    this.spareBytes = spareBytes;
  }

  synchronized void opened(int lastRange) {
    IntStream.rangeClosed(0, lastRange).forEach(unknown::add);
  }

  synchronized void dropped(int range) {
    dropped.add(range);
  }

  /** A dropped range still takes space, so it is compacted again after the pause. */
  synchronized void notFreed(int range) {
    withDeletions.add(range);
  }

  void deletingIn(int range) {
    deleting.add(range);
  }

  /** Called after each write, because only then would a compaction see its deletions. */
  synchronized void written() {
    withDeletions.addAll(deleting);
    deleting.clear();
  }

  /** Compacts the ranges that are due. Called regularly, by one thread at a time. */
  void compactDue(Consumer<Set<Integer>> compact, LongSupplier nanoTime) {
    compact.accept(take(dropped));
    var start = nanoTime.getAsLong();
    var isUrgent = spareBytes.getAsLong() < 0;
    if (!isUrgent && start - pausedUntil.orElse(start) < 0) {
      return;
    }
    var due = take(withDeletions);
    if (isUrgent) {
      due.addAll(take(unknown));
    }
    if (!due.isEmpty()) {
      compact.accept(due);
      var end = nanoTime.getAsLong();
      pausedUntil = OptionalLong.of(end + Math.max(MIN_PAUSE_NANOS, PAUSE_FACTOR * (end - start)));
    }
  }

  private synchronized Set<Integer> take(Set<Integer> ranges) {
    var taken = new LinkedHashSet<>(ranges);
    ranges.clear();
    return taken;
  }
}
