package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.eventstore.EventRequest.FindTime;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.TimeRanges;
import io.pekkoraft.internal.eventstore.TimeRanges.Range;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the offsets that were assigned at or after a time, by the {@link TimeMark}s. In doubt, a
 * write counts as late, so that a query does not hide it.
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

  /** The highest offset of the visited marks. */
  private long visitedTo;

  /** The highest offset of the ranges. */
  private long foundTo = -1;

  /** The last write of a mark, and its time. */
  private record End(long offset, long micros) {}

  private TimeSearch(FindTime request) {
    this.request = request;
  }

  static TimeRanges read(FindTime request, StoreView view) {
    var search = new TimeSearch(request);
    search.visit(TimeMark.readAll(view));
    return new TimeRanges(
        search.joinedRanges(),
        WriterHandover.lastOffset(view),
        Imports.lastOffset(view, request.slice()),
        Undeletion.offsets(view));
  }

  private void visit(List<TimeMark> marks) {
    var nextLineStarts = nextLineStarts(marks);
    var reached = Long.MIN_VALUE; // The latest possible time of the earlier writes.
    var overlapping = new PriorityQueue<>(Comparator.comparingLong(End::offset));
    for (var i = 0; i < marks.size(); i++) {
      var mark = marks.get(i);
      while (!overlapping.isEmpty() && overlapping.peek().offset() < mark.first()) {
        reached = Math.max(reached, overlapping.remove().micros());
      }
      var lead = leadOf(mark);
      var end = Offsets.microsOf(mark.last()) - lead;
      var nextLine = nextLineStarts[i];
      var wasAhead = isImpossible(Offsets.microsOf(mark.first()) - lead);
      var wasBehind =
          end + FUTURE_MICROS < reached && reached <= nextLine && nextLine != Long.MAX_VALUE;
      // A reader that asks for the future may know the time better than the clock does.
      if (wasAhead && !isImpossible(request.micros()) || wasBehind) {
        // All that is known of these writes is that they precede the next line.
        add(mark, request.micros() <= nextLine ? 0 : mark.last());
      } else {
        add(mark, Offsets.at(request.micros() + lead - 1));
      }
      if (!wasAhead) {
        overlapping.add(new End(mark.last(), end));
      }
    }
  }

  /** For each mark, the start of the line that has followed its own, if any has. */
  private long[] nextLineStarts(List<TimeMark> marks) {
    var starts = new long[marks.size()];
    var line = request.baselineStart();
    var next = Long.MAX_VALUE;
    for (var i = marks.size() - 1; i >= 0; i--) {
      if (marks.get(i).baselineStart() != line) {
        next = line == ClusterClock.Moment.NO_BASELINE ? next : line;
        line = marks.get(i).baselineStart();
      }
      starts[i] = next;
    }
    return starts;
  }

  /** Of the two times that a write has during a jump, the later one counts if it is possible. */
  private long leadOf(TimeMark mark) {
    var toLater = mark.lead() - Math.max(0, mark.jump());
    var toEarlier = mark.lead() - Math.min(0, mark.jump());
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
