package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * The writes that one round of the {@link Archiver} uploads: those of all groups with offsets above
 * {@code from}, up to {@code to}. No atomic write has offsets on both sides of {@code to}.
 *
 * <p>A segment stores whole batches, because the running hash of a group covers whole batches.
 * Example: if {@code to} is 7000, and a batch has writes at 6990 and 7010, then this segment and
 * the next both have that batch. A restore applies it once.
 *
 * @param perGroup the batches of each group, in the order of their numbers
 */
record ArchiveSegment(long from, long to, @JsonProperty("tails") List<GroupBatches> perGroup) {

  /** A segment without batches. */
  static ArchiveSegment empty(long offset, List<BatchPosition> positions) {
    return new ArchiveSegment(
        offset, offset, positions.stream().map(it -> new GroupBatches(it, List.of())).toList());
  }

  /** For each group, the last batch that ends here as a whole. */
  List<BatchPosition> positions() {
    return positionsAt(to);
  }

  List<BatchPosition> positionsAt(long offset) {
    return perGroup.stream().map(group -> group.positionAt(offset)).toList();
  }

  /**
   * Passes on the changes up to an offset, for each group that has any.
   *
   * @param withParts whether to add the first writes of a batch that goes beyond the offset. Their
   *     last offset is recorded as the group's, as a whole batch would. The whole batch may follow
   */
  void applyThrough(long offset, boolean withParts, BiConsumer<Integer, Mutations> receiver) {
    for (var group = 0; group < perGroup.size(); group++) {
      var changes = Mutations.builder();
      perGroup.get(group).wholeThrough(offset).forEach(changes::addAll);
      var part = withParts ? perGroup.get(group).partThrough(offset) : Optional.<Mutations>empty();
      if (part.isPresent()) {
        var writeMarkers = part.get().writeMarkers();
        WriterHandover.putLastOffset(
            changes.addAll(part.get()), writeMarkers.get(writeMarkers.size() - 1).last());
      }
      if (changes.size() > 0) {
        receiver.accept(group, changes.build());
      }
    }
  }

  /** The offsets and the time of each write of this segment, in the order of the offsets. */
  List<WriteMarker> writeMarkers() {
    return perGroup.stream()
        .flatMap(GroupBatches::writeMarkers)
        .filter(it -> it.last() > from && it.last() <= to)
        .sorted(Comparator.comparingLong(WriteMarker::last))
        .toList();
  }

  /**
   * The part of this segment after these positions. Empty if it does not continue them, because
   * batches are missing in between, or a hash differs.
   */
  Optional<ArchiveSegment> after(List<BatchPosition> positions) {
    var rest =
        IntStream.range(0, perGroup.size() == positions.size() ? perGroup.size() : 0)
            .mapToObj(group -> perGroup.get(group).after(positions.get(group)))
            .flatMap(Optional::stream)
            .toList();
    return Optional.of(new ArchiveSegment(from, to, rest))
        .filter(it -> rest.size() == positions.size());
  }

  /** The lowest offset from {@code offset} on that divides no atomic write. */
  long boundaryAtOrAfter(long offset) {
    var boundary = offset;
    for (var write : sorted(perGroup, Comparator.comparingLong(WriteMarker::first))) {
      if (write.first() <= boundary) {
        boundary = Math.max(boundary, write.last());
      }
    }
    return boundary;
  }

  /** The highest offset up to {@code offset} that divides no atomic write. */
  static long boundaryAtOrBefore(long offset, List<GroupBatches> perGroup) {
    var boundary = offset;
    for (var write : sorted(perGroup, Comparator.comparingLong(WriteMarker::last).reversed())) {
      if (write.last() > boundary) {
        boundary = Math.min(boundary, write.first() - 1);
      }
    }
    return boundary;
  }

  /** The writes with more than one offset, which a boundary could divide. */
  private static List<WriteMarker> sorted(
      List<GroupBatches> perGroup, Comparator<WriteMarker> order) {
    return perGroup.stream()
        .flatMap(GroupBatches::writeMarkers)
        .filter(it -> it.first() < it.last())
        .sorted(order)
        .toList();
  }
}
