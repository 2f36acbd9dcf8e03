package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * A writer's promise to readers that its group commits no further write up to an offset.
 *
 * <p>A query merges the events of all groups by offset. It may deliver offset 100 of one group only
 * when no other group can still commit 99. It can't wait for their next events, because a group may
 * be idle. So each writer tells the readers its watermark.
 *
 * <p>The writer keeps the promise by staying below its uncommitted writes, and by advancing its
 * clock. But the next writer, whose clock may be behind, must keep it too. So before a writer
 * promises more than its last committed offset, it commits a <em>ceiling</em>, say 350, and
 * promises at most that. The next writer begins above both. So the promise holds with any clocks,
 * and even if the writer is already deposed.
 */
final class Watermark {
  /** How far a new ceiling is ahead. More would save batches, and delay the next writer. */
  static final long CEILING_AHEAD_MICROS = 250_000;

  /** Bounds the memory. A forgotten span only moves the end of a current query further on. */
  private static final int MAX_SPANS = 1024;

  private final HybridClock clock;

  /** The {@link #floor} of each uncommitted write, the oldest first. */
  private final Deque<Long> uncommitted = new ArrayDeque<>();

  /** The floors of the latest committed writes with several offsets, by their last offsets. */
  private final TreeMap<Long, Long> spans = new TreeMap<>();

  /** Above this offset, {@link #spans} is complete. It is itself the end of a write. */
  private long spansKnownAfter;

  /** Of the last write in the pipeline; equal to {@link #lastCommitted} if there is none. */
  private long lastAssigned;

  /** The next writer reads it from the store, so promises up to it need no ceiling. */
  private long lastCommitted;

  /** The committed ceiling. A proposed one must not count: its batch may be lost. */
  private long ceiling;

  /** Above {@link #ceiling} exactly while the batch {@link #ceilingBatch} is uncommitted. */
  private long proposedCeiling;

  private long ceilingBatch;

  /** The highest result of {@link #promise}. Only the checks need it. */
  private long highestPromise;

  Watermark(HybridClock clock, WriterHandover handover) {
    this.clock = clock;
    this.lastAssigned = handover.lastOffset();
    this.lastCommitted = handover.lastOffset();
    this.ceiling = handover.ceiling();
    this.proposedCeiling = ceiling;
    this.spansKnownAfter = lastCommitted;
    clock.observe(Math.max(lastCommitted, ceiling));
  }

  /**
   * How long a new writer waits for its clock to reach the ceiling. Otherwise its offsets would be
   * ahead of the time, and a later write on another node could get a lower one, although their
   * clocks agree.
   */
  static Duration delayOfNextWriter(HybridClock clock, WriterHandover handover) {
    var micros =
        handover.ceiling() > handover.lastOffset() ? clock.microsUntil(handover.ceiling()) : 0;
    return Duration.ofNanos(1000 * Math.max(0, Math.min(micros, CEILING_AHEAD_MICROS)));
  }

  /** The next write takes its offsets above this one. */
  long floor(ClusterClock.Moment time) {
    return clock.at(time.baselineMicros());
  }

  long lastAssigned() {
    return lastAssigned;
  }

  /** Uses up offsets that number blobs or are imported, so that no reader waits for them. */
  void skipTo(long offset) {
    clock.observe(offset);
  }

  void assigned(long floor, long lastOffset) {
    Invariant.check(
        floor >= highestPromise,
        "the floor %d of a write must not be below the promised watermark %d",
        floor,
        highestPromise);
    Invariant.check(
        floor >= lastAssigned,
        "the floor %d of a write must not be below the last assigned offset %d",
        floor,
        lastAssigned);
    Invariant.check(
        lastOffset > floor,
        "the last offset %d of a write must be above its floor %d",
        lastOffset,
        floor);
    uncommitted.add(floor);
    lastAssigned = lastOffset;
    clock.observe(lastOffset);
  }

  /** Writes commit in the order of their offsets. */
  void committed(long lastOffset) {
    Invariant.check(
        lastOffset > lastCommitted,
        "offset %d must not commit after offset %d",
        lastOffset,
        lastCommitted);
    long floor = uncommitted.remove();
    lastCommitted = lastOffset;
    if (lastOffset > Offsets.next(floor, Offsets.sliceOf(lastOffset))) {
      spans.put(lastOffset, floor);
      if (spans.size() > MAX_SPANS) {
        spansKnownAfter = spans.pollFirstEntry().getKey();
      }
    }
  }

  /** The lowest offset from {@code offset} on that certainly divides no committed write. */
  long boundaryFrom(long offset) {
    var span = spans.higherEntry(offset);
    return span != null && span.getValue() < offset
        ? span.getKey()
        : Math.max(offset, spansKnownAfter);
  }

  void batchCommitted(long number) {
    if (number >= ceilingBatch) {
      ceiling = proposedCeiling;
    }
  }

  boolean hasUncommitted() {
    return !uncommitted.isEmpty();
  }

  long lastCommitted() {
    return lastCommitted;
  }

  /** The watermark: the lower of what this writer can keep, and what later writers will keep. */
  long promise() {
    var kept = uncommitted.isEmpty() ? clock.now() : uncommitted.getFirst();
    var promised = Math.min(kept, Math.max(lastCommitted, ceiling));
    // The next write takes its floor from the clock, and so stays above the promise.
    clock.observe(promised);
    highestPromise = Math.max(highestPromise, promised);
    return promised;
  }

  /**
   * Moves the watermark towards an offset. One new ceiling at a time is under way.
   *
   * @param propose adds a step to the pipeline, and returns the number of its batch
   */
  void raiseTo(long offset, ToLongFunction<Mutations> propose) {
    clock.observe(offset);
    // Up to the last assigned offset, the commits of the writes move the watermark anyway.
    if (offset > Math.max(lastAssigned, ceiling) && proposedCeiling == ceiling) {
      proposedCeiling =
          Math.max(offset, Offsets.at(Offsets.microsOf(clock.now()) + CEILING_AHEAD_MICROS));
      ceilingBatch = propose.applyAsLong(WriterHandover.raiseCeiling(proposedCeiling));
    }
  }
}
