package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.Mutations.Stamp;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** The batches of one group that follow a position. */
record Tail(BatchPosition start, List<Mutations> batches) {
  Stream<Stamp> stamps() {
    return batches.stream().flatMap(batch -> batch.stamps().stream());
  }

  boolean endsWithSeal() {
    var isSealed = new AtomicBoolean();
    if (!batches.isEmpty()) {
      batches
          .get(batches.size() - 1)
          .forEach(
              (key, value) -> {
                if (Arrays.equals(key, RegroupingKeys.STATE)) {
                  isSealed.set(GroupState.decode(value).kind() == GroupState.Kind.SEALED);
                }
              },
              key -> {});
    }
    return isSealed.get();
  }

  /** The first batches, as long as no write that ends in them goes beyond the offset. */
  List<Mutations> wholeThrough(long offset) {
    return batches.stream()
        .takeWhile(batch -> batch.stamps().stream().allMatch(stamp -> stamp.last() <= offset))
        .toList();
  }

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
  Tail through(long offset) {
    return new Tail(
        start,
        batches.subList(
            0, wholeThrough(offset).size() + (partThrough(offset).isPresent() ? 1 : 0)));
  }

  /** The batches up to a position. */
  Tail upTo(BatchPosition end) {
    var count = end.batch() - start.batch();
    return count < 0
        ? new Tail(end, List.of())
        : new Tail(start, batches.stream().limit(count).toList());
  }

  /** The batches after a position; empty if this tail leaves a gap, or is of another history. */
  Optional<Tail> after(BatchPosition position) {
    var known = position.batch() - start.batch();
    if (known < 0 || position.group() != start.group()) {
      return Optional.empty();
    } else if (known > batches.size()) {
      return Optional.of(new Tail(position, List.of()));
    }
    return start.after(batches.subList(0, (int) known)).equals(position)
        ? Optional.of(new Tail(position, batches.subList((int) known, batches.size())))
        : Optional.empty();
  }
}
