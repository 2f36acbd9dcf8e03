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
 * Decides what the next segment contains, and computes its {@link ArchiveCatalog}. The {@link
 * Archiver} uploads the result. There are three cases:
 *
 * <ol>
 *   <li>The groups have committed new batches. The segment has them.
 *   <li>The groups are idle. The segment is empty, and only extends the restorable range to the
 *       present. The groups write nothing for it.
 *   <li>The archive is new, or no node has the next batches any more. An empty segment skips to the
 *       present, and the next base backup includes the skipped writes. Unless the archive is new,
 *       the catalog records a gap.
 * </ol>
 *
 * <p>Only the archiver's steps call it, and the callbacks of its results change none of its fields.
 */
final class UploadPlanner {
  private static final Logger LOG = LoggerFactory.getLogger(UploadPlanner.class);

  /** A batch counts as lost only after it has been missing in more than this many rounds. */
  static final int MISSING_BATCH_ROUNDS = 3;

  /** How long to wait for a replica that does not answer, and may still have a missing batch. */
  static final Duration SILENT_REPLICA_TIMEOUT = Duration.ofMinutes(5);

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final ClusterClock clock;
  private final LongSupplier nanoTime;
  private final int segmentBytes;
  private final ElapsedTime elapsed;

  /** The number of rounds that have missed a batch since the archive last advanced. */
  private int missingRounds;

  /** When the first of those rounds ran. Only valid while {@code missingRounds > 0}. */
  private long missingSinceNanos;

  /**
   * The content of the next object.
   *
   * @param segment the compressed {@link ArchiveSegment}
   * @param isPartial whether acknowledged writes may remain, so that the next round should follow
   *     at once
   */
  record Upload(ArchiveCatalog catalog, byte[] segment, boolean isPartial) {}

  /**
   * The writes of the next segment.
   *
   * @param before the catalog that it continues
   * @param completeAt with this segment, the archive has all writes that were acknowledged before
   *     this time; empty if the segment is partial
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
   * Fetches the writes that follow a catalog. The result fails with:
   *
   * <ul>
   *   <li>{@link SegmentBuilder.MissingBatch}, for {@link #skipOrThrow};
   *   <li>{@link SegmentBuilder.Diverged} if the archive has batches that this cluster has not
   *       committed;
   *   <li>a refusal if the groups have other ids than those in the archive.
   * </ul>
   */
  CompletableFuture<Content> fetch(ArchiveCatalog before) {
    var began = clock.read();
    return cluster
        .survey()
        .thenCompose(
            surveys -> {
              var positions = surveys.stream().map(ArchivedCluster.Survey::newest).toList();
              if (ArchiveCatalog.clusterIdOf(positions) != before.clusterId()) {
                throw OwnershipCheck.belongsToAnotherCluster(archive);
              }
              return before.startsNewChain()
                  ? skipToPresent(before, began)
                  : newWrites(before, surveys, began);
            });
  }

  /** Cases 1 and 2. */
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
   * Case 3, if the batch now counts as lost.
   *
   * @throws SegmentBuilder.MissingBatch if the next round should look for it again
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

  /** Case 3. The watermark follows the positions, so it covers all their writes. */
  private CompletableFuture<Content> skipToPresent(ArchiveCatalog before, ClockReading began) {
    return cluster
        .ends()
        .thenCompose(
            groups ->
                cluster
                    .watermark(offsetToReach(before))
                    .thenApply(offset -> ArchiveSegment.empty(offset, groups.positions())))
        .thenApply(segment -> new Content(before, segment, Optional.of(began)));
  }

  /** A new base backup can only be restored once the segments have reached its offset. */
  private static long offsetToReach(ArchiveCatalog catalog) {
    return catalog.inventory().bases().stream()
        .mapToLong(BaseBackup::offset)
        .reduce(catalog.end().offset(), Math::max);
  }

  /** Counts a round that has missed a batch, and returns whether the batch now counts as lost. */
  private boolean givesUpOn(SegmentBuilder.MissingBatch missing) {
    if (missingRounds++ == 0) {
      missingSinceNanos = nanoTime.getAsLong();
    }
    return missingRounds > MISSING_BATCH_ROUNDS
        && (missing.haveAllAnswered
            || nanoTime.getAsLong() - missingSinceNanos >= SILENT_REPLICA_TIMEOUT.toNanos());
  }

  /** Compresses a segment, and computes its catalog. */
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
            generation, cluster.format(), segment, compressed.length, times, elapsed.take());
    return new Upload(catalog, compressed, content.completeAt().isEmpty());
  }
}
