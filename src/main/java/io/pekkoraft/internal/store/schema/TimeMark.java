package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Records how to convert a range of a group's offsets into times, for queries such as "all events
 * since 10:00".
 *
 * <p>An offset contains a microsecond, but after a fault of the clocks that may be far ahead of the
 * time of its write (see {@code HybridClock}). An index by time would cost a further key for each
 * event. So a group stores only the difference, and only when it changes. For example, within a
 * mark whose bias is an hour, the events since 10:00 are those whose offsets show 11:00 or later.
 * {@link TimeSearch} does this conversion.
 *
 * <p>The newest mark of a group is <em>open</em>. The writer closes it and opens another when it no
 * longer fits a write. With correct clocks, that happens once after each start of all nodes. A
 * closed mark is valid in any group, so a regrouping copies the marks along with the events.
 *
 * @param first the first offset of the range
 * @param last its last offset, or {@link #OPEN}
 * @param bias the microseconds by which an offset is ahead of the baseline time of its write. The
 *     true value may be up to {@link #PRECISION_MICROS} larger, so a query may begin early, but not
 *     late
 * @param jump the microseconds by which the timestamps are ahead of the baseline time, rounded up;
 *     0 unless the cluster time had jumped, and had not settled yet
 * @param baselineStart see {@link ClusterClock.Moment#baselineStart}
 */
public record TimeMark(long first, long last, long bias, long jump, long baselineStart) {
  public static final long PRECISION_MICROS = 3_000_000;

  private static final long OPEN = Long.MAX_VALUE;
  private static final long SECOND = 1_000_000;

  /**
   * The mark for a write: the current one if it still fits.
   *
   * @param offset the write's first one
   */
  public static TimeMark of(Optional<TimeMark> current, long offset, ClusterClock.Moment time) {
    var bias = Offsets.microsOf(offset) - time.baselineMicros();
    var jump = time.micros() - time.baselineMicros();
    var wholeSteps = bias - Math.floorMod(bias, Offsets.BIAS_STEP_MICROS);
    // Otherwise the offsets wait for the time to catch up, and their bias shrinks meanwhile.
    var advancesWithTime = bias - wholeSteps <= PRECISION_MICROS;
    // The margins let a new mark fit the following writes too.
    var newBias = advancesWithTime ? wholeSteps : bias - 2 * SECOND;
    var newJump = jump == 0 ? 0 : jump + SECOND / 4;
    return current
        .filter(mark -> mark.baselineStart == time.baselineStart())
        .filter(
            mark ->
                advancesWithTime
                    ? mark.bias == wholeSteps
                    : isWithin(bias - mark.bias, PRECISION_MICROS))
        .filter(
            mark ->
                jump == 0 ? mark.jump == 0 : mark.jump != 0 && isWithin(mark.jump - jump, SECOND))
        .orElseGet(() -> new TimeMark(offset, OPEN, newBias, newJump, time.baselineStart()));
  }

  private static boolean isWithin(long difference, long max) {
    return 0 <= difference && difference <= max;
  }

  /**
   * The changes that close the previous mark and open this one. They must precede its first write.
   *
   * @param lastOffset of the group before that write
   */
  public Mutations replacing(Optional<TimeMark> previous, long lastOffset) {
    var step = Mutations.builder();
    previous.ifPresent(mark -> mark.putClosed(lastOffset, step));
    return step.put(Keys.OPEN_TIME_MARK, encode()).build();
  }

  void putClosed(long lastOffset, Mutations.Builder target) {
    closed(lastOffset).ifPresent(mark -> target.put(Keys.timeMark(first), mark.encode()));
  }

  /** Empty if the write that followed the mark was lost. */
  private Optional<TimeMark> closed(long lastOffset) {
    return first > lastOffset
        ? Optional.empty()
        : Optional.of(new TimeMark(first, Math.min(last, lastOffset), bias, jump, baselineStart));
  }

  static Optional<TimeMark> readOpen(ReadHandle handle) {
    return handle
        .get(Keys.OPEN_TIME_MARK)
        .map(TimeMark::decode)
        .filter(mark -> mark.first <= WriterHandover.lastOffset(handle));
  }

  /** All marks, closed, in the order of their first offsets. */
  static List<TimeMark> readAll(ReadHandle handle) {
    var end = WriterHandover.lastOffset(handle);
    var marks = new ArrayList<TimeMark>();
    handle.scan(
        Keys.OPEN_TIME_MARK,
        Keys.endOf(Keys.OPEN_TIME_MARK),
        (key, value) -> {
          decode(value).closed(end).ifPresent(marks::add);
          return true;
        });
    marks.sort(Comparator.comparingLong(TimeMark::first));
    return marks;
  }

  /** The mark of the group's last write, closed. */
  public static Optional<TimeMark> readLast(ReadHandle handle) {
    return readAll(handle).stream().max(Comparator.comparingLong(TimeMark::last));
  }

  /**
   * An offset that the group can't have reached at a time, if it has kept this mark's bias. A
   * restored cluster begins above it, so that it does not reuse the offsets of discarded writes.
   *
   * @return 0 without a lasting bias, because the time itself is then such a bound
   */
  public long boundAt(long micros) {
    return bias < Offsets.BIAS_STEP_MICROS ? 0 : Offsets.at(micros + bias + PRECISION_MICROS);
  }

  static TimeMark decode(byte[] value) {
    var in = new RecordInput(value);
    return new TimeMark(in.number(), in.number(), in.number(), in.number(), in.number());
  }

  private byte[] encode() {
    return new RecordOutput()
        .number(first)
        .number(last)
        .number(bias)
        .number(jump)
        .number(baselineStart)
        .toArray();
  }
}
