package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.clock.ClusterClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the next segment contains, and computes its {@link Catalog}. The {@link Archiver}
 * uploads the result. There are three cases:
 *
 * <ol>
 *   <li>The groups have committed new batches. The segment has them.
 *   <li>The groups are idle. The segment is empty, and only extends the restorable range to the
 *       present. No quiescent group wakes up for it.
 *   <li>The archive is new, or no node has the next batches any more. An empty segment skips to the
 *       present, and the next base backup includes the skipped writes. Unless the archive is new,
 *       the catalog records a gap.
 * </ol>
 *
 * <p>Guarded by the lock of the archiver.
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
   * @param segment the compressed {@link Segment}
   * @param isPartial whether acknowledged writes may remain, so that the next round should follow
   *     at once
   */
  record Upload(Catalog catalog, byte[] segment, boolean isPartial) {}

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
   * Fetches the writes that follow a catalog. Blocks.
   *
   * @throws SegmentBuilder.MissingBatch if the next round should look for a batch again
   * @throws SegmentBuilder.Diverged if the archive has batches that this cluster has not committed
   * @throws BackupException with the reason {@code REFUSED} if the groups have other ids than those
   *     in the archive
   */
  Upload next(Generation generation, Catalog before) {
    var began = clock.read();
    var surveys = cluster.survey();
    var positions = surveys.stream().map(ArchivedCluster.Survey::newest).toList();
    if (Catalog.clusterIdOf(positions) != before.clusterId()) {
      throw OwnershipCheck.belongsToAnotherCluster(archive);
    } else if (before.startsNewChain()) {
      return skipToPresent(generation, before, "", began);
    }
    try {
      return newWrites(generation, before, surveys, began);
    } catch (SegmentBuilder.MissingBatch missing) {
      if (!givesUpOn(missing)) {
        throw missing;
      }
      return skipToPresent(generation, before, missing.getMessage(), began);
    }
  }

  /** Cases 1 and 2. */
  private Upload newWrites(
      Generation generation,
      Catalog before,
      List<ArchivedCluster.Survey> surveys,
      ClockReading began) {
    var needed = offsetToReach(before);
    var builder = new SegmentBuilder(before, surveys, segmentBytes);
    if (needed == before.end().offset() && builder.isIdle()) {
      var segment = Segment.empty(needed, before.positions());
      return upload(generation, before, segment, Optional.of(began));
    }
    var segment = builder.build(cluster.awaitWatermark(needed), cluster.fences());
    var completeAt = Optional.of(began).filter(it -> !builder.isPartial());
    return upload(generation, before, segment, completeAt);
  }

  /**
   * Case 3.
   *
   * @param cause why writes are lost, as a sentence; not used if the catalog {@link
   *     Catalog#startsNewChain}
   */
  private Upload skipToPresent(
      Generation generation, Catalog before, String cause, ClockReading began) {
    var positions = ArchivedCluster.positionsAt(cluster.fences(), cluster.survey());
    var segment = Segment.empty(cluster.awaitWatermark(offsetToReach(before)), positions);
    var after = before;
    if (!before.startsNewChain()) {
      after = before.withGap(cause);
      LOG.warn("{}", after.inventory().lastLoss().orElseThrow().reason());
    }
    return upload(generation, after, segment, Optional.of(began));
  }

  /** A new base backup can only be restored once the segments have reached its offset. */
  private static long offsetToReach(Catalog catalog) {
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

  /**
   * Compresses a segment, and computes its catalog.
   *
   * @param completeAt with this segment, the archive has all writes that were acknowledged before
   *     this time; empty if the segment is partial
   */
  private Upload upload(
      Generation generation, Catalog before, Segment segment, Optional<ClockReading> completeAt) {
    var round =
        new TrustedTimes.RoundTimes(
            completeAt,
            clock.baselineMicros() / 1000,
            clock.observedSinceMillis(),
            clock.revokedRange());
    var times = before.times().after(before.end().segment() + 1, segment, round);
    var content = Archive.compress(segment);
    var catalog =
        before.after(generation, cluster.format(), segment, content.length, times, elapsed.take());
    return new Upload(catalog, content, completeAt.isEmpty());
  }
}
