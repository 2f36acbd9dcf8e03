package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The consecutive batches of one event group in an {@link ArchiveSegment}.
 *
 * <p>An event group is a Raft group that stores a share of the event store's entities, and commits
 * its writes in numbered batches. Each write ends with a write marker, which records the write's
 * time and its offsets (its positions in the order of all writes to the event store). A running
 * hash over all of a group's batches lets a reader check that two lists of batches belong to the
 * same history.
 *
 * @param start the position before the first batch, which includes the running hash up to that
 *     point. For example, if the position is that of batch 900, the list starts with batch 901
 */
record GroupBatches(BatchPosition start, List<Mutations> batches) {
  Stream<WriteMarker> writeMarkers() {
    return batches.stream().flatMap(batch -> batch.writeMarkers().stream());
  }

  /**
   * Returns the leading batches, up to but excluding the first batch in which a write ends above
   * {@code offset}.
   */
  List<Mutations> wholeThrough(long offset) {
    return batches.stream()
        .takeWhile(batch ->
            batch.writeMarkers().stream().allMatch(writeMarker -> writeMarker.last() <= offset))
        .toList();
  }

  /** Returns the position after the batches that {@link #wholeThrough} returns. */
  BatchPosition positionAt(long offset) {
    return start.after(wholeThrough(offset));
  }

  /**
   * Takes the first batch that {@link #wholeThrough} leaves out, and returns that batch's writes up
   * to {@code offset}. The result is empty if there is no such batch, or if the batch has no such
   * writes.
   */
  Optional<Mutations> partThrough(long offset) {
    return batches.stream()
        .skip(wholeThrough(offset).size())
        .findFirst()
        .map(batch -> batch.through(offset))
        .filter(part -> part.size() > 0);
  }

  /**
   * Returns the batches that a restore up to {@code offset} needs, including a last batch of which
   * the restore needs only a part.
   */
  GroupBatches through(long offset) {
    return new GroupBatches(
        start,
        batches.subList(
            0, wholeThrough(offset).size() + (partThrough(offset).isPresent() ? 1 : 0)));
  }

  /**
   * Returns the batches that follow {@code position}. If the position is beyond the last batch, the
   * result is present, but contains no batches.
   *
   * @return an empty {@code Optional} if the position belongs to another group, if batches are
   *     missing between the position and {@code start}, or if the running hash at the position
   *     differs
   */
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
