package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.clock.ClockReading;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the next segment of the backup archive contains, and computes the {@link
 * ArchiveCatalog} (the archive's table of contents) that is stored with it. The {@link Archiver}
 * uploads the result.
 *
 * <p>A segment contains the writes of the event groups (the Raft groups that store the event
 * store's entities) since the previous segment. A restore applies the segments to a base backup (a
 * full backup). There are three cases:
 *
 * <ol>
 *   <li>The event groups have committed new batches of writes. The segment contains these batches,
 *       up to a size limit.
 *   <li>The groups are idle. The segment is empty, and only extends the range of restorable times
 *       to the present. The groups do not have to write anything for such a segment.
 *   <li>The archive is new or cannot be continued, for example because no responding node still has
 *       the next batch to archive. The segment is empty, and skips all writes up to the present.
 *       The skipped writes reach the archive only as part of the next base backup. Unless the
 *       archive is new, the catalog records a gap, which is a period that cannot be restored.
 * </ol>
 *
 * This class is not thread-safe, and only the archiver calls it. The callbacks of the returned
 * futures do not modify any field.
 */
final class UploadPlanner {
  private static final Logger LOG = LoggerFactory.getLogger(UploadPlanner.class);

  /**
   * A batch is considered lost only after more than this number of upload rounds have failed to
   * find it on any replica.
   */
  static final int MISSING_BATCH_ROUNDS = 3;

  /**
   * How long to wait for a replica that does not respond and may still have a missing batch, before
   * the batch is considered lost.
   */
  static final Duration SILENT_REPLICA_TIMEOUT = Duration.ofMinutes(5);

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final ClusterClock clock;
  private final LongSupplier nanoTime;
  private final int segmentBytes;
  private final ElapsedTime elapsed;

  /**
   * The number of upload rounds that have failed to find a batch since the archive last advanced.
   */
  private int missingRounds;

  /**
   * The monotonic time of the first round that failed to find a batch since the archive last
   * advanced. Valid only while {@code missingRounds > 0}.
   */
  private long missingSinceNanos;

  /**
   * The content of the next object to upload.
   *
   * @param segment the compressed {@link ArchiveSegment}
   * @param isPartial whether acknowledged writes may still be unarchived after this upload, in
   *     which case the next round should start immediately
   */
  record Upload(ArchiveCatalog catalog, byte[] segment, boolean isPartial) {}

  /**
   * The writes that were fetched for the next segment.
   *
   * @param before the catalog from which the segment continues
   * @param completeAt a time such that all writes that were acknowledged before it are at or before
   *     the end of the segment. Empty if some acknowledged writes may be left for the next segment
   */
  record Content(
      ArchiveCatalog before, ArchiveSegment segment, Optional<ClockReading> completeAt) {}

  UploadPlanner(
      Archive archive,
      ArchivedCluster cluster,
      Archiver.Environment environment,
      ElapsedTime elapsed) {
    this.archive = archive;
    this.cluster = cluster;
    this.clock = environment.clock();
    this.nanoTime = environment.nanoTime();
    this.segmentBytes = environment.segmentBytes();
    this.elapsed = elapsed;
  }

  void onArchiveAdvanced() {
    missingRounds = 0;
  }

  /**
   * Fetches the writes that follow the catalog {@code before}. The possible failures include:
   *
   * <ul>
   *   <li>{@link SegmentBuilder.MissingBatch}, which the caller passes to {@link #skipOrThrow};
   *   <li>{@link SegmentBuilder.Diverged} if the archive contains batches that this cluster has not
   *       committed;
   *   <li>a {@code BackupException} with the reason {@code REFUSED} if the ids of the groups differ
   *       from the ids in the archive.
   * </ul>
   */
  CompletableFuture<Content> fetch(ArchiveCatalog before) {
    var began = clock.read();
    return cluster
        .survey()
        .thenCompose(surveys -> {
          var positions = surveys.stream().map(ArchivedCluster.Survey::newest).toList();
          if (ArchiveCatalog.clusterIdOf(positions) != before.clusterId()) {
            throw OwnershipCheck.belongsToAnotherCluster(archive);
          }
          return before.startsNewChain()
              ? skipToPresent(before, began)
              : newWrites(before, surveys, began);
        });
  }

  /**
   * Builds a segment with the newly committed batches, or an empty segment if the groups are idle
   * (cases 1 and 2 in the class comment).
   */
  private CompletableFuture<Content> newWrites(
      ArchiveCatalog before, List<ArchivedCluster.Survey> surveys, ClockReading began) {
    var needed = offsetToReach(before);
    var builder = new SegmentBuilder(before, surveys, segmentBytes);
    var segment =
        needed == before.end().offset() && builder.isIdle()
            ? CompletableFuture.completedFuture(ArchiveSegment.empty(needed, before.positions()))
            : cluster.watermark(needed).thenCompose(target -> build(builder, target));
    return segment.thenApply(
        it -> new Content(before, it, builder.isPartial() ? Optional.empty() : Optional.of(began)));
  }

  private CompletableFuture<ArchiveSegment> build(SegmentBuilder builder, long target) {
    return cluster.fences().thenCompose(fences -> builder.build(target, fences));
  }

  /**
   * Handles a missing batch. If the batch is now considered lost, this method records a gap, and
   * returns an empty segment that skips to the present (case 3 in the class comment).
   *
   * @throws SegmentBuilder.MissingBatch if the next round should look for the batch again
   */
  CompletableFuture<Content> skipOrThrow(
      ArchiveCatalog before, SegmentBuilder.MissingBatch missing) {
    if (!givesUpOn(missing)) {
      throw missing;
    }
    var withGap = before.withGap(missing.getMessage());
    LOG.warn("{}", withGap.inventory().lastLoss().orElseThrow().reason());
    return skipToPresent(withGap, clock.read());
  }

  /**
   * Builds an empty segment that skips to the current last batch of each group (case 3 in the class
   * comment). The segment ends at the watermark, which is an offset (a position in the order of all
   * writes) up to which all writes are committed. The watermark is read after the groups' last
   * batches have been determined, so that it covers all writes in these batches.
   */
  private CompletableFuture<Content> skipToPresent(ArchiveCatalog before, ClockReading began) {
    return cluster
        .ends()
        .thenCompose(groups ->
            cluster
                .watermark(offsetToReach(before))
                .thenApply(offset -> ArchiveSegment.empty(offset, groups.positions())))
        .thenApply(segment -> new Content(before, segment, Optional.of(began)));
  }

  /**
   * Returns the minimum offset that the next segment should reach. This is the offset at which the
   * archive ends, or the offset of a base backup if that is higher. A base backup may contain
   * writes up to its offset, so a restore from it cannot stop at an earlier point. The backup
   * therefore becomes usable only when the segments have reached that offset.
   */
  private static long offsetToReach(ArchiveCatalog catalog) {
    return catalog.inventory().bases().stream()
        .mapToLong(BaseBackup::offset)
        .reduce(catalog.end().offset(), Math::max);
  }

  /**
   * Counts a round that has failed to find a batch, and returns true if the batch is now considered
   * lost.
   */
  private boolean givesUpOn(SegmentBuilder.MissingBatch missing) {
    if (missingRounds++ == 0) {
      missingSinceNanos = nanoTime.getAsLong();
    }
    return missingRounds > MISSING_BATCH_ROUNDS
        && (missing.haveAllAnswered
            || nanoTime.getAsLong() - missingSinceNanos >= SILENT_REPLICA_TIMEOUT.toNanos());
  }

  /** Compresses a segment, and computes the catalog to store with it. */
  Upload uploadOf(ArchiveGeneration generation, Content content) {
    var before = content.before();
    var segment = content.segment();
    var round =
        new TrustedTimes.RoundTimes(
            content.completeAt(),
            clock.baselineMicros() / 1000,
            clock.observedSinceMillis(),
            clock.revokedRange());
    var times = before.times().after(before.end().segment() + 1, segment, round);
    var compressed = Archive.compress(segment);
    var catalog =
        before.after(
            generation,
            cluster.format(),
            cluster.periods(),
            segment,
            compressed.length,
            times,
            elapsed.take());
    return new Upload(catalog, compressed, content.completeAt().isEmpty());
  }
}
