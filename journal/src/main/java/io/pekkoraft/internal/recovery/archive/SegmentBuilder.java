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
 * Builds one {@link ArchiveSegment}, the next object to upload to the backup archive, for the
 * {@link UploadPlanner}.
 *
 * <p>Each event group (a Raft group that stores a share of the event store's entities) commits its
 * writes in numbered batches, and keeps a running hash over them. Each replica normally retains the
 * batches that have not been archived yet in its <em>backlog</em>. The builder fetches these
 * batches from the backlogs, and checks that they continue the running hashes recorded in the
 * archive.
 *
 * <p>After an outage, the backlogs can be far larger than a segment. Reading one group after the
 * other would fill the segment with the first group's writes, but a segment must contain the writes
 * of all groups up to the same offset (the position of a write in the order of the writes of all
 * groups). The builder therefore always fetches from the group that is furthest behind. For
 * example, the segment becomes full when group 0 has been read up to offset 7000, and group 1 up to
 * 6500. The segment then ends at 6500, and is called <em>partial</em>, because it leaves writes for
 * the next segment.
 *
 * <p>An instance can be used only once. It fetches one page of batches at a time, so its callbacks
 * never run concurrently.
 */
final class SegmentBuilder {
  private static final int MAX_PAGE_BYTES = 256 << 10;

  /** The offset up to which the writes have already been archived. */
  private final long from;

  /** The last archived batch of each group. */
  private final List<BatchPosition> starts;

  private final int maxBytes;
  private final List<Cursor> cursors;

  /** The total size of the batches that have been fetched so far. */
  private long bytes;

  private boolean isPartial;

  /**
   * Signals that none of the responding replicas of a group has retained the next batch that the
   * archive needs.
   */
  static final class MissingBatch extends RuntimeException {
    /**
     * True if all replicas of the group have responded, so that no unreachable replica can still
     * have the batch.
     */
    final boolean haveAllAnswered;

    MissingBatch(int group, long batch, boolean haveAllAnswered) {
      super("No replica of " + Placement.groupName(group) + " has kept batch " + batch + ".");
      this.haveAllAnswered = haveAllAnswered;
    }
  }

  /** Signals that the archive contains batches that this cluster has not committed. */
  static final class Diverged extends RuntimeException {
    Diverged() {
      super("The archive has writes that this cluster has not made.");
    }
  }

  /**
   * Creates a builder for the segment that follows {@code catalog}.
   *
   * @param maxBytes the approximate size, before compression, at which the segment is full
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
   * Checks that the last batches in the archive are part of this cluster's history. If they are
   * not, the method throws {@link Diverged}, or the result fails with it. The result fails with
   * {@link MissingBatch} if the backlogs no longer contain the batches that the check needs.
   */
  static CompletableFuture<?> requireOwnHistory(
      ArchiveCatalog catalog, ArchivedCluster.Ends groups) {
    return new SegmentBuilder(catalog, groups.surveys(), 1)
        .upTo(groups.fences())
        .fetchWhile(it -> it.fetched.batches().isEmpty() && it.completeUpTo() < Long.MAX_VALUE);
  }

  /**
   * Returns, for each group that has unarchived writes, the first of these writes. The method fails
   * in the same way as {@link #requireOwnHistory}.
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
   * Returns true if the archive is known to contain all committed batches. The method compares
   * batches rather than offsets, because a batch need not complete any write. For example, a batch
   * may contain only a part of a large write that was later abandoned. Even such a batch has to be
   * archived, because the replicas otherwise keep it in their backlogs.
   */
  boolean isIdle() {
    return cursors.stream()
        .allMatch(it -> it.survey.isConfirmed() && it.end.equals(it.survey.newest()));
  }

  /**
   * Builds the segment with the writes up to the offset {@code target}. The segment may end
   * earlier; see {@link #isPartial}.
   *
   * @param fences the {@link Fence} of each group, which is the replicated record of the number and
   *     the running hash of the group's last batch. The fences must have been read after all writes
   *     up to {@code target} were committed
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
   * Returns true if the built segment may omit a write that ends at or before the target offset.
   * This is the case if the builder stopped fetching because the segment was full.
   *
   * <p>It can also be the case if the target lies inside a write of several events, each of which
   * has its own offset. A write must not be split, so the segment then ends before that write. The
   * result is true if the segment therefore also omits a write of another group that ends at or
   * before the target.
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

  /** Fetches the batches of one event group from the backlogs of its replicas. */
  private final class Cursor {
    private final int group;
    private final ArchivedCluster.Survey survey;
    private final GroupBatches fetched;

    /**
     * The position of the last fetched batch, or of the last archived batch before the first fetch.
     */
    private BatchPosition end;

    /** The highest offset in the fetched batches, or {@code from} if that is higher. */
    private long lastOffset = from;

    /**
     * The number of the group's last committed batch. Fetching stops once this batch has been
     * fetched.
     */
    private long lastBatch;

    Cursor(int group, ArchivedCluster.Survey survey) {
      this.group = group;
      this.survey = survey;
      this.end = starts.get(group);
      this.fetched = new GroupBatches(end, new ArrayList<>());
    }

    /**
     * Makes the cursor fetch up to the group's last committed batch, which {@code fence}
     * identifies.
     *
     * <p>Throws {@link Diverged} if the archive has a later batch than that, or ends at the same
     * batch number but with another running hash.
     */
    void readUpTo(Fence fence) {
      lastBatch = fence.lastBatch();
      if (lastBatch <= end.batch() && !BatchPosition.of(end.group(), fence).equals(end)) {
        throw new Diverged();
      }
    }

    /**
     * Returns the offset up to which all writes of the group have been fetched, or {@code
     * Long.MAX_VALUE} once the group's last batch has been fetched.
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

    /**
     * Fetches the next page of batches, starting with the replica at the given index. The replicas
     * are tried one after the other, because each of them may have dropped its backlog.
     */
    private CompletableFuture<RetainedBatches.Page> nextPage(int replica) {
      if (replica == survey.backlogs().size()) {
        return CompletableFuture.failedFuture(whyNoPage());
      }
      return survey
          .backlogs()
          .get(replica)
          .read(end, Math.min(MAX_PAGE_BYTES, maxBytes / 4 / cursors.size()))
          .thenCompose(page ->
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
