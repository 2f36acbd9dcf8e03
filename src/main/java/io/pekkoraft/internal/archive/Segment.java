package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations.Stamp;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The writes of all groups with offsets above {@code from}, up to {@code to}. No write has offsets
 * on both sides of {@code to}. A batch that also has later writes is repeated in the next segment.
 *
 * @param tails by the indexes of the groups
 * @param replaced empty unless the segment is a <em>crossing</em>: the first after a regrouping,
 *     which has no write, and the whole opening of each new group. Then the ends of the old groups
 */
record Segment(long from, long to, List<Tail> tails, List<BatchPosition> replaced) {

  Segment(long from, long to, List<Tail> tails) {
    this(from, to, tails, List.of());
  }

  /** A segment without batches. */
  static Segment empty(long offset, List<BatchPosition> positions) {
    return new Segment(
        offset, offset, positions.stream().map(it -> new Tail(it, List.of())).toList());
  }

  /** For each group, the last batch that ends here as a whole. */
  List<BatchPosition> positions() {
    return tails.stream().map(tail -> tail.positionAt(to)).toList();
  }

  /** Whether the last batch of a group may have sealed it. */
  boolean endsWithSeal() {
    return tails.stream().anyMatch(Tail::endsWithSeal);
  }

  /** Of the writes that belong to this segment, in their order. */
  List<Stamp> stamps() {
    return tails.stream()
        .flatMap(Tail::stamps)
        .filter(it -> it.last() > from && it.last() <= to)
        .sorted(Comparator.comparingLong(Stamp::last))
        .toList();
  }

  /** The batches after these positions; empty if it leaves a gap, or is of another history. */
  Optional<Segment> after(List<BatchPosition> positions) {
    if (!replaced.isEmpty()) {
      return Optional.of(this).filter(it -> replaced.equals(positions));
    }
    var rest =
        IntStream.range(0, tails.size() == positions.size() ? tails.size() : 0)
            .mapToObj(group -> tails.get(group).after(positions.get(group)))
            .flatMap(Optional::stream)
            .toList();
    return Optional.of(new Segment(from, to, rest)).filter(it -> rest.size() == positions.size());
  }

  /** The batches up to these positions. */
  Segment upTo(List<BatchPosition> positions) {
    return new Segment(
        from,
        to,
        IntStream.range(0, tails.size())
            .mapToObj(group -> tails.get(group).upTo(positions.get(group)))
            .toList(),
        replaced);
  }

  /** The lowest offset from {@code offset} on that divides no atomic write. */
  long cutAtOrAfter(long offset) {
    var cut = offset;
    for (var write : sorted(tails, Comparator.comparingLong(Stamp::first))) {
      if (write.first() <= cut) {
        cut = Math.max(cut, write.last());
      }
    }
    return cut;
  }

  /** The highest offset up to {@code offset} that divides no atomic write. */
  static long cutAtOrBefore(long offset, List<Tail> tails) {
    var cut = offset;
    for (var write : sorted(tails, Comparator.comparingLong(Stamp::last).reversed())) {
      if (write.last() > cut) {
        cut = Math.min(cut, write.first() - 1);
      }
    }
    return cut;
  }

  private static List<Stamp> sorted(List<Tail> tails, Comparator<Stamp> order) {
    return tails.stream()
        .flatMap(Tail::stamps)
        .filter(it -> it.first() < it.last())
        .sorted(order)
        .toList();
  }
}
