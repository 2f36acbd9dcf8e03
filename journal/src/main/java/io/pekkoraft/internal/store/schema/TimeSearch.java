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
 * Finds the ranges of offsets that an event group has assigned at or after a given time, for a
 * query that starts at that time. An event group is a Raft group that stores a share of the event
 * store's entities. An offset is the position of a write in the order of all writes, and contains a
 * time in microseconds.
 *
 * <p>The search uses the group's {@link TimeMark}s. Each mark covers a range of offsets, and
 * records the <em>bias</em> by which these offsets are ahead of the times of their writes. The bias
 * can be large after a clock fault, because offsets never decrease. Normally the search adds a
 * mark's bias to the requested time, and selects the mark's offsets from that point on.
 *
 * <p>That method would give wrong results for a mark that was written while the clocks were wrong.
 * The search can recognize such a mark when its times lie in the future at the time of the search,
 * or before the times of the preceding marks.
 *
 * <p>For such a mark, the search uses the <em>baselines</em> of the {@link ClusterClock}. A
 * baseline is a reading of the wall clocks from which the nodes count the time with their monotonic
 * clocks. If the wall clocks jump, the nodes keep counting from the old baseline until they
 * <em>accept</em> the jump as correct, normally after 15 minutes. An accepted jump starts a new
 * baseline, and so does a start of the whole cluster. Each mark records the baseline under which it
 * was written.
 *
 * <p>The writes of a wrong mark are treated as if they had been made when the next baseline
 * started, which is the latest time at which they can have been made. When in doubt, a query
 * therefore delivers an event that is too old rather than omitting an event that is new enough.
 *
 * <p>For example, a cluster starts at 09:00 with clocks that are a year ahead, and restarts at
 * 09:30 with correct clocks. A query from 09:20 receives all events of that half hour, and a query
 * from 09:40 receives none of them.
 *
 * <p>After a {@link Regrouping} (a restore into a different number of groups), a group has the
 * marks of several old groups, and these marks overlap. If one mark was written from 10:00 to 12:00
 * and another from 10:01 to 11:00, the second mark starts later and ends earlier, although no clock
 * was set back. A mark is therefore compared only with the marks whose offset ranges end before its
 * own range starts.
 */
final class TimeSearch {
  /**
   * The tolerance for deciding that a clock was wrong, in microseconds. A time counts as impossible
   * if it is more than this far in the future, which is more than the delay of a request could
   * explain. The same tolerance applies to a mark whose times lie before those of the preceding
   * marks.
   */
  private static final long FUTURE_MICROS = 60_000_000;

  private final FindTime request;
  private final List<Range> ranges = new ArrayList<>();

  /** The highest offset covered by the marks that have been visited so far. */
  private long visitedTo;

  /**
   * The highest offset in {@link #ranges}, or -1 if no range has been found yet. It never exceeds
   * {@link #visitedTo}.
   */
  private long foundTo = -1;

  /**
   * The offset of the last write that a mark covers, and the time of that write in microseconds
   * since 1970.
   */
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
    var reached = Long.MIN_VALUE; // The latest possible time of the writes before the current mark.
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
      // Times that lie in the future count as evidence that the mark is wrong only if the requested
      // time is not in the future too. If both appear to be in the future, the clock that supplied
      // the current time (request.presentMicros()) may be behind, and the mark may be correct.
      if (wasAhead && !isImpossible(request.micros()) || wasBehind) {
        // The times in this mark appear to be wrong. It is only known that its writes precede the
        // next baseline, so select either all of them or none.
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
   * Returns, for each mark, the start time of the baseline that followed the mark's own baseline,
   * or {@code Long.MAX_VALUE} if no later baseline is known.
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
   * Returns the number of microseconds to subtract from a mark's offsets to obtain the times of
   * their writes. While the nodes have not yet accepted a jump of their clocks, a write has two
   * possible times: one with the jump and one without it (see {@link TimeMark#jump}). The later
   * time is used, unless it is in the future.
   */
  private long biasOf(TimeMark mark) {
    var toLater = mark.bias() - Math.max(0, mark.jump());
    var toEarlier = mark.bias() - Math.min(0, mark.jump());
    return isImpossible(Offsets.microsOf(mark.last()) - toLater) ? toEarlier : toLater;
  }

  private boolean isImpossible(long micros) {
    return micros > request.presentMicros() + FUTURE_MICROS;
  }

  /** Adds the mark's offsets above {@code after} to the result. */
  private void add(TimeMark mark, long after) {
    var start = Math.max(after, mark.first() - 1);
    if (start < mark.last()) {
      // If this mark is selected from its beginning, and the earlier marks were selected up to
      // their end, extend the range back to the previous range. There is no write between two
      // marks, so one range may span both marks, which keeps the reply small.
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
