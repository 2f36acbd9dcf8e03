package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The consecutive batches that a {@link ArchiveSegment} has of one group.
 *
 * @param start the position before the first batch. If it is batch 900, the list begins with 901.
 *     The running hash after each batch follows from its hash
 */
record GroupBatches(BatchPosition start, List<Mutations> batches) {
  Stream<WriteMarker> writeMarkers() {
    return batches.stream().flatMap(batch -> batch.writeMarkers().stream());
  }

  /** The first batches, as long as no write that ends in them goes beyond the offset. */
  List<Mutations> wholeThrough(long offset) {
    return batches.stream()
        .takeWhile(
            batch ->
                batch.writeMarkers().stream().allMatch(writeMarker -> writeMarker.last() <= offset))
        .toList();
  }

  /** The position after {@link #wholeThrough}. */
  BatchPosition positionAt(long offset) {
    return start.after(wholeThrough(offset));
  }

  /** The writes up to the offset in the batch that follows {@link #wholeThrough}. */
  Optional<Mutations> partThrough(long offset) {
    return batches.stream()
        .skip(wholeThrough(offset).size())
        .findFirst()
        .map(batch -> batch.through(offset))
        .filter(part -> part.size() > 0);
  }

  /** The batches that a restore up to the offset needs. */
  GroupBatches through(long offset) {
    return new GroupBatches(
        start,
        batches.subList(
            0, wholeThrough(offset).size() + (partThrough(offset).isPresent() ? 1 : 0)));
  }

  /** The batches after a position; empty if batches are missing in between, or the hash differs. */
  Optional<GroupBatches> after(BatchPosition position) {
    var known = position.batch() - start.batch();
    if (known < 0 || position.group() != start.group()) {
      return Optional.empty();
    } else if (known > batches.size()) {
      return Optional.of(new GroupBatches(position, List.of()));
    }
    return start.after(batches.subList(0, (int) known)).equals(position)
        ? Optional.of(new GroupBatches(position, batches.subList((int) known, batches.size())))
        : Optional.empty();
  }
}
