package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Checks every 10 minutes that the objects in the catalog still exist. Otherwise, after a lifecycle
 * rule of the bucket has deleted one, the status would show times that can't be restored.
 *
 * <p>Reading all objects that often would cost too much; the {@link ArchiveScrub} does it weekly.
 * So this check looks at names and sizes, and passes only suspicious objects to the {@link
 * DamageCheck}. It also notices lost objects that an operator has put back. Not thread-safe.
 */
final class MissingObjectCheck implements BackgroundTasks.Task {

  /** A run lists all segments, 120 000 for a week, so it can't be part of each round. */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  /** A smaller object is truncated, because a catalog alone is larger. */
  private static final int MIN_SEGMENT_BYTES = 128;

  /** A step may have to ask for each of them by name. */
  private static final int SEGMENTS_PER_STEP = 100;

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final LongSupplier nanoTime;

  /** The size of each segment at the last run, by generation; 0 if it was not seen yet. */
  private final Map<ArchiveGeneration, int[]> sizes = new HashMap<>();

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

  @Override
  public Optional<BackgroundJob> begin(ArchiveCatalog catalog) {
    return nanoTime.getAsLong() - dueNanos < 0 ? Optional.empty() : Optional.of(new Run(catalog));
  }

  /** Records the objects that an operator has put back, and returns a catalog with them. */
  private ArchiveCatalog withRepairs(ArchiveCatalog stored) {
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
    return catalog;
  }

  private final class Run implements BackgroundJob {
    private enum State {
      FINDING_REPAIRS,
      CHECKING_BASE,
      CHECKING_SEGMENTS
    }

    private State state = State.FINDING_REPAIRS;
    private ArchiveCatalog catalog;

    /** The chains that are not finished, the oldest first. */
    private final Deque<BackupChain> chains = new ArrayDeque<>();

    /** The first segment that is not known to be there. Chains overlap, so it never falls. */
    private long segment;

    /** The folder of the last listing, and that listing. */
    private String folder = "";

    private Map<String, Long> listed = Map.of();

    Run(ArchiveCatalog catalog) {
      this.catalog = catalog;
    }

    @Override
    public Next step() {
      archiver.requireWriting(catalog.generation());
      state =
          switch (state) {
            case FINDING_REPAIRS -> findRepairs();
            case CHECKING_BASE -> checkBase(chains.getFirst().base());
            case CHECKING_SEGMENTS -> checkSegments(chains.getFirst().last().segment());
          };
      if (!chains.isEmpty()) {
        return Next.NOW;
      }
      dueNanos = nanoTime.getAsLong() + INTERVAL.toNanos();
      return Next.END;
    }

    private State findRepairs() {
      catalog = withRepairs(catalog);
      sizes.keySet().removeIf(it -> it.number() < catalog.inventory().expired().below());
      chains.addAll(catalog.chains());
      return State.CHECKING_BASE;
    }

    private State checkBase(BaseBackup base) {
      damageCheck.checkFilesExist(catalog, base);
      segment = Math.max(segment, base.startSegment());
      return State.CHECKING_SEGMENTS;
    }

    private State checkSegments(long last) {
      for (var count = 0; count < SEGMENTS_PER_STEP; count++, segment++) {
        if (segment > last || !isSegmentThere()) {
          chains.removeFirst();
          return State.CHECKING_BASE;
        }
      }
      return State.CHECKING_SEGMENTS;
    }

    /** Asks by name for what the listing lacks, and reads what has a suspicious size. */
    private boolean isSegmentThere() {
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
      var isSuspicious = size < MIN_SEGMENT_BYTES || hasChanged;
      return !isSuspicious || damageCheck.checkSegment(catalog, segment);
    }
  }

  /** Notes the size of a segment, and returns whether an earlier run has seen another. */
  private boolean remember(ArchiveGeneration generation, int position, int size) {
    var known = sizes.getOrDefault(generation, new int[0]);
    known = position < known.length ? known : Arrays.copyOf(known, 2 * position + 1);
    sizes.put(generation, known);
    var before = known[position];
    known[position] = size;
    return before != 0 && before != size;
  }
}
