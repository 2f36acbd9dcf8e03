package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.eventstore.EventRequest.FindTime;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.TimeRanges;
import io.pekkoraft.internal.eventstore.TimeRanges.Range;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the offsets that were assigned at or after a time, by the {@link TimeMark}s. In doubt, a
 * write counts as late, so that a query does not hide it.
 */
final class TimeSearch {
  /** A time is impossible if it is further beyond the present than a request can be delayed. */
  private static final long FUTURE_MICROS = 60_000_000;

  private final FindTime request;
  private final List<Range> ranges = new ArrayList<>();
  private boolean isRangeOpen;

  private TimeSearch(FindTime request) {
    this.request = request;
  }

  static TimeRanges read(FindTime request, StoreView view) {
    var search = new TimeSearch(request);
    search.visit(TimeMark.readAll(view));
    return new TimeRanges(search.ranges, WriterHandover.lastOffset(view));
  }

  private void visit(List<TimeMark> marks) {
    var nextLineStarts = nextLineStarts(marks);
    var reached = Long.MIN_VALUE; // The latest possible time of the earlier writes.
    for (var i = 0; i < marks.size(); i++) {
      var mark = marks.get(i);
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
      reached = wasAhead ? reached : Math.max(reached, end);
    }
  }

  /** For each mark, the start of the line that has followed its own, if any has. */
  private long[] nextLineStarts(List<TimeMark> marks) {
    var starts = new long[marks.size()];
    var line = request.lineStart();
    var next = Long.MAX_VALUE;
    for (var i = marks.size() - 1; i >= 0; i--) {
      if (marks.get(i).lineStart() != line) {
        next = line == ClusterClock.Moment.NO_LINE ? next : line;
        line = marks.get(i).lineStart();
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
    var range = new Range(Math.max(after, mark.first() - 1), mark.last());
    var isEmpty = range.after() >= range.to();
    if (!isEmpty && !ranges.isEmpty()) {
      var previous = ranges.get(ranges.size() - 1);
      if (range.after() <= previous.to() || isRangeOpen && after < mark.first()) {
        ranges.remove(ranges.size() - 1);
        range =
            new Range(
                Math.min(previous.after(), range.after()), Math.max(previous.to(), range.to()));
      }
    }
    if (!isEmpty) {
      ranges.add(range);
    }
    isRangeOpen = !isEmpty;
  }
}
