package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.placement.Placement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Fetches the batches for the segment after an index from the backlogs of the replicas. For one
 * use.
 */
final class SegmentBuilder {
  private static final int MAX_PAGE_BYTES = 256 << 10;

  private final long from;
  private final List<BatchPosition> starts;
  private final int maxBytes;
  private final List<Cursor> cursors;
  private long bytes;
  private boolean isCutShort;

  /** No replica that answers has kept the next batch of a group. */
  static final class Gap extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Whether that holds for all replicas of the group. */
    final boolean haveAllAnswered;

    Gap(int group, long batch, boolean haveAllAnswered) {
      super("No replica of " + Placement.groupName(group) + " has kept batch " + batch + ".");
      this.haveAllAnswered = haveAllAnswered;
    }
  }

  /** The archive has batches that this cluster has not committed. */
  static final class Diverged extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Diverged() {
      super("The archive has writes that this cluster has not made.");
    }
  }

  /**
   * @param maxBytes a segment ends at about this size before compression
   */
  SegmentBuilder(Index index, List<Groups.Survey> surveys, int maxBytes) {
    this(index.groups(), index.end().offset(), index.positions(), surveys, maxBytes);
  }

  private SegmentBuilder(
      GroupLayout layout,
      long from,
      List<BatchPosition> starts,
      List<Groups.Survey> surveys,
      int maxBytes) {
    this.from = from;
    this.starts = starts;
    this.maxBytes = maxBytes;
    this.cursors =
        IntStream.range(0, surveys.size())
            .mapToObj(group -> new Cursor(group, layout.numberAt(group), surveys.get(group)))
            .toList();
  }

  /**
   * The segment that follows the last batches of the old groups. Its size has no limit, so that no
   * restore can end within an opening.
   *
   * @param layout the new groups
   */
  static Segment crossing(Index index, Groups groups, GroupLayout layout) {
    var offset = index.end().offset();
    var openings = ofNewGroups(offset, groups, layout).build(offset);
    return new Segment(offset, offset, openings.tails(), index.positions());
  }

  private static SegmentBuilder ofNewGroups(long offset, Groups groups, GroupLayout layout) {
    groups.settle(layout, 0); // Waits until they have opened.
    var states = groups.states(layout);
    var fences = groups.fences(layout);
    var surveys = groups.survey(layout);
    var filled = new ArrayList<BatchPosition>();
    for (var group = 0; group < layout.count(); group++) {
      var state = states.get(group);
      filled.add(
          new BatchPosition(
              surveys.get(group).newest().group(), state.filledBatch(), state.filledDigest()));
    }
    return new SegmentBuilder(layout, offset, filled, surveys, Integer.MAX_VALUE).upTo(fences);
  }

  private SegmentBuilder upTo(List<Fence> fences) {
    cursors.forEach(cursor -> cursor.readUpTo(fences.get(cursor.group)));
    return this;
  }

  /**
   * The first write of each group that the archive lacks, also of the new groups of a regrouping.
   *
   * @throws Gap if the backlogs can't tell
   */
  static List<Mutations.Stamp> firstWritesAfter(Index index, Groups groups) {
    var layout = index.groups();
    var fences = groups.fences(layout);
    var archived = new SegmentBuilder(index, groups.survey(layout), MAX_PAGE_BYTES).upTo(fences);
    var later =
        groups
            .switched()
            .filter(it -> it.from().equals(layout))
            .map(it -> ofNewGroups(index.end().offset(), groups, it.to()));
    return Stream.concat(Stream.of(archived), later.stream())
        .flatMap(builder -> builder.cursors.stream())
        .flatMap(cursor -> cursor.firstWrite().stream())
        .toList();
  }

  /**
   * Whether no batch follows the index. One that ends no write counts too: it may have parts of an
   * abandoned write, and leaves the backlogs only when it is archived.
   */
  boolean isIdle() {
    return cursors.stream()
        .allMatch(it -> it.survey.isConfirmed() && it.end.equals(it.survey.newest()));
  }

  /**
   * Checks that the archive ends in this cluster's history.
   *
   * @throws Diverged if it does not
   * @throws Gap if the backlogs can't tell
   */
  void requireOwnHistory(List<Fence> fences) {
    upTo(fences);
    cursors.stream().filter(it -> it.horizon() < Long.MAX_VALUE).forEach(Cursor::fetch);
  }

  /**
   * Always reads on in the group that is furthest behind, so that a segment of limited size gets
   * far.
   *
   * @param fences read after all writes up to {@code target} were committed
   */
  Segment build(long target, List<Fence> fences) {
    return upTo(fences).build(target);
  }

  private Segment build(long target) {
    while (true) {
      var last = Collections.min(cursors, Comparator.comparingLong(Cursor::horizon));
      if (last.horizon() > target) {
        var segment = segment(target);
        isCutShort =
            cursors.stream()
                .flatMap(cursor -> cursor.tail.stamps())
                .anyMatch(write -> write.last() > segment.to() && write.last() <= target);
        return segment;
      } else if (bytes >= maxBytes) {
        var segment = segment(last.horizon());
        if (!segment.positions().equals(starts)) {
          isCutShort = true;
          return segment;
        }
      }
      last.fetch();
    }
  }

  /**
   * Whether the segment lacks a write that ends before its target. Either it was full, or it had to
   * end before an atomic write of another group that crosses the target.
   */
  boolean isCutShort() {
    return isCutShort;
  }

  private Segment segment(long limit) {
    var tails = cursors.stream().map(cursor -> cursor.tail).toList();
    var to = Math.max(from, Segment.cutAtOrBefore(limit, tails));
    return new Segment(from, to, tails.stream().map(tail -> tail.through(to)).toList());
  }

  private final class Cursor {
    private final int group;
    private final int number;
    private final Groups.Survey survey;
    private final Tail tail;
    private BatchPosition end;
    private long lastOffset = from;
    private long lastBatch;

    Cursor(int group, int number, Groups.Survey survey) {
      this.group = group;
      this.number = number;
      this.survey = survey;
      this.end = starts.get(group);
      this.tail = new Tail(end, new ArrayList<>());
    }

    /** A copy of the cluster's disks has the same ids, but not the same history. */
    void readUpTo(Fence fence) {
      lastBatch = fence.lastBatch();
      if (lastBatch <= end.batch() && !BatchPosition.of(end.group(), fence).equals(end)) {
        throw new Diverged();
      }
    }

    /** The tail has all of the group's writes that begin up to this offset, or up to the target. */
    long horizon() {
      return end.batch() >= lastBatch ? Long.MAX_VALUE : lastOffset;
    }

    Optional<Mutations.Stamp> firstWrite() {
      while (horizon() == from) {
        fetch();
      }
      return tail.stamps().filter(it -> it.last() > from).findFirst();
    }

    void fetch() {
      var page = nextPage();
      end = end.after(page.batches());
      if (end.digest() != page.digest()) {
        throw new Diverged();
      }
      for (var batch : page.batches()) {
        tail.batches().add(batch);
        bytes += batch.size();
        batch.stamps().forEach(stamp -> lastOffset = Math.max(lastOffset, stamp.last()));
      }
    }

    private Backlog.Page nextPage() {
      for (var backlog : survey.backlogs()) {
        var page = backlog.read(end, Math.min(MAX_PAGE_BYTES, maxBytes / 4 / cursors.size()));
        if (!page.batches().isEmpty()) {
          return page;
        }
      }
      throw survey.newest().batch() > end.batch()
          ? new Gap(number, end.batch() + 1, survey.isComplete())
          : new IllegalStateException(
              "No replica of "
                  + Placement.groupName(number)
                  + " that answers has its newest batch.");
    }
  }
}
