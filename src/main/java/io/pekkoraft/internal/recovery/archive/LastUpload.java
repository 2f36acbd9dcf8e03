package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for rounds until the archive has all writes that this node has applied. A node that stops in
 * order runs it, so that its data directory is not the only place of its last writes.
 */
final class LastUpload implements BackgroundJob {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private final Archive archive;
  private final RunningCluster cluster;
  private final Archiver archiver;
  private final Runnable hurryBases;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();

  /** The positions of this node's replicas at the first step. */
  private Optional<List<BatchPosition>> applied = Optional.empty();

  private CompletableFuture<?> round = CompletableFuture.completedFuture(null);

  /**
   * @param hurryBases begins a run of the {@link BackgroundTasks}, because the writes can only be
   *     restored with a base backup
   */
  LastUpload(Archive archive, RunningCluster cluster, Archiver archiver, Runnable hurryBases) {
    this.archive = archive;
    this.cluster = cluster;
    this.archiver = archiver;
    this.hurryBases = hurryBases;
  }

  /** False if the location is refused. The caller ends the job by completing it. */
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
    // The archiver may have stopped before it has told this node of its last segment.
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
   * Whether a restore from a catalog has all applied writes. It may lack batches that hold only the
   * writer's bookkeeping, because the rounds themselves cause such batches.
   */
  private boolean hasAllWrites(Optional<ArchiveCatalog> end) {
    return end.filter(catalog -> catalog.currentChain().isPresent())
        .filter(catalog -> cluster.hasNoWrites(catalog, applied.orElseThrow()))
        .isPresent();
  }

  /** Empty if the location can't be read. */
  private Optional<ArchiveCatalog> newestStoredCatalog() {
    try {
      var lastSeen = archiver.report().flatMap(ArchiveReport::lastSeen);
      return NewestSegment.searchFrom(lastSeen, archive).catalog();
    } catch (BackupException e) {
      return Optional.empty();
    }
  }
}
