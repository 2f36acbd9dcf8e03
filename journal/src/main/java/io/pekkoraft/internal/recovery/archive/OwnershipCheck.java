package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks that the configured location holds this cluster's backup archive, before a node starts a
 * new {@link ArchiveGeneration} (a period in which one node, the archiver, uploads segments with
 * the cluster's writes). Writing to the wrong archive would mix two histories, or hide the fact
 * that the real archive is lost.
 *
 * <p>Comparing the ids of the event store's Raft groups is not enough. A staging cluster on cloned
 * disks has the same ids as production, and a missing mount looks like a new archive. The check
 * therefore also uses what each node has recorded on its disk ({@link LastSeenSegment}), which the
 * nodes send in their {@link ArchiveReport}s when asked. The check forbids writing in five cases:
 *
 * <ol>
 *   <li>The archive has different group ids.
 *   <li>The archive ends before a segment that a node has seen. The location was emptied or rolled
 *       back, or is not mounted.
 *   <li>The last writes in the archive are not part of this cluster's history, or it can no longer
 *       be proved that they are.
 *   <li>The archive is not empty, and at least half of the responding nodes that have recorded a
 *       segment have changed their node name or the path of their data directory since then, as
 *       clones would.
 *   <li>Another cluster is writing to the archive at this moment.
 * </ol>
 *
 * Example for case 5: a clone starts and finds segment 42, which none of its running nodes has
 * written. It waits for two upload intervals without a new segment (10 seconds by default).
 * Segments 43 and 44 appear instead, so the clone does not write. After an ordinary crash of the
 * archiver, no new segment would appear, and the next archiver would continue with segment 43.
 *
 * <p>An operator can override cases 2 to 4 with {@code ctl claim-archive}. Case 5 has no override,
 * so that a claim on a clone cannot take the archive from the running original. The methods whose
 * names start with {@code check} return an objection, which is a message for the operator, or empty
 * if the check passes. An instance is called only from the steps of the {@link Archiver}.
 */
final class OwnershipCheck {
  /**
   * The number of upload intervals without a new segment after which an unknown archiver is
   * considered to have stopped.
   */
  private static final int QUIET_INTERVALS = 2;

  /**
   * The maximum number of segments that a crashed archiver is assumed to have written without any
   * other node seeing them.
   */
  private static final int MAX_UNSEEN_SEGMENTS = 2;

  private static final String ADVICE =
      " If this cluster is a copy, give it another pekko-raft.archive.location. If it is the"
          + " original, stop all copies and run `pekko-raft ctl claim-archive`.";

  private static final String CLONE_HAS_WRITTEN =
      "has writes that this cluster has not made: a copy of its disks has run." + ADVICE;

  private static final String IDLE_CLONE_HAS_RUN =
      "is missing writes of this cluster from a period that it records as complete: a copy of its"
          + " disks has run, or a clock was wrong."
          + ADVICE;

  private static final String NOT_COMPARABLE =
      "may have been written by a copy of this cluster: this cluster can no longer compare"
          + " the newest archived writes with its own writes."
          + ADVICE;

  /** The cause that marks a refusal for {@link #hasOtherOwner}. */
  private static final class OtherOwner extends Exception {
    private static final long serialVersionUID = 1L;
  }

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Duration quietTime;
  private final LongSupplier nanoTime;
  private final Supplier<String> newArchiverId;

  /**
   * The newest segment of an unknown archiver, that is, of an archive generation that no node
   * reports as its own. This node watches whether more segments follow that segment. The field is
   * cleared when this node starts an archive generation.
   */
  private Optional<SegmentId> watched = Optional.empty();

  /** The monotonic time at which this node first found the segment in {@code watched}. */
  private long watchedSinceNanos;

  /** The number of times that {@code watched} has changed within the same archive generation. */
  private int advances;

  /**
   * The information from the archive, the nodes and the event groups (the Raft groups of the event
   * store) on which the ownership check is based.
   *
   * @param reports the reports of the responding nodes that use this archive location, including
   *     this node
   * @param end the result of searching the archive for its newest segment
   * @param lastSeenCatalog the catalog (the archive's table of contents, which is part of each
   *     segment) of the newest segment that any node has seen, if that segment is intact
   * @param found the newer of the catalog in {@code end} and {@code lastSeenCatalog}
   * @param positions the last batch of each event group. An event group commits its writes in
   *     numbered batches, and keeps a running hash over them
   * @param foreignHistory the objection if the last writes in the archive cannot be shown to be
   *     part of this cluster's history (case 3 in the class comment)
   */
  record Evidence(
      List<ArchiveReport> reports,
      NewestSegment end,
      Optional<ArchiveCatalog> lastSeenCatalog,
      Optional<ArchiveCatalog> found,
      List<BatchPosition> positions,
      Optional<String> foreignHistory) {}

  OwnershipCheck(
      Archive archive,
      ArchivedCluster cluster,
      Duration interval,
      LongSupplier nanoTime,
      Supplier<String> newArchiverId) {
    this.archive = archive;
    this.cluster = cluster;
    this.quietTime = interval.multipliedBy(QUIET_INTERVALS);
    this.nanoTime = nanoTime;
    this.newArchiverId = newArchiverId;
  }

  /**
   * Collects the evidence: searches the archive for its newest segment, and then queries the event
   * groups. The result fails if the archive has different group ids (case 1 in the class comment).
   *
   * @param reports the reports of the responding nodes that use this archive location, including
   *     this node
   */
  CompletableFuture<Evidence> collect(List<ArchiveReport> reports) {
    NewestSegment end;
    try {
      end = NewestSegment.searchFrom(ArchiveReport.newestSeen(reports), archive);
    } catch (BackupException e) {
      // The search refuses only a format version that this cluster can't have written.
      throw Archive.isRefusal(e) ? ofOtherOwner(e) : e;
    }
    return compare(end, reports);
  }

  /**
   * Searches the archive again. If the newest segment has changed, this method queries the event
   * groups again, and returns new evidence. Otherwise, it returns {@code before}.
   */
  CompletableFuture<Evidence> collectAgain(Evidence before) {
    var known = before.end().catalog();
    var end = NewestSegment.searchFrom(known.map(ArchiveCatalog::segmentId), archive);
    return end.catalog().equals(known)
        ? CompletableFuture.completedFuture(before)
        : compare(end, before.reports());
  }

  private CompletableFuture<Evidence> compare(NewestSegment end, List<ArchiveReport> reports) {
    var lastSeenCatalog =
        ArchiveReport.newestSeen(reports)
            .map(SegmentId::object)
            .filter(archive::hasIntactSegment)
            .map(archive::catalog);
    // Also consider the segment that the nodes have seen, because the search can miss it. A node
    // starts an archive generation by creating a marker object, and the search finds the
    // generation's folder through the ID in that marker. On a server that ignores If-None-Match, a
    // delayed upload from another node can overwrite the marker with a different ID, which hides
    // the folder from the search.
    var found =
        Stream.concat(end.catalog().stream(), lastSeenCatalog.stream())
            .max(Comparator.comparing(ArchiveCatalog::segmentId));
    return cluster
        .ends()
        .thenCompose(groups ->
            found
                .map(it -> checkHistory(it, groups, reports))
                .orElse(CompletableFuture.completedFuture(Optional.empty()))
                .thenApply(objection ->
                    new Evidence(
                        reports, end, lastSeenCatalog, found, groups.positions(), objection)));
  }

  /**
   * Runs the checks and, if they pass, starts the next archive generation by creating its marker
   * object.
   *
   * @param isOverridden whether an operator has just run {@code ctl claim-archive}
   * @param isUrgent whether an upload is needed immediately, for example because a node is
   *     stopping. This node then does not wait to see whether another cluster is writing, unless it
   *     has already seen an unknown archiver add a segment
   * @return the new archive generation, or empty if the node should try again later
   * @throws BackupException with the reason {@code REFUSED} if a check fails and an operator must
   *     act
   */
  Optional<ArchiveGeneration> tryBeginGeneration(
      Evidence evidence, boolean isOverridden, boolean isUrgent) {
    var end = evidence.end();
    // Watch even while another check fails, so that a later claim does not have to wait.
    var isQuiet = watch(end.catalog(), evidence.reports());
    catalogToContinue(evidence, isOverridden);
    if (!isQuiet && !mayBeginEarly(isOverridden, isUrgent)) {
      return Optional.empty();
    }
    if (end.lastGeneration() == 0) {
      archive.store().prepare();
    }
    var generation = new ArchiveGeneration(end.lastGeneration() + 1, newArchiverId.get());
    if (!archive.begin(generation)) {
      return Optional.empty();
    }
    watched = Optional.empty();
    return Optional.of(generation);
  }

  /**
   * Checks cases 2 to 4 of the class comment, and returns the catalog from which the next segment
   * continues.
   *
   * @throws BackupException with the reason {@code REFUSED} if a check fails and {@code
   *     isOverridden} is false
   */
  ArchiveCatalog catalogToContinue(Evidence evidence, boolean isOverridden) {
    var reports = evidence.reports();
    var lastSeen = ArchiveReport.newestSeen(reports);
    var found = evidence.found();
    var foreignHistory = evidence.foreignHistory();
    var objection =
        checkNothingLost(found, lastSeen)
            .or(() -> foreignHistory)
            .or(() -> found.flatMap(it -> checkDisksNotMoved(reports)));
    if (objection.isEmpty()) {
      return found.orElse(ArchiveCatalog.empty(evidence.positions()));
    } else if (!isOverridden) {
      var refusal = archive.refused(objection.get());
      throw showsOtherOwner(evidence) ? ofOtherOwner(refusal) : refusal;
    }
    // The operator has overridden the check. If a clone appears to have written to the archive,
    // continue from the last segment that this cluster has seen, so that the next catalog leaves
    // out the clone's writes. If that segment is gone or corrupt, keep the archive's current
    // contents, because they may be the only remaining backup of earlier times. In that case,
    // record a gap, which is a place that no restore can cross. Always increase the count of
    // overrides. Segment ids are ordered by that count first, so the next segment counts as the
    // newest even if its number is lower.
    var own =
        foreignHistory.isEmpty()
            ? found
            : evidence
                .lastSeenCatalog()
                .or(() -> found.map(it -> it.withGap("Its writes can't be continued.")));
    var overrides =
        Stream.concat(lastSeen.stream(), found.map(ArchiveCatalog::segmentId).stream())
            .mapToLong(SegmentId::overrides);
    return own.orElse(ArchiveCatalog.empty(evidence.positions()))
        .withOverrides(overrides.max().orElse(0) + 1);
  }

  private boolean showsOtherOwner(Evidence evidence) {
    var reports = evidence.reports();
    return checkNothingLost(evidence.found(), ArchiveReport.newestSeen(reports)).isEmpty()
        && (evidence.foreignHistory().filter(it -> !it.equals(NOT_COMPARABLE)).isPresent()
            || checkDisksNotMoved(reports).isPresent()
            || advances > 1);
  }

  private static BackupException ofOtherOwner(BackupException refusal) {
    return new BackupException(refusal.reason(), refusal.getMessage(), new OtherOwner());
  }

  /**
   * Returns true if an error is a refusal with evidence of another cluster, as opposed to a refusal
   * that an outage of the storage can cause.
   */
  static boolean hasOtherOwner(Throwable error) {
    return error.getCause() instanceof OtherOwner;
  }

  /**
   * Returns the error for an archive with different group ids (case 1 in the class comment). An
   * operator cannot override this error.
   */
  static BackupException belongsToAnotherCluster(Archive archive) {
    return ofOtherOwner(
        archive.refused(
            "belongs to another cluster, or to this one before a restore or a recovery. Set"
                + " pekko-raft.archive.location to a new location."));
  }

  /**
   * Compares the id of each event group, and the running hash of its batches, with the values in
   * the archive (cases 1 and 3 in the class comment). Throws if the ids differ, and returns an
   * objection if the histories cannot be shown to match.
   */
  private CompletableFuture<Optional<String>> checkHistory(
      ArchiveCatalog found, ArchivedCluster.Ends groups, List<ArchiveReport> reports) {
    if (found.clusterId() != ArchiveCatalog.clusterIdOf(groups.positions())) {
      throw belongsToAnotherCluster(archive);
    }
    return CompletableFuture.completedFuture(groups)
        .thenCompose(it -> SegmentBuilder.requireOwnHistory(found, it))
        .thenCompose(own ->
            isKnown(found.segmentId(), reports)
                ? CompletableFuture.completedFuture(Optional.<String>empty())
                : checkNoWriteSkipped(found, groups))
        .exceptionallyCompose(
            failure -> objectionFor(ExceptionCauses.unwrapped(failure), found, reports));
  }

  private static CompletableFuture<Optional<String>> objectionFor(
      Throwable failure, ArchiveCatalog found, List<ArchiveReport> reports) {
    if (failure instanceof SegmentBuilder.Diverged) {
      return CompletableFuture.completedFuture(Optional.of(CLONE_HAS_WRITTEN));
    } else if (failure instanceof SegmentBuilder.MissingBatch) {
      // The hashes cannot be compared, so fall back on the nodes' records. A group has committed
      // more batches since the end of the archive. The comparison has to extend the archive's hash
      // with those batches, but no responding replica still has the next one. A replica drops the
      // batches that it considers archived, and also drops batches when they exceed a size limit.
      return CompletableFuture.completedFuture(checkKnown(found, reports));
    }
    return CompletableFuture.failedFuture(failure);
  }

  /**
   * Detects that an idle clone has written to the archive. Such a clone adds no batches, so the
   * hashes still match, but it extends the range of restorable times. For example, the catalog
   * claims to be complete up to 12:10, but a write that this cluster made at 12:05 is missing from
   * the archive.
   */
  private static CompletableFuture<Optional<String>> checkNoWriteSkipped(
      ArchiveCatalog found, ArchivedCluster.Ends groups) {
    var completeMillis = found.times().latestMillis() - TrustedTimes.MAX_COMMIT_MILLIS;
    return SegmentBuilder.firstWritesAfter(found, groups)
        .thenApply(writes ->
            writes.stream()
                .filter(it -> it.time().isTrusted() && it.time().millis() < completeMillis)
                .findFirst()
                .map(skipped -> IDLE_CLONE_HAS_RUN));
  }

  private static Optional<String> checkKnown(ArchiveCatalog found, List<ArchiveReport> reports) {
    return isKnown(found.segmentId(), reports) ? Optional.empty() : Optional.of(NOT_COMPARABLE);
  }

  /**
   * Returns true if the nodes' reports indicate that this cluster wrote the segment {@code end}.
   * There are two such cases. In the first, a node reports the segment's archive generation as the
   * last generation that it has started since its process was launched. In the second, the last
   * segment that a node has seen belongs to that generation, and is at most {@link
   * #MAX_UNSEEN_SEGMENTS} segments before {@code end}. Having seen just any segment of the
   * generation is not enough, because a clone whose disks were copied earlier in that generation
   * has seen one too.
   */
  private static boolean isKnown(SegmentId end, List<ArchiveReport> reports) {
    return reports.stream()
            .anyMatch(it -> it.archiverId().equals(Optional.of(end.generation().archiverId())))
        || reports.stream()
            .flatMap(it -> it.lastSeen().stream())
            .anyMatch(it ->
                it.generation().equals(end.generation())
                    && end.ordinal() - it.ordinal() <= MAX_UNSEEN_SEGMENTS);
  }

  /**
   * Returns an objection if the archive ends before a segment that a node has seen (case 2 in the
   * class comment).
   */
  private static Optional<String> checkNothingLost(
      Optional<ArchiveCatalog> found, Optional<SegmentId> lastSeen) {
    return lastSeen
        .filter(seen -> found.map(it -> it.precedes(seen)).orElse(true))
        .map(seen ->
            (found.isEmpty()
                    ? "has vanished or is empty"
                    : "has been rolled back to an earlier state")
                + ": it lacks "
                + seen.object()
                + ". Check its mount or bucket; the nodes keep the new writes meanwhile. If the"
                + " archived data is permanently lost, run `pekko-raft ctl claim-archive`.");
  }

  /**
   * Returns an objection if at least half of the responding nodes that have recorded a segment have
   * since changed their name or the path of their data directory (case 4 in the class comment).
   * Individual nodes move during normal operation, but cloning a cluster usually moves all nodes.
   */
  private static Optional<String> checkDisksNotMoved(List<ArchiveReport> reports) {
    var moved =
        reports.stream()
            .filter(it -> it.identityMatch() == LastSeenSegment.IdentityMatch.OTHER)
            .count();
    var stayed =
        reports.stream()
            .filter(it -> it.identityMatch() == LastSeenSegment.IdentityMatch.SAME)
            .count();
    return moved == 0 || moved < stayed
        ? Optional.empty()
        : Optional.of(
            "was written from these disks under other node names or paths, so this cluster may be a"
                + " copy of the original."
                + ADVICE);
  }

  /**
   * Records the newest segment, and returns true if no other cluster appears to be writing to the
   * archive (case 5 in the class comment).
   *
   * <p>A clone of an idle cluster that has the same node names and paths passes all other checks.
   * It can only be detected by the fact that the original cluster is still uploading segments.
   */
  private boolean watch(Optional<ArchiveCatalog> found, List<ArchiveReport> reports) {
    var newest = found.map(ArchiveCatalog::segmentId);
    var archiverId = newest.map(it -> it.generation().archiverId());
    if (newest.isEmpty() || reports.stream().anyMatch(it -> it.archiverId().equals(archiverId))) {
      return true;
    }
    if (!newest.equals(watched)) {
      advances =
          watched.map(SegmentId::generation).equals(newest.map(SegmentId::generation))
              ? advances + 1
              : 0;
      watched = newest;
      watchedSinceNanos = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - watchedSinceNanos >= quietTime.toNanos();
  }

  /**
   * Returns true if an urgent upload may begin although the archive has not been quiet for long
   * enough. Throws if new segments keep appearing, or if an operator waits for a claim.
   */
  private boolean mayBeginEarly(boolean isOverridden, boolean isUrgent) {
    // Refuse only from the second new segment on. An archiver of this cluster that has just been
    // replaced may still finish one upload.
    if (advances > 1) {
      throw ofOtherOwner(
          archive.refused(
              "is being written by another cluster, which runs on a copy of this cluster's disks or"
                  + " on their originals."
                  + ADVICE));
    } else if (isOverridden) {
      throw archive.refused(
          "can be claimed only when no other cluster has written to it for "
              + SettingsReader.text(quietTime)
              + ". Repeat `pekko-raft ctl claim-archive` after that time.");
    }
    return isUrgent && advances == 0;
  }
}
