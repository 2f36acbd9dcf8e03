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
 * A background task that checks every 10 minutes whether the base backups (full backups) and
 * segments (the subsequent writes) that the {@link ArchiveCatalog} refers to still exist in the
 * backup archive. An object can disappear, for example because a lifecycle rule of the S3 bucket
 * deletes it. A restore to a point in time that needs this object would then fail. Without this
 * check, the archive's status would still report that point in time as restorable.
 *
 * <p>Reading all objects that often would be too expensive; the {@link ArchiveScrub} does so
 * weekly. This task therefore looks at names and sizes. Of the segments, it passes only the
 * suspicious ones to the {@link DamageCheck}, which reads an object and records its loss. This task
 * also notices when an operator has put a lost object back.
 *
 * <p>This class is not thread-safe.
 */
final class MissingObjectCheck implements BackgroundTasks.Task {

  /**
   * The time between two runs. A run lists all segments (120,000 for one week with the default
   * settings), which is too expensive to do each time the {@link Archiver} uploads a segment.
   */
  static final Duration INTERVAL = Duration.ofMinutes(10);

  /**
   * A lower bound for the size of a valid segment. Each segment starts with its own {@link
   * ArchiveCatalog}, which is already larger than this, so a smaller object has been truncated.
   */
  private static final int MIN_SEGMENT_BYTES = 128;

  /**
   * The maximum number of segments that one call of {@link BackgroundJob#step} checks. The limit
   * keeps these calls short, because each segment that is missing from the listing of its folder
   * needs a separate request.
   */
  private static final int SEGMENTS_PER_STEP = 100;

  private final Archive archive;
  private final Archiver archiver;
  private final DamageCheck damageCheck;
  private final LongSupplier nanoTime;

  /**
   * The size that each segment had when it was last checked. The key is the {@link
   * ArchiveGeneration}, which is the folder that contains the segment, and the array index is the
   * segment's position within that generation. The size is 0 for a segment that has not been seen
   * yet.
   */
  private final Map<ArchiveGeneration, int[]> sizes = new HashMap<>();

  /** The monotonic time at which the next run is due. */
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

  /**
   * Looks for lost objects that an operator has put back, and asks the archiver to record them as
   * present. Returns a copy of the catalog in which these objects are no longer marked as lost.
   */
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

    /**
     * The backup chains (each a base backup with the segments that follow it) that have not been
     * checked completely, oldest first.
     */
    private final Deque<BackupChain> chains = new ArrayDeque<>();

    /**
     * The number of the next segment to check. The number never decreases, so an intact segment
     * that belongs to several overlapping chains is checked only once.
     */
    private long segment;

    /** The folder that was listed last. {@link #listed} holds the result of that listing. */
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

    /**
     * Returns true if the current segment appears to exist and is not found to be corrupt. Requests
     * the segment's size by name if the listing omits the segment, and reads the segment if its
     * size is too small or has changed.
     */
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

  /** Records the size of a segment, and returns true if an earlier run saw a different size. */
  private boolean remember(ArchiveGeneration generation, int position, int size) {
    var known = sizes.getOrDefault(generation, new int[0]);
    known = position < known.length ? known : Arrays.copyOf(known, 2 * position + 1);
    sizes.put(generation, known);
    var before = known[position];
    known[position] = size;
    return before != 0 && before != size;
  }
}
