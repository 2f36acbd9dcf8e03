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
 * Where a query from a time begins, and which entries it has.
 *
 * @param ranges of the groups of the feed, by their numbers
 */
record TimeStart(
    long millis, boolean isOfFuture, GroupLayout layout, Map<Integer, TimeRanges> ranges) {
  /** Far beyond all offsets, and yet a bias can be added. */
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
        .thenApply(
            all -> {
              replies.forEach((group, reply) -> start.ranges.put(group, reply.join()));
              return start;
            });
  }

  /** The query has no entry up to this offset, apart from imported ones. */
  long after() {
    var end = ranges.values().stream().mapToLong(TimeRanges::end).max().orElseThrow();
    var after =
        ranges.values().stream()
            .flatMap(group -> group.ranges().stream())
            .mapToLong(TimeRanges.Range::after)
            .reduce(end, Math::min);
    return Math.max(after, importedTo());
  }

  /** The offsets up to the result come from another journal, or from an export. */
  long importedTo() {
    return ranges.values().stream().mapToLong(TimeRanges::importedTo).max().orElseThrow();
  }

  /** Whether the store of an imported export may have been written at the time, or later. */
  boolean mayPrecedeExport() {
    return !Offsets.isImported(importedTo()) && millis <= Offsets.microsOf(importedTo()) / 1000;
  }

  /**
   * All offsets above this one were assigned at or after the time. Unlike {@link #after}, it also
   * covers the writes that have followed when a clock was set back.
   */
  long lastBefore() {
    var last = importedTo();
    for (var group : ranges.values()) {
      var open = group.ranges().stream().filter(range -> range.to() >= group.end()).findAny();
      last = Math.max(last, open.map(TimeRanges.Range::after).orElse(group.end()));
    }
    return last;
  }

  /** The offsets above {@code after} at which older events were put back. They may overlap. */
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
   * Whether the query skips the entry if it has delivered none yet: the time has not come, or the
   * marks are too coarse. A timestamp that is much earlier comes from a clock that was set back.
   */
  boolean isTooEarly(Entry entry) {
    var early = millis - entry.timestamp();
    return early > 0 && (isOfFuture || early <= TimeMark.PRECISION_MICROS / 1000);
  }
}
