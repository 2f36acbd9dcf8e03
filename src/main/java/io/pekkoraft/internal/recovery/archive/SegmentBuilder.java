package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds one {@link ArchiveSegment}: fetches the batches that the archive lacks from the backlogs
 * of the replicas, and checks that they continue its running hashes.
 *
 * <p>After an outage, the backlogs can be far larger than a segment. Reading one group after the
 * other would fill the segment with the first group, but a segment must have the writes of all
 * groups up to one offset. So the builder always fetches from the group that is furthest behind.
 * Example: the segment is full when group 0 is read up to offset 7000, and group 1 up to 6500. It
 * then ends at 6500, and is <em>partial</em>. For one use. It fetches one page at a time, so its
 * callbacks never run at once.
 */
final class SegmentBuilder {
  private static final int MAX_PAGE_BYTES = 256 << 10;

  /** The offset up to which the writes are already archived. */
  private final long from;

  /** The last archived batch of each group. */
  private final List<BatchPosition> starts;

  private final int maxBytes;
  private final List<Cursor> cursors;

  /** The size of the batches that were fetched so far. */
  private long bytes;

  private boolean isPartial;

  /** No replica that answers has kept the next batch of a group. */
  static final class MissingBatch extends RuntimeException {
    /** Whether that holds for all replicas of the group. */
    final boolean haveAllAnswered;

    MissingBatch(int group, long batch, boolean haveAllAnswered) {
      super("No replica of " + Placement.groupName(group) + " has kept batch " + batch + ".");
      this.haveAllAnswered = haveAllAnswered;
    }
  }

  /** The archive has batches that this cluster has not committed. */
  static final class Diverged extends RuntimeException {
    Diverged() {
      super("The archive has writes that this cluster has not made.");
    }
  }

  /**
   * @param maxBytes a segment ends at about this size before compression
   */
  SegmentBuilder(ArchiveCatalog catalog, List<ArchivedCluster.Survey> surveys, int maxBytes) {
    this.from = catalog.end().offset();
    this.starts = catalog.positions();
    this.maxBytes = maxBytes;
    this.cursors =
        IntStream.range(0, surveys.size())
            .mapToObj(group -> new Cursor(group, surveys.get(group)))
            .toList();
  }

  private SegmentBuilder upTo(List<Fence> fences) {
    cursors.forEach(cursor -> cursor.readUpTo(fences.get(cursor.group)));
    return this;
  }

  /**
   * Checks that the archive ends in this cluster's history. It throws or fails with {@link
   * Diverged} if not, and with {@link MissingBatch} if the backlogs can't tell.
   */
  static CompletableFuture<?> requireOwnHistory(
      ArchiveCatalog catalog, ArchivedCluster.Ends groups) {
    return new SegmentBuilder(catalog, groups.surveys(), 1)
        .upTo(groups.fences())
        .fetchWhile(it -> it.fetched.batches().isEmpty() && it.completeUpTo() < Long.MAX_VALUE);
  }

  /**
   * The first write of each group that the archive lacks. Fails as {@link #requireOwnHistory} does.
   */
  static CompletableFuture<List<Mutations.WriteMarker>> firstWritesAfter(
      ArchiveCatalog catalog, ArchivedCluster.Ends groups) {
    var builder =
        new SegmentBuilder(catalog, groups.surveys(), MAX_PAGE_BYTES).upTo(groups.fences());
    return builder
        .fetchWhile(it -> it.completeUpTo() == builder.from)
        .thenApply(done -> builder.cursors.stream().flatMap(Cursor::firstWrite).toList());
  }

  private CompletableFuture<Void> fetchWhile(Predicate<Cursor> needsMore) {
    var next = cursors.stream().filter(needsMore).findFirst();
    return next.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : next.get().fetch().thenCompose(done -> fetchWhile(needsMore));
  }

  /**
   * Whether the archive is known to have all batches. A batch that completes no write counts too:
   * it may have parts of an abandoned write, and leaves the backlogs only when it is archived.
   */
  boolean isIdle() {
    return cursors.stream()
        .allMatch(it -> it.survey.isConfirmed() && it.end.equals(it.survey.newest()));
  }

  /**
   * Builds the segment up to the offset {@code target}, or less if it is full.
   *
   * @param fences the last batch of each group, read after all writes up to {@code target} were
   *     committed
   */
  CompletableFuture<ArchiveSegment> build(long target, List<Fence> fences) {
    return upTo(fences).build(target);
  }

  private CompletableFuture<ArchiveSegment> build(long target) {
    var last = Collections.min(cursors, Comparator.comparingLong(Cursor::completeUpTo));
    if (last.completeUpTo() > target) {
      var segment = segment(target);
      isPartial =
          cursors.stream()
              .flatMap(cursor -> cursor.fetched.writeMarkers())
              .anyMatch(write -> write.last() > segment.to() && write.last() <= target);
      return CompletableFuture.completedFuture(segment);
    } else if (bytes >= maxBytes) {
      var segment = segment(last.completeUpTo());
      if (!segment.positions().equals(starts)) {
        isPartial = true;
        return CompletableFuture.completedFuture(segment);
      }
    }
    return last.fetch().thenCompose(done -> build(target));
  }

  /**
   * Whether the segment lacks a write that ends before its target. Either it was full, or it had to
   * end before an atomic write of another group that crosses the target.
   */
  boolean isPartial() {
    return isPartial;
  }

  private ArchiveSegment segment(long limit) {
    var perGroup = cursors.stream().map(cursor -> cursor.fetched).toList();
    var to = Math.max(from, ArchiveSegment.boundaryAtOrBefore(limit, perGroup));
    return new ArchiveSegment(
        from, to, perGroup.stream().map(fetched -> fetched.through(to)).toList());
  }

  /** Reads the batches of one group. */
  private final class Cursor {
    private final int group;
    private final ArchivedCluster.Survey survey;
    private final GroupBatches fetched;

    /** The position after the fetched batches. */
    private BatchPosition end;

    /** The highest offset in the fetched batches; at least {@code from}. */
    private long lastOffset = from;

    /** The group's last committed batch, after which nothing more is fetched. */
    private long lastBatch;

    Cursor(int group, ArchivedCluster.Survey survey) {
      this.group = group;
      this.survey = survey;
      this.end = starts.get(group);
      this.fetched = new GroupBatches(end, new ArrayList<>());
    }

    /**
     * Sets the last batch. If the archive is already there or beyond, it must match exactly;
     * otherwise a clone of this cluster has written it.
     */
    void readUpTo(Fence fence) {
      lastBatch = fence.lastBatch();
      if (lastBatch <= end.batch() && !BatchPosition.of(end.group(), fence).equals(end)) {
        throw new Diverged();
      }
    }

    /**
     * The offset up to which all writes of the group are fetched; unlimited after its last batch.
     */
    long completeUpTo() {
      return end.batch() >= lastBatch ? Long.MAX_VALUE : lastOffset;
    }

    Stream<Mutations.WriteMarker> firstWrite() {
      return fetched.writeMarkers().filter(it -> it.last() > from).limit(1);
    }

    CompletableFuture<Void> fetch() {
      return nextPage(0).thenAccept(this::add);
    }

    private void add(RetainedBatches.Page page) {
      end = end.after(page.batches());
      if (end.digest() != page.digest()) {
        throw new Diverged();
      }
      for (var batch : page.batches()) {
        fetched.batches().add(batch);
        bytes += batch.size();
        batch
            .writeMarkers()
            .forEach(writeMarker -> lastOffset = Math.max(lastOffset, writeMarker.last()));
      }
    }

    /** Asks one replica after the other, because each may have dropped its backlog. */
    private CompletableFuture<RetainedBatches.Page> nextPage(int replica) {
      if (replica == survey.backlogs().size()) {
        return CompletableFuture.failedFuture(whyNoPage());
      }
      return survey
          .backlogs()
          .get(replica)
          .read(end, Math.min(MAX_PAGE_BYTES, maxBytes / 4 / cursors.size()))
          .thenCompose(
              page ->
                  page.batches().isEmpty()
                      ? nextPage(replica + 1)
                      : CompletableFuture.completedFuture(page));
    }

    private RuntimeException whyNoPage() {
      return survey.newest().batch() > end.batch()
          ? new MissingBatch(group, end.batch() + 1, survey.isComplete())
          : new IllegalStateException(
              "No replica of "
                  + Placement.groupName(group)
                  + " that answers has its newest batch.");
    }
  }
}
