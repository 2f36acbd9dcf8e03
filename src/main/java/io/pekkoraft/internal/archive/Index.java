package io.pekkoraft.internal.archive;

import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * All that the archive has, up to a segment. Each segment begins with one, so no object is ever
 * replaced, and the newest segment gives the names of all others.
 *
 * @param consents how often an operator has let a cluster claim the location
 * @param end the archive has all writes up to its offset
 * @param positions for each group, the last batch that the archive has as a whole
 * @param bytes the compressed size of all writes so far
 * @param elapsedMillis the time that archivers have seen passing. No wall clock has a part in it,
 *     and it stands still while no node runs
 * @param generations those that have segments and have not expired, the oldest first
 * @param layouts those of the segments that have not expired, the oldest first
 */
record Index(
    int format,
    long consents,
    Point end,
    List<BatchPosition> positions,
    long bytes,
    long elapsedMillis,
    List<Generation> generations,
    List<Layout> layouts,
    Timeline timeline,
    Inventory inventory) {

  /**
   * @param firstSegment the number of its first segment; its last precedes the next generation
   */
  record Generation(Claim claim, long firstSegment) {}

  /**
   * The groups whose batches some consecutive segments have.
   *
   * @param cluster see {@link #clusterOf}
   */
  record Layout(GroupLayout groups, long cluster, long firstSegment) {}

  /** What precedes the first segment. */
  static Index empty(GroupLayout groups, List<BatchPosition> positions) {
    var layouts = List.of(new Layout(groups, clusterOf(positions), 0));
    return new Index(
        0, 0, Point.ORIGIN, positions, 0, 0, List.of(), layouts, Timeline.EMPTY, Inventory.EMPTY);
  }

  /**
   * Group ids are random, and change with each restore or recovery. So they identify a cluster, for
   * as long as it has these groups.
   */
  static long clusterOf(List<BatchPosition> positions) {
    return positions.stream().mapToLong(BatchPosition::group).sum();
  }

  long cluster() {
    return clusterOf(positions);
  }

  /** The groups of {@link #positions}. */
  GroupLayout groups() {
    return layoutOf(end.segment()).groups();
  }

  Layout layoutOf(long segment) {
    var found = layouts.get(0);
    for (var layout : layouts) {
      found = layout.firstSegment() <= segment ? layout : found;
    }
    return found;
  }

  long firstSegment() {
    return generations.get(0).firstSegment();
  }

  /** Of the segment that has this index. */
  Mark mark() {
    var last = generationOf(end.segment());
    return new Mark(consents, end.segment(), last.claim(), end.segment() - last.firstSegment() + 1);
  }

  boolean precedes(Mark mark) {
    return consents != mark.consents()
        ? consents < mark.consents()
        : end.segment() < mark.segment();
  }

  String objectOf(long segment) {
    var generation = generationOf(segment);
    return generation.claim().segment(segment - generation.firstSegment() + 1);
  }

  Generation generationOf(long segment) {
    var found = generations.get(0);
    for (var generation : generations) {
      found = generation.firstSegment() <= segment ? generation : found;
    }
    return found;
  }

  Index withConsents(long count) {
    return new Index(
        format,
        count,
        end,
        positions,
        bytes,
        elapsedMillis,
        generations,
        layouts,
        timeline,
        inventory);
  }

  Index with(Inventory changed) {
    return new Index(
        format,
        consents,
        end,
        positions,
        bytes,
        elapsedMillis,
        generations,
        layouts,
        timeline,
        changed);
  }

  /** The next segment then passes over all batches so far, and a new base follows. */
  Index withHole(String cause) {
    var reason =
        "The archive has a gap after "
            + Instant.ofEpochMilli(end.millis())
            + ", and continues with a new base backup. "
            + cause;
    return with(
        inventory
            .with(new Inventory.Hole(end, false))
            .with(new Inventory.Loss(reason, elapsedMillis)));
  }

  /** Whether no base needs the next segment to continue this one. */
  boolean isAtBeginning() {
    return end.segment() == 0 || inventory.holes().contains(new Inventory.Hole(end, false));
  }

  /**
   * The index of the next segment.
   *
   * @param groups those of its batches
   * @param size of its compressed writes
   * @param times the timeline with its readings
   * @param passedMillis the time that has really passed since this index
   */
  Index after(
      Claim claim,
      int newFormat,
      GroupLayout groups,
      Segment segment,
      int size,
      Timeline times,
      long passedMillis) {
    var number = end.segment() + 1;
    var kept = new ArrayList<>(generations);
    if (kept.isEmpty() || !mark().claim().equals(claim)) {
      kept.add(new Generation(claim, number));
    }
    kept.removeIf(it -> it.claim().generation() < inventory.expired().below());
    var first = kept.get(0).firstSegment();
    var newEnd = new Point(number, segment.to(), times.latestMillis());
    var elapsed = elapsedMillis + passedMillis;
    return new Index(
        newFormat,
        consents,
        newEnd,
        segment.positions(),
        bytes + size,
        elapsed,
        List.copyOf(kept),
        layoutsWith(new Layout(groups, clusterOf(segment.positions()), number), first),
        times.from(first),
        inventory.reaching(newEnd, elapsed));
  }

  private List<Layout> layoutsWith(Layout next, long firstKept) {
    var kept = new ArrayList<>(layouts);
    if (next.cluster() != cluster()) {
      kept.add(next);
    }
    while (kept.size() > 1 && kept.get(1).firstSegment() <= firstKept) {
      kept.remove(0);
    }
    return List.copyOf(kept);
  }

  /** What each base can restore, the oldest base first. */
  List<Reach> reaches() {
    return inventory.bases().stream()
        .flatMap(base -> inventory.reachOf(base, end).stream())
        .toList();
  }

  /** Where the next base takes over from a reach; or its end, if that comes first. */
  Point handoverOf(Reach reach) {
    return reaches().stream()
        .dropWhile(it -> !it.equals(reach))
        .skip(1)
        .findFirst()
        .map(Reach::first)
        .filter(it -> it.isBefore(reach.last()))
        .orElse(reach.last());
  }

  /** The newest base from which the segments lead to the end. */
  Optional<Reach> current() {
    return reaches().stream().filter(it -> it.last().equals(end)).reduce((older, newer) -> newer);
  }

  /** The instants that are certain and have a base, in ascending order. */
  List<RestorableRange> ranges() {
    var reaches = reaches();
    var parts =
        timeline.certain().stream()
            .flatMap(stretch -> reaches.stream().flatMap(it -> it.partOf(stretch).stream()))
            .sorted(Comparator.comparingLong(part -> part.first().millis()))
            .map(Timeline.Stretch::range)
            .toList();
    var ranges = new ArrayDeque<RestorableRange>();
    for (var range : parts) {
      if (ranges.isEmpty() || range.first().isAfter(ranges.getLast().last())) {
        ranges.add(range);
      } else if (range.last().isAfter(ranges.getLast().last())) {
        ranges.add(new RestorableRange(ranges.removeLast().first(), range.last()));
      }
    }
    return List.copyOf(ranges);
  }

  Optional<Instant> newest() {
    return ranges().stream().map(RestorableRange::last).reduce((older, newer) -> newer);
  }
}
