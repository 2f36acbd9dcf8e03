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
 * Records how to convert a range of an event group's offsets into times, for queries such as "all
 * events since 10:00". An event group is a Raft group that stores a share of the event store's
 * entities. An offset is the position of a write in the order of all writes to the event store.
 *
 * <p>Each offset contains a time in microseconds. After a clock fault, however, that time may be
 * far ahead of the actual time of the write, because offsets must never decrease (see {@code
 * HybridClock}). A separate index by time would cost an additional key for each event. A group
 * therefore stores only the difference between the time in an offset and the time of the write,
 * called the <em>bias</em>, and stores it only when it changes. For example, within a mark whose
 * bias is one hour, the events since 10:00 are those whose offsets contain 11:00 or later. {@link
 * TimeSearch} performs this conversion.
 *
 * <p>The {@link ClusterClock} provides two times. The <em>cluster time</em> is the time that a
 * majority of the nodes confirms, and is used for the timestamps of writes. The <em>baseline
 * time</em> is normally the same, but follows a sudden jump of the clocks only after a delay. The
 * bias is measured against the baseline time. A <em>baseline</em> is a period in which the baseline
 * time runs without a jump. A new baseline starts when the whole cluster starts, and when the
 * baseline time follows a jump.
 *
 * <p>The newest mark of a group is <em>open</em>, which means that its range has no end yet. When a
 * new write has a different bias, jump or baseline, the group's writer closes the mark and opens
 * another. With correct clocks, only the baseline changes, so that happens once after each start of
 * the whole cluster. A closed mark is valid in any group, so a {@link Regrouping} copies the marks
 * along with the events.
 *
 * @param first the first offset of the range
 * @param last the last offset of the range, or {@link #OPEN}
 * @param bias the number of microseconds by which an offset is ahead of the baseline time of its
 *     write. The true value may be up to {@link #PRECISION_MICROS} larger, so a query may start too
 *     early, but not too late
 * @param jump the number of microseconds by which the cluster time of the writes is ahead of the
 *     baseline time, rounded up. It is 0 unless the cluster time had jumped and the baseline time
 *     had not followed yet. A search needs this value because either of the two times may be the
 *     correct one
 * @param baselineStart the time at which the baseline of the writes started, which identifies that
 *     baseline; see {@link ClusterClock.Moment#baselineStart}
 */
public record TimeMark(long first, long last, long bias, long jump, long baselineStart) {
  public static final long PRECISION_MICROS = 3_000_000;

  private static final long OPEN = Long.MAX_VALUE;
  private static final long SECOND = 1_000_000;

  /**
   * Returns the mark that describes a new write. This is {@code current} if that mark still fits
   * the write, and a new open mark otherwise.
   *
   * @param offset the first offset of the write
   */
  public static TimeMark of(Optional<TimeMark> current, long offset, ClusterClock.Moment time) {
    var bias = Offsets.microsOf(offset) - time.baselineMicros();
    var jump = time.micros() - time.baselineMicros();
    var wholeSteps = bias - Math.floorMod(bias, Offsets.BIAS_STEP_MICROS);
    // HybridClock generates the offsets from the time plus a multiple of BIAS_STEP_MICROS. That
    // multiple is normally 0. After a clock fault has pushed the offsets ahead, it lets them keep
    // advancing with the time. If the bias is close to such a multiple, the bias therefore stays
    // constant. Otherwise the offsets are further ahead than intended and cannot go back, so they
    // barely advance, and the bias shrinks as the time catches up.
    var advancesWithTime = bias - wholeSteps <= PRECISION_MICROS;
    // Add margins, so that a new mark also fits the following writes.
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
   * Returns the mutations that close the previous mark and store this mark as the open mark. They
   * must be written before the first write that this mark describes.
   *
   * @param lastOffset the group's last offset before that write
   */
  public Mutations replacing(Optional<TimeMark> previous, long lastOffset) {
    var step = Mutations.builder();
    previous.ifPresent(mark -> mark.putClosed(lastOffset, step));
    return step.put(Keys.OPEN_TIME_MARK, encode()).build();
  }

  void putClosed(long lastOffset, Mutations.Builder target) {
    closed(lastOffset).ifPresent(mark -> target.put(Keys.timeMark(first), mark.encode()));
  }

  /**
   * Returns this mark with its range limited to {@code lastOffset}. The result is empty if the mark
   * starts after that offset. This happens if the mark was stored, but the first write that it
   * describes was not committed.
   */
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

  /**
   * Returns all marks of the group, sorted by their first offsets. The open mark is returned as if
   * it had been closed at the group's last offset.
   */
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

  /**
   * Returns the mark that describes the group's last write, closed at that write, or empty if the
   * group has no marks.
   */
  public static Optional<TimeMark> readLast(ReadHandle handle) {
    return readAll(handle).stream().max(Comparator.comparingLong(TimeMark::last));
  }

  /**
   * Returns an offset that the group cannot have reached at the given time, provided that the group
   * has kept this mark's bias. A restored cluster starts above this offset, so that it does not
   * reuse the offsets of writes that the restore has discarded.
   *
   * @param micros the time in microseconds since 1970
   * @return the bound, or 0 if the bias is below {@link Offsets#BIAS_STEP_MICROS}. Such a small
   *     bias disappears as the time catches up with the offsets, so the time itself is a sufficient
   *     bound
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
