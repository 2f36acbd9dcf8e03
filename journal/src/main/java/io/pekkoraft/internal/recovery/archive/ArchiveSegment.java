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
 * The writes that the {@link Archiver} uploads to the archive (the continuous backup) as one
 * object. A segment covers the writes of all event groups (the Raft groups of the event store)
 * whose offsets are greater than {@code from} and at most {@code to}. An offset is a position in
 * the order of all writes to the event store. An atomic write of several events has at least one
 * offset for each event, and the {@link SegmentBuilder} avoids ending a segment within such a
 * write.
 *
 * <p>Each group commits its writes in numbered batches, and maintains a running hash over those
 * batches, which a restore verifies. A segment stores whole batches, because the hash covers whole
 * batches. For example, if {@code to} is 7000 and a batch has writes at the offsets 6990 and 7010,
 * then both this segment and the next segment contain that batch.
 *
 * @param perGroup the batches of each group, ordered by group number
 */
record ArchiveSegment(long from, long to, @JsonProperty("tails") List<GroupBatches> perGroup) {

  /** Returns a segment that contains no batches. */
  static ArchiveSegment empty(long offset, List<BatchPosition> positions) {
    return new ArchiveSegment(
        offset, offset, positions.stream().map(it -> new GroupBatches(it, List.of())).toList());
  }

  /**
   * Returns, for each group, the number and the running hash of the last batch that has no write
   * above {@link #to}.
   */
  List<BatchPosition> positions() {
    return positionsAt(to);
  }

  List<BatchPosition> positionsAt(long offset) {
    return perGroup.stream().map(group -> group.positionAt(offset)).toList();
  }

  /**
   * Passes the changes (puts and deletes) up to {@code offset} to {@code receiver}, once for each
   * group that has such changes.
   *
   * <p>A whole batch that raises its group's highest offset ends with a put that stores the new
   * value. If only a part of a batch is passed, this method adds such a put with the last offset of
   * that part.
   *
   * @param withParts determines what happens to a batch that has writes on both sides of {@code
   *     offset}. If false, the batch is left out. If true, its writes up to {@code offset} are
   *     included, and the whole batch may still be applied later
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

  /**
   * Returns the write markers of this segment in offset order. A write marker holds the offsets and
   * the time of one write.
   */
  List<WriteMarker> writeMarkers() {
    return perGroup.stream()
        .flatMap(GroupBatches::writeMarkers)
        .filter(it -> it.last() > from && it.last() <= to)
        .sorted(Comparator.comparingLong(WriteMarker::last))
        .toList();
  }

  /**
   * Returns the part of this segment that follows the given batch positions, one for each group.
   * Returns empty if the segment does not continue from those positions, for example because
   * batches are missing in between or a running hash differs.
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

  /**
   * Returns the lowest offset, at or after {@code offset}, at which a restore can stop without
   * splitting an atomic write.
   */
  long boundaryAtOrAfter(long offset) {
    var boundary = offset;
    for (var write : sorted(perGroup, Comparator.comparingLong(WriteMarker::first))) {
      if (write.first() <= boundary) {
        boundary = Math.max(boundary, write.last());
      }
    }
    return boundary;
  }

  /**
   * Returns the highest offset, at or before {@code offset}, at which a segment can end without
   * splitting an atomic write.
   */
  static long boundaryAtOrBefore(long offset, List<GroupBatches> perGroup) {
    var boundary = offset;
    for (var write : sorted(perGroup, Comparator.comparingLong(WriteMarker::last).reversed())) {
      if (write.last() > boundary) {
        boundary = Math.min(boundary, write.first() - 1);
      }
    }
    return boundary;
  }

  /**
   * Returns, in the given order, the writes that span more than one offset. Only these writes can
   * be split by a boundary.
   */
  private static List<WriteMarker> sorted(
      List<GroupBatches> perGroup, Comparator<WriteMarker> order) {
    return perGroup.stream()
        .flatMap(GroupBatches::writeMarkers)
        .filter(it -> it.first() < it.last())
        .sorted(order)
        .toList();
  }
}
