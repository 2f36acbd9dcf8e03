package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Dates a stretch of offsets, which by themselves only order. A writer begins a new mark when the
 * last one no longer fits: while the clocks are right, once after each start of all nodes. A closed
 * mark also holds in another group, so keys that move take a copy of all marks along.
 *
 * @param last {@link #OPEN} until the next mark begins
 * @param lead the microseconds by which an offset is ahead of the steady time of its write. The
 *     true lead may be up to {@link #PRECISION_MICROS} larger
 * @param jump the microseconds by which the timestamps are ahead of the steady time, rounded up; 0
 *     unless a jump was on probation
 * @param baselineStart see {@link ClusterClock.Moment#baselineStart}
 */
public record TimeMark(long first, long last, long lead, long jump, long baselineStart) {
  public static final long PRECISION_MICROS = 3_000_000;

  private static final long OPEN = Long.MAX_VALUE;
  private static final long SECOND = 1_000_000;

  /**
   * The mark for a write: the current one if it still fits.
   *
   * @param offset the write's first one
   */
  public static TimeMark of(Optional<TimeMark> current, long offset, ClusterClock.Moment time) {
    var lead = Offsets.microsOf(offset) - time.baselineMicros();
    var jump = time.micros() - time.baselineMicros();
    var regular = lead - Math.floorMod(lead, Offsets.BIAS_STEP_MICROS);
    var isRegular = lead - regular <= PRECISION_MICROS;
    return current
        .filter(mark -> mark.baselineStart == time.baselineStart())
        .filter(
            mark -> isRegular ? mark.lead == regular : isWithin(lead - mark.lead, PRECISION_MICROS))
        .filter(
            mark ->
                jump == 0 ? mark.jump == 0 : mark.jump != 0 && isWithin(mark.jump - jump, SECOND))
        .orElseGet(
            () ->
                new TimeMark(
                    offset,
                    OPEN,
                    isRegular
                        ? regular
                        : lead - 2 * SECOND, // Offsets that stand still fall behind.
                    jump == 0 ? 0 : jump + SECOND / 4,
                    time.baselineStart()));
  }

  private static boolean isWithin(long difference, long max) {
    return 0 <= difference && difference <= max;
  }

  /**
   * The step that must precede the first write of this mark.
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
        : Optional.of(new TimeMark(first, Math.min(last, lastOffset), lead, jump, baselineStart));
  }

  static Optional<TimeMark> readOpen(StoreView view) {
    return view.get(Keys.OPEN_TIME_MARK)
        .map(TimeMark::decode)
        .filter(mark -> mark.first <= WriterHandover.lastOffset(view));
  }

  /** All marks, closed, in the order of their first offsets. */
  static List<TimeMark> readAll(StoreView view) {
    var end = WriterHandover.lastOffset(view);
    var marks = new ArrayList<TimeMark>();
    view.scan(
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
  public static Optional<TimeMark> readLast(StoreView view) {
    return readAll(view).stream().max(Comparator.comparingLong(TimeMark::last));
  }

  /**
   * An offset that this history has not reached yet, if it has gone on with this mark's lead.
   *
   * @return 0 without a lasting lead: the time itself is then ahead of that history
   */
  public long boundAt(long micros) {
    return lead < Offsets.BIAS_STEP_MICROS ? 0 : Offsets.at(micros + lead + PRECISION_MICROS);
  }

  static TimeMark decode(byte[] value) {
    var in = new RecordInput(value);
    return new TimeMark(in.number(), in.number(), in.number(), in.number(), in.number());
  }

  private byte[] encode() {
    return new RecordOutput()
        .number(first)
        .number(last)
        .number(lead)
        .number(jump)
        .number(baselineStart)
        .toArray();
  }
}
