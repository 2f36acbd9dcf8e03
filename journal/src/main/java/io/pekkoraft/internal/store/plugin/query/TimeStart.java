package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TimeRanges;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.schema.TimeMark;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Translates the start time of a query into offsets, which are positions in the order of all writes
 * to the event store. It determines the offset after which the query has to read, and which of the
 * entries (events or durable states) from there on belong to the result. An offset that an event
 * store assigns contains a time. After a clock fault, that time may be ahead of the actual time of
 * the write, so the start time cannot simply be converted into an offset.
 *
 * <p>Not all entries that the query reads belong to the result. For example, clocks may have been
 * set back, so that a write with a higher offset can have an earlier timestamp. Each event group (a
 * Raft group that stores a share of the entities) therefore reports the ranges of offsets that it
 * assigned at or after the start time. These ranges do not describe the entries that were imported
 * from another journal or event store, so those entries are selected by their timestamps.
 *
 * @param ranges the reply of each event group that stores slices of the query's feeds (the
 *     sequences of entries that it reads), by group number
 */
record TimeStart(
    long millis, boolean isOfFuture, GroupLayout layout, Map<Integer, TimeRanges> ranges) {
  /**
   * The upper limit for the start time, in microseconds since 1970. It is far beyond the time in
   * any offset. It is also low enough that a group can add the amount by which its offsets are
   * ahead of the clock without an overflow.
   */
  private static final long MAX_MICROS = 1L << 60;

  static CompletionStage<TimeStart> find(
      Feed feed, Instant time, ClusterClock.Moment now, EventClient client, Duration timeout) {
    var layout = client.layout();
    var micros = Math.max(0, Math.min(EpochMicros.of(time), MAX_MICROS));
    var present = Math.max(now.micros(), now.baselineMicros());

    var replies = new HashMap<Integer, CompletableFuture<TimeRanges>>();
    for (var group : layout.numbersOfSlices(feed.minSlice(), feed.maxSlice())) {
      var request = new FindTime(layout.firstSliceOf(group), micros, present, now.baselineStart());
      replies.put(group, client.ask(request, timeout).toCompletableFuture());
    }
    var start = new TimeStart(micros / 1000, micros > present, layout, new HashMap<>());
    return CompletableFuture.allOf(replies.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> {
          replies.forEach((group, reply) -> start.ranges.put(group, reply.join()));
          return start;
        });
  }

  /** Returns an offset at or below which the query has no entries, apart from imported entries. */
  long after() {
    var end = ranges.values().stream().mapToLong(TimeRanges::end).max().orElseThrow();
    var after =
        ranges.values().stream()
            .flatMap(group -> group.ranges().stream())
            .mapToLong(TimeRanges.Range::after)
            .reduce(end, Math::min);
    return Math.max(after, importedTo());
  }

  /**
   * Returns the offset up to which all entries are imported. Their offsets were assigned by the
   * other journal or event store from which the data came.
   */
  long importedTo() {
    return ranges.values().stream().mapToLong(TimeRanges::importedTo).max().orElseThrow();
  }

  /**
   * Returns true if the data was imported from the export of another event store, and the start
   * time may precede the last write in that export. This is judged by the time in the offset of
   * that write, which is {@link #importedTo}.
   *
   * <p>Despite its name, {@link Offsets#isImported} serves here to test whether that offset lacks a
   * time. The offset lacks a time if the data comes from a journal that is not an event store, or
   * if nothing was imported. This method returns false in both cases.
   */
  boolean mayPrecedeExport() {
    return !Offsets.isImported(importedTo()) && millis <= Offsets.microsOf(importedTo()) / 1000;
  }

  /**
   * Returns an offset such that {@link #includes} treats all higher offsets as assigned at or after
   * the start time. The result can be higher than {@link #after}, for example if a clock was set
   * back, because writes with a time before the start time may then follow writes with a later
   * time.
   */
  long lastBefore() {
    var last = importedTo();
    for (var group : ranges.values()) {
      var open = group.ranges().stream().filter(range -> range.to() >= group.end()).findAny();
      last = Math.max(last, open.map(TimeRanges.Range::after).orElse(group.end()));
    }
    return last;
  }

  /**
   * Returns the ranges of offsets above {@code after} that belong to undeleted events. When the
   * deletion of an entity is undone, its events are written again with new offsets but with their
   * old timestamps, so their offsets do not reflect their times. The ranges are sorted by their
   * start, and may overlap.
   */
  List<TimeRanges.Range> undeletedAfter(long after) {
    return ranges.values().stream()
        .flatMap(group -> group.undeleted().stream())
        .filter(range -> range.to() > after)
        .map(range -> new TimeRanges.Range(Math.max(after, range.after()), range.to()))
        .sorted(Comparator.comparingLong(TimeRanges.Range::after))
        .toList();
  }

  boolean includes(Entry entry) {
    var group = ranges.get(layout.numberOfSlice(Slices.sliceOf(entry.persistenceId())));
    return entry.offset() <= group.importedTo()
        ? entry.timestamp() >= millis
        : group.contains(entry.offset());
  }

  /**
   * Returns true if the entry is from before the start time, and {@link #includes} has presumably
   * accepted it only because the ranges of offsets begin too early. That happens in two cases:
   *
   * <ul>
   *   <li>The start time was in the future when the query started. All new offsets count as
   *       included, even those that are assigned before the start time arrives.
   *   <li>The {@link TimeMark}s that map offsets to times have a limited precision, so a range may
   *       begin up to {@link TimeMark#PRECISION_MICROS} too early.
   * </ul>
   *
   * Both cases concern the beginning of the result, so the query uses this check only until it has
   * delivered its first entry. In any other case, an early timestamp may come from a wrong clock.
   * The entry is then delivered, because a query should rather deliver too much than omit an entry.
   */
  boolean isTooEarly(Entry entry) {
    var early = millis - entry.timestamp();
    return early > 0 && (isOfFuture || early <= TimeMark.PRECISION_MICROS / 1000);
  }
}
