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
 * time</em> is normally the same, but usually follows a sudden jump of the clocks only after a
 * delay. Offsets are generated from the baseline time, so that a brief jump does not push them
 * ahead. The bias is measured against the baseline time too. A <em>baseline</em> is a period in
 * which the baseline time runs without a jump. A start of the whole cluster begins a new baseline,
 * and so does a jump that the baseline time follows.
 *
 * <p>The newest mark of a group is <em>open</em>, which means that its range has no end yet. When
 * that mark no longer fits a new write, the group's writer (the actor that assigns the offsets)
 * closes the mark and opens another. With correct clocks and no imports from another store, a group
 * opens one mark after each start of the whole cluster. A restore into a different number of groups
 * ({@link Regrouping}) does not change the offsets, so it copies the marks along with the events.
 *
 * @param first the first offset of the range
 * @param last the last offset of the range, or {@link #OPEN}
 * @param bias the number of microseconds by which an offset is ahead of the baseline time of its
 *     write. The true value may be up to {@link #PRECISION_MICROS} larger, so a query may start too
 *     early, but not too late
 * @param jump the number of microseconds by which the cluster time of the writes is ahead of the
 *     baseline time, rounded up. It is 0 unless the cluster time had jumped and the baseline time
 *     had not followed yet. The jump may have been a fault or a correction, so either time may be
 *     the true time of the writes. A search uses the later of the two, unless that time is in the
 *     future
 * @param baselineStart the time at which the baseline of the writes started, which identifies that
 *     baseline; see {@link ClusterClock.Moment#baselineStart}. If a search detects that the clocks
 *     were wrong during this mark, it treats the mark's writes as made at the start of the next
 *     baseline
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
    // A new offset contains the later of two times: the time in the highest offset so far, and the
    // baseline time plus a whole number of steps of 20 s. The number of steps is normally 0. While
    // the second time is the later one, the offsets advance with the time, and the bias stays close
    // to whole steps. Otherwise the offsets barely advance, and the bias shrinks. For example, a
    // bias of 3607 s shrinks to 3600 s within 7 s, and then stays there.
    var advancesWithTime = bias - wholeSteps <= PRECISION_MICROS;
    // Add margins, so that a new mark also fits the following writes. A shrinking bias may fall by
    // another 2 s, and the jump may grow by a quarter of a second.
    var newBias = advancesWithTime ? wholeSteps : bias - 2 * SECOND;
    var newJump = jump == 0 ? 0 : jump + SECOND / 4;
    return current
        .filter(mark -> mark.baselineStart == time.baselineStart())
        .filter(mark ->
            advancesWithTime
                ? mark.bias == wholeSteps
                : isWithin(bias - mark.bias, PRECISION_MICROS))
        .filter(mark ->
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
   * Returns all marks of the group, sorted by their first offsets. The open mark is treated as if
   * it had been {@linkplain #closed closed} at the group's last offset.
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
   * @return the bound, or 0 if the bias is below {@link Offsets#BIAS_STEP_MICROS} (20 s). Only
   *     whole steps of 20 s persist in a bias. A smaller bias normally disappears as the time
   *     catches up with the offsets, so the time itself is a sufficient bound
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
