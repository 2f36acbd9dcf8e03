package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Fence;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Decides whether a node may begin a generation, and which index it continues. In doubt it writes
 * nothing, and an operator decides. Not thread-safe.
 */
final class Takeover {
  /** For so many intervals, the end must stand still if its writer is no node of this cluster. */
  private static final int PATIENCE = 2;

  /** An archiver that crashes may have written so many segments that no other node has seen. */
  private static final int MAX_UNSEEN = 2;

  private static final String IF_ORIGINAL =
      " If this cluster is a copy, give it another pekko-raft.archive.location. If it is the"
          + " original, stop all copies and run `pekko-raft ctl claim-archive`.";

  private static final String OF_COPY =
      "has writes that this cluster has not made: a copy of its disks has run." + IF_ORIGINAL;

  private static final String OF_IDLE_COPY =
      "has gone on without this cluster's writes: a copy of its disks has run, or a clock was"
          + " wrong."
          + IF_ORIGINAL;

  private final Archive archive;
  private final Groups groups;
  private final Duration patience;
  private final LongSupplier nanoTime;
  private final Supplier<String> randomWriter;

  private Optional<Mark> watched = Optional.empty();
  private long watchedSinceNanos;
  private int advances;

  /**
   * @param index that the generation continues
   */
  record Start(Claim claim, Index index) {}

  Takeover(
      Archive archive,
      Groups groups,
      Duration interval,
      LongSupplier nanoTime,
      Supplier<String> randomWriter) {
    this.archive = archive;
    this.groups = groups;
    this.patience = interval.multipliedBy(PATIENCE);
    this.nanoTime = nanoTime;
    this.randomWriter = randomWriter;
  }

  /**
   * Blocks.
   *
   * @param reports of all nodes that answer, with this one
   * @param hasConsent whether an operator has let the cluster claim the location
   * @param isUrgent whether a node is stopping, and can't wait to see if a copy writes
   * @return empty if the node should try again in the next round
   * @throws BackupException with the reason {@code REFUSED} if an operator must act
   */
  Optional<Start> attempt(List<ArchiveReport> reports, boolean hasConsent, boolean isUrgent) {
    var mark = ArchiveReport.newestMark(reports);
    var end = EndSearch.from(mark, archive);
    var index = continued(end.index(), reports, hasConsent);
    if (!hasConsent && !isAbandoned(end.index(), reports, isUrgent)) {
      return Optional.empty();
    }
    if (end.lastGeneration() == 0) {
      archive.store().prepare();
    }
    var claim = new Claim(end.lastGeneration() + 1, randomWriter.get());
    if (!archive.claim(claim)) {
      return Optional.empty();
    }
    // The predecessor may have confirmed further segments until the claim.
    var last = EndSearch.from(end.index().map(Index::mark), archive).index();
    watched = Optional.empty();
    return Optional.of(
        new Start(claim, last.equals(end.index()) ? index : continued(last, reports, hasConsent)));
  }

  private Index continued(Optional<Index> end, List<ArchiveReport> reports, boolean hasConsent) {
    var mark = ArchiveReport.newestMark(reports);
    var marked =
        mark.map(Mark::object)
            .filter(it -> Archive.damageOf(() -> archive.segment(it)).isEmpty())
            .map(archive::index);
    // On a server that ignores conditions, a late claim can hide a newer generation.
    var found = Stream.concat(end.stream(), marked.stream()).max(Comparator.comparing(Index::mark));
    var grouping = groups.grouping();
    var layout =
        found.map(Index::groups).filter(grouping.layouts()::contains).orElse(grouping.layout());
    var fences = groups.fences(layout);
    var surveys = groups.survey(layout);
    var positions = Groups.positionsAt(fences, surveys);
    var foreign =
        found.flatMap(
            it ->
                it.groups().equals(layout)
                    ? foreignWrites(it, fences, surveys, reports)
                    : ofUnknownGroups(it, layout, reports));
    var doubt = lost(found, mark).or(() -> foreign).or(() -> found.flatMap(it -> moved(reports)));
    if (doubt.isEmpty()) {
      return found.orElse(Index.empty(layout, positions));
    } else if (!hasConsent) {
      throw archive.refused(doubt.get());
    }
    // The writes of a copy are left out, if the own end is still there. Otherwise a hole follows
    // them, because the older instants may be all that is left.
    var own =
        foreign.isEmpty()
            ? found
            : marked.or(() -> found.map(it -> it.withHole("Its writes can't be continued.")));
    var consents =
        Stream.concat(mark.stream(), found.map(Index::mark).stream()).mapToLong(Mark::consents);
    return own.orElse(Index.empty(layout, positions)).withConsents(consents.max().orElse(0) + 1);
  }

  static BackupException ofAnotherCluster(Archive archive) {
    return archive.refused(
        "belongs to another cluster, or to this one before a restore or a recovery, or before a"
            + " regrouping that it has missed. Set pekko-raft.archive.location to a new location.");
  }

  /** No group id tells whose archive it is, so only the nodes' memory can. */
  private Optional<String> ofUnknownGroups(
      Index found, GroupLayout serving, List<ArchiveReport> reports) {
    groups.settle(serving, 0); // Fails if this node's table is merely outdated.
    if (ArchiveReport.newestMark(reports).isEmpty()) {
      throw ofAnotherCluster(archive);
    }
    return found.groups().first() > serving.first()
        ? Optional.of(OF_COPY)
        : unlessKnown(found, reports);
  }

  private Optional<String> foreignWrites(
      Index found, List<Fence> fences, List<Groups.Survey> surveys, List<ArchiveReport> reports) {
    if (found.cluster() != Index.clusterOf(Groups.positionsAt(fences, surveys))) {
      throw ofAnotherCluster(archive);
    }
    try {
      new SegmentBuilder(found, surveys, 1).requireOwnHistory(fences);
      return !isKnown(found.mark(), reports) && hasPassedOverWrites(found)
          ? Optional.of(OF_IDLE_COPY)
          : Optional.empty();
    } catch (SegmentBuilder.Diverged e) {
      return Optional.of(OF_COPY);
    } catch (SegmentBuilder.Gap e) {
      return unlessKnown(found, reports);
    }
  }

  /** An idle copy adds no batch to the archive, but it advances its time. */
  private boolean hasPassedOverWrites(Index found) {
    var completeMillis = found.timeline().latestMillis() - Timeline.MAX_COMMIT_MILLIS;
    return SegmentBuilder.firstWritesAfter(found, groups).stream()
        .anyMatch(it -> it.time().isTrusted() && it.time().millis() < completeMillis);
  }

  private static Optional<String> unlessKnown(Index found, List<ArchiveReport> reports) {
    return isKnown(found.mark(), reports)
        ? Optional.empty()
        : Optional.of(
            "ends with writes that this cluster can no longer compare with its own." + IF_ORIGINAL);
  }

  /** Without a backlog no hash compares the histories, and a copy knows the writer too. */
  private static boolean isKnown(Mark end, List<ArchiveReport> reports) {
    return reports.stream().anyMatch(it -> it.writer().equals(Optional.of(end.claim().writer())))
        || reports.stream()
            .flatMap(it -> it.mark().stream())
            .anyMatch(
                it -> it.claim().equals(end.claim()) && end.ordinal() - it.ordinal() <= MAX_UNSEEN);
  }

  private static Optional<String> lost(Optional<Index> found, Optional<Mark> mark) {
    return mark.filter(seen -> found.map(it -> it.precedes(seen)).orElse(true))
        .map(
            seen ->
                (found.isEmpty() ? "has vanished or is empty" : "has gone back")
                    + ": it lacks "
                    + seen.object()
                    + ". Check its mount or bucket; the nodes keep the new writes meanwhile. If it"
                    + " is lost for good, run `pekko-raft ctl claim-archive`.");
  }

  /** A node may move while most others stay. A copy moves them all. */
  private static Optional<String> moved(List<ArchiveReport> reports) {
    var moved = reports.stream().filter(it -> it.place() == Bookmark.Place.OTHER).count();
    var stayed = reports.stream().filter(it -> it.place() == Bookmark.Place.SAME).count();
    return moved == 0 || moved < stayed
        ? Optional.empty()
        : Optional.of(
            "was written from these disks under other node names or paths." + IF_ORIGINAL);
  }

  /**
   * Nothing tells an identical copy of an idle cluster from the original, but that the original is
   * still writing.
   */
  private boolean isAbandoned(
      Optional<Index> found, List<ArchiveReport> reports, boolean isUrgent) {
    var mark = found.map(Index::mark);
    var writer = mark.map(it -> it.claim().writer());
    if (mark.isEmpty() || reports.stream().anyMatch(it -> it.writer().equals(writer))) {
      return true;
    }
    if (!mark.equals(watched)) {
      advances = watched.map(Mark::claim).equals(mark.map(Mark::claim)) ? advances + 1 : 0;
      watched = mark;
      watchedSinceNanos = nanoTime.getAsLong();
    }
    if (nanoTime.getAsLong() - watchedSinceNanos >= patience.toNanos()) {
      return true;
    } else if (advances > 1) { // A deposed archiver may finish one round.
      throw archive.refused(
          "is being written by another cluster with the same disks." + IF_ORIGINAL);
    }
    return isUrgent && advances == 0;
  }
}
