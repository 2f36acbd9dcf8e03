package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A job that triggers upload rounds of the {@link Archiver} until the backup archive contains all
 * writes that this node had applied when the job started. A node runs the job during its
 * coordinated shutdown, so that its last writes are not stored only on its local disk.
 */
final class LastUpload implements BackgroundJob {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private final Archive archive;
  private final RunningCluster cluster;
  private final Archiver archiver;
  private final Runnable hurryBases;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();

  /**
   * The last batch of writes that each running event store replica on this node had applied when
   * the job ran its first step. Empty before that step.
   */
  private Optional<List<BatchPosition>> applied = Optional.empty();

  private CompletableFuture<?> round = CompletableFuture.completedFuture(null);

  /**
   * Creates the job.
   *
   * @param hurryBases starts a run of the {@link BackgroundTasks} unless they are failing. These
   *     tasks take a base backup (a full backup) if one is due. Archived writes cannot be restored
   *     without a base backup
   */
  LastUpload(Archive archive, RunningCluster cluster, Archiver archiver, Runnable hurryBases) {
    this.archive = archive;
    this.cluster = cluster;
    this.archiver = archiver;
    this.hurryBases = hurryBases;
  }

  /**
   * Returns a future that completes with true when the archive contains the writes. It completes
   * with false if the archive location is refused, for example because the location belongs to
   * another cluster (see {@link Archiver#isRefused}). The caller can stop the job by completing the
   * future.
   */
  CompletableFuture<Boolean> result() {
    return result;
  }

  @Override
  public Next step() {
    applied = applied.or(() -> Optional.of(cluster.ownPositions()));
    if (result.isDone() || archiver.isRefused()) {
      result.complete(false);
      return Next.END;
    }
    // If another node is the one that uploads to the archive, also read the newest catalog (the
    // archive's table of contents) from the archive. That node may have stopped before it reported
    // its last upload to this node.
    if (hasAllWrites(archiver.status().confirmed())
        || !cluster.isArchiver() && hasAllWrites(newestStoredCatalog())) {
      result.complete(true);
      return Next.END;
    }
    if (round.isDone()) {
      round = archiver.catchUp();
      hurryBases.run();
    }
    return Next.after(POLL_INTERVAL);
  }

  /**
   * Returns true if the archive, as the given catalog (its table of contents) describes it, is
   * known to contain all writes in {@link #applied} and can restore them.
   *
   * <p>Batches that contain only the event store's own bookkeeping need not be archived, because
   * the upload rounds themselves cause such batches.
   */
  private boolean hasAllWrites(Optional<ArchiveCatalog> end) {
    return end.filter(catalog -> catalog.currentChain().isPresent())
        .filter(catalog -> cluster.hasNoWrites(catalog, applied.orElseThrow()))
        .isPresent();
  }

  /**
   * Reads the catalog that is stored with the archive's newest intact segment (an uploaded object
   * with writes). Returns empty if there is no such segment, or if the archive cannot be read.
   */
  private Optional<ArchiveCatalog> newestStoredCatalog() {
    try {
      var lastSeen = archiver.report().flatMap(ArchiveReport::lastSeen);
      return NewestSegment.searchFrom(lastSeen, archive).catalog();
    } catch (BackupException e) {
      return Optional.empty();
    }
  }
}
