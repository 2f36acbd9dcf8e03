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
 * The background task that decides when a new base backup (a full backup) is due in the archive
 * (the cluster's continuous backup), and then starts a {@link BaseUpload}. A new base backup
 * shortens a restore and lets older data expire, but it uploads the whole event store. For example,
 * daily backups of a store that grows by 1% per day would upload a hundred times the volume of its
 * writes.
 *
 * <p>A base backup is therefore due when the archive segments (the incremental uploads) since the
 * last backup add up to half of that backup's size, but this rule applies at most once a day. A
 * backup is due after {@code archive.base-interval} at the latest, even if that is less than a day.
 * For example, after a backup of 10 GB, 2 GB of segments per day trigger the next backup after 2.5
 * days. With 0.1 GB per day, the next backup follows after the default interval of 7 days.
 *
 * <p>A gap (a place at which writes are missing from the segments), a damaged base backup or
 * segment, a failed restore drill (test restore), or an operator's request triggers a backup
 * immediately. If this node runs Raft groups that the application has spawned itself (plain
 * groups), a backup is due at least daily, because segments do not cover those groups. It is then
 * also due once the nodes that did not answer the last backup have returned.
 *
 * <p>The task decides on the basis of the {@link ArchiveCatalog}, the archive's table of contents,
 * which the {@link Archiver} uploads with each segment. This class is not thread-safe.
 */
final class BaseBackupTask implements BackgroundTasks.Task {
  /**
   * The divisor that determines whether the current {@link ArchiveGeneration} is young enough to
   * hold a new base backup. An archive generation is a folder with the segments and base backups of
   * one period, and expires as a whole.
   *
   * <p>The age limit is {@link ArchiveSettings#minBaseInterval}, the minimum time between two
   * scheduled base backups, divided by this number. By default, that is one day divided by 24, or
   * one hour. If the generation is older, a new generation is started first.
   */
  private static final int YOUNG_GENERATION = 24;

  /**
   * The lower bound for the size limit of an archive generation, in segments. The limit is normally
   * one day's worth of segments (see {@link #isTooLong}), which would be very few with a long
   * {@code archive.interval}.
   */
  private static final int MIN_GENERATION_SEGMENTS = 100;

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Archiver archiver;
  private final ArchiveSettings settings;
  private final ClusterClock clock;
  private final Throttle throttle;

  /** The archive generation to which {@link #attempts} applies. */
  private Optional<ArchiveGeneration> attemptsIn = Optional.empty();

  /**
   * The number of base backups whose upload has started in the generation {@link #attemptsIn}.
   * Every upload gets a new folder, even after a failure.
   */
  private long attempts;

  /**
   * A cache of the newest base backup's size in bytes, keyed by the backup's folder. The map has at
   * most one entry.
   */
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
    // Start a new archive generation unless the current generation is young. Expiry deletes only
    // whole generations, so a base backup should be near the start of a generation. Also start one
    // if a backup was requested during the current generation. The catalog records only the
    // generation of a request, so only a backup in a later generation is known to have started
    // after the request.
    var first = archive.catalogIfIntact(catalog.generation().segment(1));
    var age = first.map(it -> catalog.elapsedMillis() - it.elapsedMillis()).orElse(Long.MAX_VALUE);
    var needsGeneration =
        age > settings.minBaseInterval().toMillis() / YOUNG_GENERATION
            || !catalog.inventory().followsBaseRequest(catalog.generation());
    return Optional.of(
        needsGeneration ? new AfterNewGeneration(catalog, this::upload) : upload(catalog));
  }

  /**
   * Returns true if the current archive generation should be ended because of its size. That is the
   * case if its number of segments exceeds both a day's worth and {@link #MIN_GENERATION_SEGMENTS}.
   * The size is limited because readers hold the listing of a whole generation in memory.
   */
  private boolean isTooLong(SegmentId end) {
    var roundsPerDay = Duration.ofDays(1).dividedBy(settings.interval());
    return end.ordinal() > Math.max(roundsPerDay, MIN_GENERATION_SEGMENTS);
  }

  /**
   * A job that starts a new archive generation, waits for the generation's first segment, and then
   * runs the job that {@code begin} creates from that segment's catalog.
   */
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
        // If no new generation has started, finish without doing the work. The archiver reports its
        // own failure, and the next run of the background tasks tries again.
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
   * Returns true if a new base backup is due. That is the case if no usable base backup is newer
   * than the last gap, the last discovery of a damaged base backup or segment, and the last request
   * for a backup. Otherwise the rules for size and age in the class comment decide. Damage to any
   * base backup or segment counts, because a storage location that has lost one file may have lost
   * more.
   */
  private boolean isDue(ArchiveCatalog catalog) {
    long lossMillis =
        catalog.inventory().lastLoss().map(ArchiveInventory.Loss::elapsedMillis).orElse(0L);
    return catalog.inventory().bases().stream()
        .filter(base -> !base.isMissing() && catalog.inventory().gapAfter(base).isEmpty())
        .reduce((older, newer) -> newer)
        .filter(base -> base.elapsedMillis() >= lossMillis)
        .filter(base -> catalog.inventory().followsBaseRequest(base.generation()))
        .map(base -> canBeCompleted(base) || isOutdated(base, catalog))
        .orElse(true);
  }

  private boolean canBeCompleted(BaseBackup base) {
    var nodes = base.silentNodes();
    return !nodes.isEmpty() && !cluster.mayBeSilent(nodes) && cluster.hasPlainGroups();
  }

  private boolean isOutdated(BaseBackup base, ArchiveCatalog catalog) {
    var now = clock.read();
    // Measure the age both by the catalog's elapsed time, which stands still while no node is
    // running, and by the wall clock, provided that the ClusterClock considers the wall clock
    // correct. Even then, the wall clock may be wrong. Use the greater age, because taking a base
    // backup too early does no harm.
    var ageMillis =
        Math.max(
            catalog.elapsedMillis() - base.elapsedMillis(),
            now.isTrusted() ? now.millis() - base.time().toEpochMilli() : 0);
    if (ageMillis >= archiver.periods().baseInterval().toMillis()) {
      return true;
    }
    if (ageMillis < settings.minBaseInterval().toMillis()) {
      return false;
    }
    return cluster.hasPlainGroups() || catalog.bytes() - base.bytesBefore() >= sizeOf(base) / 2;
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
