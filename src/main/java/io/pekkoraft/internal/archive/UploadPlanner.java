package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.common.clock.ClockReading;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the next segment contains, and computes its {@link Catalog}. The {@link Archiver}
 * uploads the result. There are four cases:
 *
 * <ol>
 *   <li>The groups have committed new batches. The segment has them.
 *   <li>The groups are idle. The segment is empty, and only extends the restorable range to the
 *       present. No quiescent group wakes up for it.
 *   <li>A regrouping has replaced the groups. The segments first take the last batches of the old
 *       groups, and a regrouping segment then leads to the new ones.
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
   * @param endsWithSeal see {@link Segment#endsWithSeal}
   */
  record Upload(Catalog catalog, byte[] segment, boolean isPartial, boolean endsWithSeal) {}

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
   * @param mayBeSealed whether a regrouping may have sealed the groups. Sealed groups look idle,
   *     while new groups that this node does not know yet accept writes. So they must answer a
   *     request before the restorable range may grow
   * @throws SegmentBuilder.MissingBatch if the next round should look for a batch again
   * @throws SegmentBuilder.Diverged if the archive has batches that this cluster has not committed
   * @throws BackupException with the reason {@code REFUSED} if the groups have other ids than those
   *     in the archive
   */
  Upload next(Generation generation, Catalog before, boolean mayBeSealed) {
    var began = clock.read();
    var layout = before.groups();
    if (!cluster.grouping().layouts().contains(layout)) {
      var cause = "A regrouping has deleted groups whose last writes it lacks.";
      return skipToPresent(generation, before, cause, began);
    }
    var surveys = cluster.survey(layout);
    var positions = surveys.stream().map(ArchivedCluster.Survey::newest).toList();
    if (Catalog.clusterIdOf(positions) != before.clusterId()) {
      throw OwnershipCheck.belongsToAnotherCluster(archive);
    } else if (before.startsNewChain()) {
      return skipToPresent(generation, before, "", began);
    }
    var switched = cluster.switched().filter(it -> it.from().equals(layout));
    try {
      return switched.isPresent()
          ? followRegrouping(generation, before, surveys, switched.get())
          : newWrites(generation, before, surveys, mayBeSealed, began);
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
      boolean mayBeSealed,
      ClockReading began) {
    var layout = before.groups();
    var needed = offsetToReach(before);
    var builder = new SegmentBuilder(before, surveys, segmentBytes);
    if (needed == before.end().offset() && builder.isIdle() && !mayBeSealed) {
      var segment = Segment.empty(needed, before.positions());
      return upload(generation, before, layout, segment, Optional.of(began));
    }
    var segment = builder.build(cluster.awaitWatermark(layout, needed), cluster.fences(layout));
    var completeAt = Optional.of(began).filter(it -> !builder.isPartial());
    return upload(generation, before, layout, segment, completeAt);
  }

  /**
   * Case 3. The new groups may already have acknowledged writes, which these segments lack. So the
   * time of this round does not become restorable.
   */
  private Upload followRegrouping(
      Generation generation,
      Catalog before,
      List<ArchivedCluster.Survey> surveys,
      Grouping.Change change) {
    var ends = cluster.fences(change.from());
    if (!ArchivedCluster.positionsAt(ends, surveys).equals(before.positions())) {
      var lastBatches =
          new SegmentBuilder(before, surveys, segmentBytes).build(change.floor(), ends);
      return upload(generation, before, change.from(), lastBatches, Optional.empty());
    }
    var segment = SegmentBuilder.regroupingSegment(before, cluster, change.to());
    return upload(generation, before, change.to(), segment, Optional.empty());
  }

  /**
   * Case 4.
   *
   * @param cause why writes are lost, as a sentence; not used if the catalog {@link
   *     Catalog#startsNewChain}
   */
  private Upload skipToPresent(
      Generation generation, Catalog before, String cause, ClockReading began) {
    var layout = cluster.grouping().layout();
    // The new groups of a regrouping keep no backlog until they serve, so wait for that.
    cluster.awaitWatermark(layout, 0);
    var positions = ArchivedCluster.positionsAt(cluster.fences(layout), cluster.survey(layout));
    var segment = Segment.empty(cluster.awaitWatermark(layout, offsetToReach(before)), positions);
    var after = before;
    if (!before.startsNewChain()) {
      after = before.withGap(cause);
      LOG.warn("{}", after.inventory().lastLoss().orElseThrow().reason());
    }
    return upload(generation, after, layout, segment, Optional.of(began));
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
      Generation generation,
      Catalog before,
      GroupLayout layout,
      Segment segment,
      Optional<ClockReading> completeAt) {
    var round =
        new TrustedTimes.RoundTimes(
            completeAt,
            clock.baselineMicros() / 1000,
            clock.observedSinceMillis(),
            clock.revokedRange());
    var times = before.times().after(before.end().segment() + 1, segment, round);
    var content = Archive.compress(segment);
    var catalog =
        before.after(
            generation, cluster.format(), layout, segment, content.length, times, elapsed.take());
    return new Upload(catalog, content, completeAt.isEmpty(), segment.endsWithSeal());
  }
}
