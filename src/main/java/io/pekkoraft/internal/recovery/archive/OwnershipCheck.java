package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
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
 * Checks that the location holds this cluster's archive, before a node begins a {@link
 * ArchiveGeneration} there. Writing to the wrong archive would mix two histories, or hide that the
 * real one is lost.
 *
 * <p>Comparing the ids of the groups is not enough. A staging cluster on cloned disks has the same
 * ids as production, and a missing mount looks like a new archive. So the check also uses what the
 * nodes remember ({@link LastSeenSegment}). It refuses to write in five cases:
 *
 * <ol>
 *   <li>The archive has other group ids.
 *   <li>The location ends before a segment that a node has seen: it was emptied or rolled back, or
 *       is not mounted.
 *   <li>The archive does not end in this cluster's history, or that can no longer be proved.
 *   <li>At least half of the nodes have another name or path than before, as clones would.
 *   <li>Another cluster is writing at this moment.
 * </ol>
 *
 * <p>Example for case 5: a clone starts, and finds segment 42, which none of its running nodes has
 * written. It waits for two intervals without a new segment, 10 s by default. Segments 43 and 44
 * appear instead, so it refuses. After an ordinary crash of the archiver, none would appear, and
 * the next leader would continue with 43.
 *
 * <p>An operator can override cases 2 to 5 with {@code ctl claim-archive}. The methods whose names
 * begin with {@code check} return the objection for the operator, or nothing. Only the steps of the
 * {@link Archiver} call it.
 */
final class OwnershipCheck {
  /** An unknown archiver counts as stopped after this many intervals without a new segment. */
  private static final int QUIET_INTERVALS = 2;

  /** An archiver that crashes may have written this many segments that no other node has seen. */
  private static final int MAX_UNSEEN_SEGMENTS = 2;

  private static final String ADVICE =
      " If this cluster is a copy, give it another pekko-raft.archive.location. If it is the"
          + " original, stop all copies and run `pekko-raft ctl claim-archive`.";

  private static final String CLONE_HAS_WRITTEN =
      "has writes that this cluster has not made: a copy of its disks has run." + ADVICE;

  private static final String IDLE_CLONE_HAS_RUN =
      "has gone on without this cluster's writes: a copy of its disks has run, or a clock was"
          + " wrong."
          + ADVICE;

  private final Archive archive;
  private final ArchivedCluster cluster;
  private final Duration quietTime;
  private final LongSupplier nanoTime;
  private final Supplier<String> newArchiverId;

  /** The newest segment of an unknown archiver. Cleared when this node begins a generation. */
  private Optional<SegmentId> watched = Optional.empty();

  /** When this node first found {@code watched}. */
  private long watchedSinceNanos;

  /** How often {@code watched} has changed within one generation. */
  private int advances;

  /**
   * What the location and the groups show.
   *
   * @param reports those of all nodes that have answered, including this one
   * @param end the end of the location
   * @param lastSeenCatalog that of the newest segment that a node has seen, if it is intact
   * @param found the newer of these two catalogs
   * @param positions the last batch of each group
   * @param foreignHistory the objection of case 3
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
   * Reads the location, and then asks the groups. The result fails in case 1.
   *
   * @param reports those of all nodes that have answered, including this one
   */
  CompletableFuture<Evidence> collect(List<ArchiveReport> reports) {
    return compare(NewestSegment.searchFrom(ArchiveReport.newestSeen(reports), archive), reports);
  }

  /** Asks the groups again only if the location has another end than before. */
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
    // On a server that ignores If-None-Match, a delayed marker can replace another, and hide that
    // generation from the search. So the segment that the nodes have seen counts too.
    var found =
        Stream.concat(end.catalog().stream(), lastSeenCatalog.stream())
            .max(Comparator.comparing(ArchiveCatalog::segmentId));
    return cluster
        .ends()
        .thenCompose(
            groups ->
                found
                    .map(it -> checkHistory(it, groups, reports))
                    .orElse(CompletableFuture.completedFuture(Optional.empty()))
                    .thenApply(
                        objection ->
                            new Evidence(
                                reports,
                                end,
                                lastSeenCatalog,
                                found,
                                groups.positions(),
                                objection)));
  }

  /**
   * Runs the checks, and creates the marker of the next generation if they pass.
   *
   * @param isOverridden whether an operator has just run {@code ctl claim-archive}
   * @param isUrgent whether a node is stopping, and can't wait to see if another cluster writes
   * @return empty if the node should try again in the next round
   * @throws BackupException with the reason {@code REFUSED} if an operator must act
   */
  Optional<ArchiveGeneration> tryBeginGeneration(
      Evidence evidence, boolean isOverridden, boolean isUrgent) {
    catalogToContinue(evidence, isOverridden);
    var end = evidence.end();
    if (!isOverridden && !hasNoOtherArchiver(end.catalog(), evidence.reports(), isUrgent)) {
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
   * Checks cases 2 to 4, and returns the catalog that the next segment should continue. Throws as
   * {@link #tryBeginGeneration}.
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
      throw archive.refused(objection.get());
    }
    // The operator has overridden the check. If a clone has written, continue from our last
    // segment, which drops the writes of the clone. If that segment is gone, keep what is there and
    // record a gap, because it may be all that is left of the older times.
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

  /** Case 1, which no operator can override. */
  static BackupException belongsToAnotherCluster(Archive archive) {
    return archive.refused(
        "belongs to another cluster, or to this one before a restore or a recovery. Set"
            + " pekko-raft.archive.location to a new location.");
  }

  /** Cases 1 and 3: compares the ids and running hashes of the groups with those in the archive. */
  private CompletableFuture<Optional<String>> checkHistory(
      ArchiveCatalog found, ArchivedCluster.Ends groups, List<ArchiveReport> reports) {
    if (found.clusterId() != ArchiveCatalog.clusterIdOf(groups.positions())) {
      throw belongsToAnotherCluster(archive);
    }
    return CompletableFuture.completedFuture(groups)
        .thenCompose(it -> SegmentBuilder.requireOwnHistory(found, it))
        .thenCompose(
            own ->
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
      // The backlog is gone, so no hash can tell.
      return CompletableFuture.completedFuture(checkKnown(found, reports));
    }
    return CompletableFuture.failedFuture(failure);
  }

  /**
   * Detects an idle clone, which adds no batch, but extends the restorable range. Example: the
   * catalog says that it is complete up to 12:10, but lacks a write of this cluster from 12:05.
   */
  private static CompletableFuture<Optional<String>> checkNoWriteSkipped(
      ArchiveCatalog found, ArchivedCluster.Ends groups) {
    var completeMillis = found.times().latestMillis() - TrustedTimes.MAX_COMMIT_MILLIS;
    return SegmentBuilder.firstWritesAfter(found, groups)
        .thenApply(
            writes ->
                writes.stream()
                    .filter(it -> it.time().isTrusted() && it.time().millis() < completeMillis)
                    .findFirst()
                    .map(skipped -> IDLE_CLONE_HAS_RUN));
  }

  private static Optional<String> checkKnown(ArchiveCatalog found, List<ArchiveReport> reports) {
    return isKnown(found.segmentId(), reports)
        ? Optional.empty()
        : Optional.of(
            "ends with writes that this cluster can no longer compare with its own." + ADVICE);
  }

  /**
   * Whether this cluster has written a segment, by the nodes' records: a running node has begun its
   * generation, or a node has seen a segment shortly before it. To have seen any segment of the
   * generation would not do, because an old clone has too.
   */
  private static boolean isKnown(SegmentId end, List<ArchiveReport> reports) {
    return reports.stream()
            .anyMatch(it -> it.archiverId().equals(Optional.of(end.generation().archiverId())))
        || reports.stream()
            .flatMap(it -> it.lastSeen().stream())
            .anyMatch(
                it ->
                    it.generation().equals(end.generation())
                        && end.ordinal() - it.ordinal() <= MAX_UNSEEN_SEGMENTS);
  }

  /** Case 2. */
  private static Optional<String> checkNothingLost(
      Optional<ArchiveCatalog> found, Optional<SegmentId> lastSeen) {
    return lastSeen
        .filter(seen -> found.map(it -> it.precedes(seen)).orElse(true))
        .map(
            seen ->
                (found.isEmpty() ? "has vanished or is empty" : "has gone back")
                    + ": it lacks "
                    + seen.object()
                    + ". Check its mount or bucket; the nodes keep the new writes meanwhile. If it"
                    + " is lost for good, run `pekko-raft ctl claim-archive`.");
  }

  /** Case 4. Single nodes move in normal operation, but in a clone all of them have moved. */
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
        : Optional.of("was written from these disks under other node names or paths." + ADVICE);
  }

  /**
   * Case 5. A clone of an idle cluster, with the same names and paths, passes all other checks. It
   * can only notice that the original still uploads segments. Returns false while it waits for
   * that.
   */
  private boolean hasNoOtherArchiver(
      Optional<ArchiveCatalog> found, List<ArchiveReport> reports, boolean isUrgent) {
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
    if (nanoTime.getAsLong() - watchedSinceNanos >= quietTime.toNanos()) {
      return true;
    } else if (advances > 1) { // A deposed archiver may finish one round.
      throw archive.refused("is being written by another cluster with the same disks." + ADVICE);
    }
    return isUrgent && advances == 0;
  }
}
