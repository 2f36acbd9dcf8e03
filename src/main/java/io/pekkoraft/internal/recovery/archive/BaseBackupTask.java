package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.Throttle;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Decides when a {@link BaseUpload} takes a base backup. A new one shortens a restore and lets
 * older data expire, but uploads the whole store. Daily backups of a store that grows by 1 % a day
 * would upload a hundred times its writes.
 *
 * <p>So a base backup is due when the segments since the last one have half of its size, but at
 * most daily, and at the latest after {@code archive.base-interval}. Example: after a backup of 10
 * GB, 2 GB of segments a day cause the next one in 2.5 days; with 0.1 GB a day, it comes after 7
 * days. A gap, damage, a failed restore drill, or an operator's request causes one at once. Not
 * thread-safe.
 */
final class BaseBackupTask implements BackgroundTasks.Task {
  /**
   * A base backup needs no new generation if the current one is younger than {@link
   * ArchiveSettings#minBaseInterval} divided by this: an hour by default.
   */
  private static final int YOUNG_GENERATION = 24;

  /** A generation may have this many segments even if a day has fewer rounds. */
  private static final int MIN_GENERATION_SEGMENTS = 100;

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Archiver archiver;
  private final ArchiveSettings settings;
  private final ClusterClock clock;
  private final Throttle throttle;

  /** The generation that {@code attempts} counts for. */
  private Optional<ArchiveGeneration> attemptsIn = Optional.empty();

  /**
   * The number of backups begun in that generation. Each gets a new folder, even after a failure.
   */
  private long attempts;

  /** Caches the size of the newest base backup in bytes, by its folder. At most one entry. */
  private final Map<String, Long> sizes = new HashMap<>();

  BaseBackupTask(
      Archive archive,
      ArchivedCluster cluster,
      Archiver archiver,
      ArchiveSettings settings,
      ClusterClock clock,
      Throttle throttle) {
    this.archive = archive;
    this.cluster = cluster;
    this.archiver = archiver;
    this.settings = settings;
    this.clock = clock;
    this.throttle = throttle;
  }

  @Override
  public Optional<BackgroundJob> begin(ArchiveCatalog catalog) {
    if (archiver.status().problem().isPresent()) {
      return Optional.empty();
    } else if (!isDue(catalog)) {
      return isTooLong(catalog.segmentId())
          ? Optional.of(new AfterNewGeneration(catalog, first -> () -> BackgroundJob.Next.END))
          : Optional.empty();
    }
    // Expiry deletes whole generations, so a base backup should be at the beginning of one.
    var first = archive.catalogIfIntact(catalog.generation().segment(1));
    var age = first.map(it -> catalog.elapsedMillis() - it.elapsedMillis()).orElse(Long.MAX_VALUE);
    var needsGeneration =
        age > settings.minBaseInterval().toMillis() / YOUNG_GENERATION
            || !catalog.inventory().followsBaseRequest(catalog.generation());
    return Optional.of(
        needsGeneration ? new AfterNewGeneration(catalog, this::upload) : upload(catalog));
  }

  /** A generation ends after a day, because readers hold the listing of one in memory. */
  private boolean isTooLong(SegmentId end) {
    var roundsPerDay = Duration.ofDays(1).dividedBy(settings.interval());
    return end.ordinal() > Math.max(roundsPerDay, MIN_GENERATION_SEGMENTS);
  }

  /** Waits for the first segment of a new generation, and then runs the work for its catalog. */
  private final class AfterNewGeneration implements BackgroundJob {
    private final ArchiveGeneration former;
    private final CompletableFuture<ArchiveCatalog> round;
    private final Function<ArchiveCatalog, BackgroundJob> begin;
    private Optional<BackgroundJob> work = Optional.empty();

    AfterNewGeneration(ArchiveCatalog catalog, Function<ArchiveCatalog, BackgroundJob> begin) {
      this.former = catalog.generation();
      this.round = archiver.beginGeneration(former);
      this.begin = begin;
    }

    @Override
    public Next step() {
      if (!round.isDone()) {
        return Next.when(round);
      } else if (work.isEmpty()) {
        // If the round has failed, the archiver reports that, and the next run tries again.
        work = archiver.catalogIfWriting().filter(it -> !it.generation().equals(former)).map(begin);
      }
      return work.map(BackgroundJob::step).orElse(Next.END);
    }

    @Override
    public void close() {
      work.ifPresent(BackgroundJob::close);
    }
  }

  /**
   * True unless a usable base backup is newer than the last gap, loss and request, and not
   * outdated. Any loss counts, because a location that has lost one object may have lost more.
   */
  private boolean isDue(ArchiveCatalog catalog) {
    long lossMillis =
        catalog.inventory().lastLoss().map(ArchiveInventory.Loss::elapsedMillis).orElse(0L);
    return catalog.inventory().bases().stream()
        .filter(base -> !base.isMissing() && catalog.inventory().gapAfter(base).isEmpty())
        .reduce((older, newer) -> newer)
        .filter(base -> base.elapsedMillis() >= lossMillis)
        .filter(base -> catalog.inventory().followsBaseRequest(base.generation()))
        .map(base -> isOutdated(base, catalog))
        .orElse(true);
  }

  private boolean isOutdated(BaseBackup base, ArchiveCatalog catalog) {
    var now = clock.read();
    // An early base backup does no harm, so either measure of time suffices.
    var ageMillis =
        Math.max(
            catalog.elapsedMillis() - base.elapsedMillis(),
            now.isTrusted() ? now.millis() - base.time().toEpochMilli() : 0);
    if (ageMillis < settings.minBaseInterval().toMillis()) {
      return false;
    }
    return ageMillis >= settings.baseInterval().toMillis()
        || cluster.hasPlainGroups()
        || catalog.bytes() - base.bytesBefore() >= sizeOf(base) / 2;
  }

  private long sizeOf(BaseBackup base) {
    sizes.keySet().retainAll(Set.of(base.folder()));
    return sizes.computeIfAbsent(base.folder(), folder -> archive.base(base).info().bytes());
  }

  private BackgroundJob upload(ArchiveCatalog before) {
    return new BaseUpload(
        archive,
        cluster,
        archiver,
        clock,
        throttle,
        before,
        () -> nextAttempt(before.generation()));
  }

  private long nextAttempt(ArchiveGeneration generation) {
    attempts = attemptsIn.equals(Optional.of(generation)) ? attempts + 1 : 1;
    attemptsIn = Optional.of(generation);
    return attempts;
  }
}
