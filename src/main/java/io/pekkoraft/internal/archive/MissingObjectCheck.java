package io.pekkoraft.internal.archive;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Checks every 10 minutes that the objects in the catalog still exist. Otherwise, after a lifecycle
 * rule of the bucket has deleted one, the status would show times that can't be restored.
 *
 * <p>Reading all objects that often would cost too much; the {@link ArchiveScrub} does it weekly.
 * So this check looks at names and sizes, and passes only suspicious objects to the {@link
 * DamageCheck}. It also notices lost objects that an operator has put back. Not thread-safe.
 */
final class MissingObjectCheck {

  /** A run lists all segments, 120 000 for a week, so it can't be part of each round. */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  /** A smaller object is truncated, because a catalog alone is larger. */
  private static final int MIN_SEGMENT_BYTES = 128;

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final LongSupplier nanoTime;

  /** The size of each segment at the last run, by generation; 0 if it was not seen yet. */
  private final Map<Generation, int[]> sizes = new HashMap<>();

  /** The monotonic time of the next run. */
  private long dueNanos;

  MissingObjectCheck(
      Archive archive, Archiver archiver, DamageCheck damageCheck, LongSupplier nanoTime) {
    this.archive = archive;
    this.archiver = archiver;
    this.damageCheck = damageCheck;
    this.nanoTime = nanoTime;
    this.dueNanos = nanoTime.getAsLong();
  }

  void runIfDue(Catalog stored) {
    if (nanoTime.getAsLong() - dueNanos < 0) {
      return;
    }
    var catalog = RestorePlanner.withRepairedObjects(archive, stored);
    for (var gap : stored.inventory().gaps()) {
      if (!catalog.inventory().gaps().contains(gap)) {
        archiver.update(catalog.generation(), inventory -> inventory.without(gap));
      }
    }
    for (var base : stored.inventory().bases()) {
      if (!catalog.inventory().bases().contains(base)) {
        archiver.update(catalog.generation(), inventory -> inventory.withMissing(base, false));
      }
    }
    sizes
        .keySet()
        .removeIf(generation -> generation.number() < catalog.inventory().expired().below());
    var checkedTo = 0L;
    for (var chain : catalog.chains()) {
      var base = chain.base();
      damageCheck.checkFilesExist(catalog, base);
      checkedTo =
          checkSegments(
              catalog, Math.max(checkedTo + 1, base.startSegment()), chain.last().segment());
    }
    dueNanos = nanoTime.getAsLong() + INTERVAL.toNanos();
  }

  /**
   * Asks by name for what the listing lacks, and reads what has a suspicious size.
   *
   * @return the last segment before the first damaged one
   */
  private long checkSegments(Catalog catalog, long from, long to) {
    var folder = "";
    Map<String, Long> listed = Map.of();
    for (var segment = from; segment <= to; segment++) {
      var start = catalog.generationOf(segment);
      if (!start.generation().folder().equals(folder)) {
        folder = start.generation().folder();
        listed = archive.store().list(folder);
      }
      var object = catalog.objectOf(segment);
      var size =
          listed.containsKey(object) ? listed.get(object) : archive.store().size(object).orElse(0);
      var hasChanged =
          remember(start.generation(), (int) (segment - start.firstSegment()), (int) size);
      if ((size < MIN_SEGMENT_BYTES || hasChanged) && !damageCheck.checkSegment(catalog, segment)) {
        return segment - 1;
      }
    }
    return to;
  }

  /** Notes the size of a segment, and returns whether an earlier run has seen another. */
  private boolean remember(Generation generation, int position, int size) {
    var known = sizes.getOrDefault(generation, new int[0]);
    known = position < known.length ? known : Arrays.copyOf(known, 2 * position + 1);
    sizes.put(generation, known);
    var before = known[position];
    known[position] = size;
    return before != 0 && before != size;
  }
}
