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
 * Maintains the watermark of a {@link WriterSession}, which executes the requests to one Raft group
 * of the event store. The watermark is a promise to readers that the group will commit no further
 * write at or below a certain offset. An offset is the position of a write in the order of all
 * writes to the event store. Offsets contain a time, and are taken from the node's {@link
 * HybridClock}.
 *
 * <p>A query merges the events of all groups by offset. It may deliver offset 100 from one group
 * only when no other group can still commit offset 99. The query cannot simply wait for the next
 * event of every group, because a group may be idle. The writer of each group, which is the actor
 * that proposes its writes on the leader's node, therefore reports its watermark to the readers.
 *
 * <p>The writer keeps its promise by holding the watermark below its uncommitted writes, and by
 * advancing its clock to the watermark. But the next writer, whose clock may be behind, must keep
 * the promise too. So before a writer promises more than its last committed offset, it commits a
 * <em>ceiling</em>, for example 350, and then promises at most that offset. The next writer starts
 * above both the last committed offset and the ceiling. The promise therefore holds regardless of
 * the clocks, and even if the writer has already been deposed.
 *
 * <p>The <em>floor</em> of a write is the clock's value when the write was assigned its offsets.
 * All offsets of the write are above its floor.
 */
final class Watermark {
  /**
   * How far a new ceiling is ahead of the clock. With a larger value, the writer would have to
   * commit a new ceiling less often. But the next writer would be delayed for longer, because it
   * waits for its clock to reach the ceiling.
   */
  static final long CEILING_AHEAD_MICROS = 250_000;

  /**
   * The maximum size of {@link #spans}, which bounds its memory. Forgetting a span is harmless:
   * {@link #boundaryFrom} may then return a later offset, so that a finite query, such as {@code
   * currentEventsByTag}, ends later.
   */
  private static final int MAX_SPANS = 1024;

  private final HybridClock clock;

  /** The {@link #floor} of each uncommitted write, the oldest first. */
  private final Deque<Long> uncommitted = new ArrayDeque<>();

  /**
   * The offset ranges of the latest committed writes that have several offsets, such as an atomic
   * write of several events. Each entry maps the last offset of a write to its floor.
   */
  private final TreeMap<Long, Long> spans = new TreeMap<>();

  /**
   * The offset above which {@link #spans} is complete. This offset is the last offset of a write,
   * so it does not split a write.
   */
  private long spansKnownAfter;

  /**
   * The last offset of the newest uncommitted write, or {@link #lastCommitted} if all writes are
   * committed.
   */
  private long lastAssigned;

  /**
   * The last offset of the newest committed write. The next writer reads this offset from the
   * store, so a promise up to it needs no ceiling.
   */
  private long lastCommitted;

  /**
   * The committed ceiling. The writer proposes a ceiling, like any write, as part of a numbered
   * batch of puts and deletes. A ceiling that has only been proposed must not be used for promises,
   * because its batch may be lost.
   */
  private long ceiling;

  /**
   * The most recently proposed ceiling. It is above {@link #ceiling} exactly while the batch with
   * the number {@link #ceilingBatch} is uncommitted.
   */
  private long proposedCeiling;

  private long ceilingBatch;

  /** The highest value that {@link #promise} has returned. It is used only to check invariants. */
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
   * Returns how long a new writer must wait for its clock to reach the ceiling of the previous
   * writer, at most {@link #CEILING_AHEAD_MICROS}. Without this wait, the times in the new writer's
   * offsets would lie in the future. A later write on another node could then get a lower offset,
   * even though the clocks of the two nodes agree.
   */
  static Duration delayOfNextWriter(HybridClock clock, WriterHandover handover) {
    var micros =
        handover.ceiling() > handover.lastOffset() ? clock.microsUntil(handover.ceiling()) : 0;
    return Duration.ofNanos(1000 * Math.max(0, Math.min(micros, CEILING_AHEAD_MICROS)));
  }

  /**
   * Returns the floor for a write that is made at the given time. All offsets of the write will be
   * above this value.
   */
  long floor(ClusterClock.Moment time) {
    return clock.at(time.baselineMicros());
  }

  long lastAssigned() {
    return lastAssigned;
  }

  /**
   * Advances the clock to {@code offset} without registering an uncommitted write, so that no
   * reader waits for the skipped offsets. There are two uses:
   *
   * <ul>
   *   <li>An entity's snapshot that is too large for one batch is stored in pieces. The keys of the
   *       pieces need a unique number, for which the writer uses up an offset.
   *   <li>Data that is imported from another store can keep its offsets, so new offsets must be
   *       above those.
   * </ul>
   */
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

  /**
   * Records that the oldest uncommitted write, which ends at {@code lastOffset}, has been
   * committed. Writes must commit in the order of their offsets.
   */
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

  /**
   * Returns the lowest offset at or above {@code offset} that certainly does not split a committed
   * write. A finite query can stop there without delivering only some of the events of an atomic
   * write.
   */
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

  /**
   * Returns the current watermark. It is the lower of two limits: what this writer can guarantee
   * given its uncommitted writes and its clock, and what later writers will respect because it is
   * stored.
   */
  long promise() {
    var kept = uncommitted.isEmpty() ? clock.now() : uncommitted.getFirst();
    var promised = Math.min(kept, Math.max(lastCommitted, ceiling));
    // Advance the clock to the promise, because the next write takes its floor from the clock and
    // must stay above the promise.
    clock.observe(promised);
    highestPromise = Math.max(highestPromise, promised);
    return promised;
  }

  /**
   * Moves the watermark toward {@code offset}, by advancing the clock and proposing a higher
   * ceiling if necessary. At most one new ceiling is uncommitted at a time, so the call may have to
   * be repeated.
   *
   * @param propose adds a set of puts and deletes to the writer's {@link BatchPipeline}, and
   *     returns the number of the batch that will commit them
   */
  void raiseTo(long offset, ToLongFunction<Mutations> propose) {
    clock.observe(offset);
    // No ceiling is needed up to the last assigned offset, because the commits of the pending
    // writes will raise the watermark that far.
    if (offset > Math.max(lastAssigned, ceiling) && proposedCeiling == ceiling) {
      proposedCeiling =
          Math.max(offset, Offsets.at(Offsets.microsOf(clock.now()) + CEILING_AHEAD_MICROS));
      ceilingBatch = propose.applyAsLong(WriterHandover.raiseCeiling(proposedCeiling));
    }
  }
}
