package io.pekkoraft.internal.projection.runtime;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that Kafka's retention has deleted records before a projection has processed them. The
 * consumer then silently continues with the oldest record that is left.
 *
 * <p>Transactions and compaction leave jumps in the offsets too, so a jump is a loss only if the
 * partition now starts after the first missing offset. A topic may have a jump before every record.
 * The broker is therefore asked once for all jumps that precede a commit.
 *
 * <p>This class is thread-safe.
 */
final class KafkaRetention {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaRetention.class);

  /** The offsets between {@code after} and {@code next} have not been delivered. */
  private record Jump(String partition, long after, long next) {}

  private final ToLongFunction<String> startOf;
  private final Supplier<Map<String, Long>> storedOffsets;
  private final Runnable recordGap;
  private final Set<Jump> unchecked = ConcurrentHashMap.newKeySet();

  /**
   * Creates the check for one run. All three functions may block.
   *
   * @param startOf returns the oldest offset that a partition still has
   * @param storedOffsets reads the current offsets of the partitions. Another instance may have
   *     processed the records that this run has not seen
   */
  KafkaRetention(
      ToLongFunction<String> startOf,
      Supplier<Map<String, Long>> storedOffsets,
      Runnable recordGap) {
    this.startOf = startOf;
    this.storedOffsets = storedOffsets;
    this.recordGap = recordGap;
  }

  /** Notes that the offset {@code next} has followed the offset {@code after}. */
  void delivered(String partition, long after, long next) {
    if (next > after + 1) {
      unchecked.add(new Jump(partition, after, next));
    }
  }

  boolean hasUncheckedJumps() {
    return !unchecked.isEmpty();
  }

  /** Records a gap if a jump is a loss. If this method throws, the jumps remain unchecked. */
  void checkJumps() {
    var jumps = List.copyOf(unchecked);
    check(jumps);
    jumps.forEach(unchecked::remove);
  }

  /**
   * Records a gap if a partition starts after its next offset, even if it has no record left.
   *
   * @return for each such partition, its last deleted offset. The caller must store these offsets,
   *     so that the next run does not report the same loss again
   */
  Map<String, Long> checkPositions(Map<String, Long> processedTo) {
    return check(
        processedTo.entrySet().stream()
            .map(it -> new Jump(it.getKey(), it.getValue(), Long.MAX_VALUE))
            .toList());
  }

  private Map<String, Long> check(List<Jump> jumps) {
    var starts = new HashMap<String, Long>();
    var suspects =
        jumps.stream()
            .filter(it -> starts.computeIfAbsent(it.partition, startOf::applyAsLong) > it.after + 1)
            .toList();
    var stored = suspects.isEmpty() ? Map.<String, Long>of() : storedOffsets.get();
    var lostTo = new HashMap<String, Long>();
    for (var jump : suspects) {
      var first = Math.max(jump.after, stored.getOrDefault(jump.partition, -1L)) + 1;
      var last = Math.min(jump.next, starts.getOrDefault(jump.partition, 0L)) - 1;
      if (first <= last) {
        LOG.warn(
            "Kafka has deleted the offsets {} to {} of partition {} before the projection has"
                + " processed them. The projection is incomplete: see `pekko-raft ctl"
                + " projections`.",
            first,
            last,
            jump.partition);
        lostTo.merge(jump.partition, last, Math::max);
      }
    }
    if (!lostTo.isEmpty()) {
      recordGap.run();
    }
    return lostTo;
  }
}
