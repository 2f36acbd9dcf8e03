package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TimeRanges;
import io.pekkoraft.internal.store.TimeRanges.Range;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the offsets that a group has assigned at or after a time, for a query that begins at that
 * time.
 *
 * <p>Normally it adds the bias of each {@link TimeMark} to the time, and takes the mark's offsets
 * from there on. That would be wrong for a mark that was written with wrong clocks. Such a mark
 * lies in the future, or before the marks that precede it. Its writes count as made when the next
 * baseline of the clock began, which is the latest time that they can have. So in doubt a query
 * delivers an older event, rather than hiding a newer one.
 *
 * <p>For example, a cluster starts at 09:00 with clocks that are a year ahead, and restarts at
 * 09:30 with correct ones. A query from 09:20 gets all events of that half hour, and a query from
 * 09:40 gets none of them.
 *
 * <p>After a regrouping, a group has the marks of several old groups, which overlap. If one was
 * written from 10:00 to 12:00 and another from 10:01 to 11:00, the second mark begins later and
 * ends earlier, although no clock was set back. So a mark is compared only with those that have
 * ended before it begins.
 */
final class TimeSearch {
  /** A time is impossible if it is further beyond the present than a request can be delayed. */
  private static final long FUTURE_MICROS = 60_000_000;

  private final FindTime request;
  private final List<Range> ranges = new ArrayList<>();

  /** The highest offset of the marks that were visited so far. */
  private long visitedTo;

  /** The highest offset in {@link #ranges}, or -1; at most {@link #visitedTo}. */
  private long foundTo = -1;

  /** The last write of a mark, and its time. */
  private record End(long offset, long micros) {}

  private TimeSearch(FindTime request) {
    this.request = request;
  }

  static TimeRanges read(FindTime request, ReadHandle handle) {
    var search = new TimeSearch(request);
    search.visit(TimeMark.readAll(handle));
    return new TimeRanges(
        search.joinedRanges(),
        WriterHandover.lastOffset(handle),
        HistoryImport.lastOffset(handle, request.slice()),
        Undeletion.offsets(handle));
  }

  private void visit(List<TimeMark> marks) {
    var nextBaselineStarts = nextBaselineStarts(marks);
    var reached = Long.MIN_VALUE; // The latest possible time of the earlier writes.
    var overlapping = new PriorityQueue<>(Comparator.comparingLong(End::offset));
    for (var i = 0; i < marks.size(); i++) {
      var mark = marks.get(i);
      while (!overlapping.isEmpty() && overlapping.peek().offset() < mark.first()) {
        reached = Math.max(reached, overlapping.remove().micros());
      }
      var bias = biasOf(mark);
      var end = Offsets.microsOf(mark.last()) - bias;
      var nextBaseline = nextBaselineStarts[i];
      var wasAhead = isImpossible(Offsets.microsOf(mark.first()) - bias);
      var wasBehind =
          end + FUTURE_MICROS < reached
              && reached <= nextBaseline
              && nextBaseline != Long.MAX_VALUE;
      // A reader that asks for the future may know the time better than the clock does.
      if (wasAhead && !isImpossible(request.micros()) || wasBehind) {
        // All that is known of these writes is that they precede the next baseline.
        add(mark, request.micros() <= nextBaseline ? 0 : mark.last());
      } else {
        add(mark, Offsets.at(request.micros() + bias - 1));
      }
      if (!wasAhead) {
        overlapping.add(new End(mark.last(), end));
      }
    }
  }

  /**
   * For each mark, the start of the baseline after its own; {@code Long.MAX_VALUE} if there is
   * none.
   */
  private long[] nextBaselineStarts(List<TimeMark> marks) {
    var starts = new long[marks.size()];
    var baseline = request.baselineStart();
    var next = Long.MAX_VALUE;
    for (var i = marks.size() - 1; i >= 0; i--) {
      if (marks.get(i).baselineStart() != baseline) {
        next = baseline == ClusterClock.Moment.NO_BASELINE ? next : baseline;
        baseline = marks.get(i).baselineStart();
      }
      starts[i] = next;
    }
    return starts;
  }

  /**
   * What to subtract from a mark's offsets to get their times. During a jump, a write has two
   * times: the cluster time and the baseline time. The later one counts, unless it is in the
   * future.
   */
  private long biasOf(TimeMark mark) {
    var toLater = mark.bias() - Math.max(0, mark.jump());
    var toEarlier = mark.bias() - Math.min(0, mark.jump());
    return isImpossible(Offsets.microsOf(mark.last()) - toLater) ? toEarlier : toLater;
  }

  private boolean isImpossible(long micros) {
    return micros > request.presentMicros() + FUTURE_MICROS;
  }

  /** Adds the offsets of the mark that are above {@code after}. */
  private void add(TimeMark mark, long after) {
    var start = Math.max(after, mark.first() - 1);
    if (start < mark.last()) {
      // No write lies between two marks, so one range may span both. That keeps the reply small.
      var continues = after < mark.first() && foundTo == visitedTo;
      ranges.add(new Range(continues ? Math.min(start, foundTo) : start, mark.last()));
      foundTo = Math.max(foundTo, mark.last());
    }
    visitedTo = Math.max(visitedTo, mark.last());
  }

  private List<Range> joinedRanges() {
    ranges.sort(Comparator.comparingLong(Range::after));
    var joined = new ArrayDeque<Range>();
    for (var range : ranges) {
      var touches = !joined.isEmpty() && range.after() <= joined.getLast().to();
      var first = touches ? joined.removeLast() : range;
      joined.add(new Range(first.after(), Math.max(first.to(), range.to())));
    }
    return List.copyOf(joined);
  }
}
