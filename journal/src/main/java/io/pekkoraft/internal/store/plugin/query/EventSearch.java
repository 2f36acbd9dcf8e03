package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.client.StoredValues;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.reader.FeedQuery;
import io.pekkoraft.internal.store.schema.TimeMark;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Searches a feed, such as all events with one tag, for the events whose timestamps are within a
 * time range. Operator tools use this class. An instance reads one page of results and can be run
 * only once.
 *
 * <p>A feed is ordered by offset, which is the position of a write in the order of all writes to
 * the event store. Timestamps do not necessarily increase with the offsets, so the search cannot
 * stop at the first event that is too late. Instead, it asks the event groups (the Raft groups that
 * each store a share of the entities) which offsets they assigned during the time range, and
 * filters the events at those offsets by timestamp.
 *
 * <p>Two kinds of events have offsets that do not reflect their timestamps: events that were
 * imported from another journal or store, and events that were written again to undo the deletion
 * of their entity. The search also reads and filters these events if they could be within the time
 * range. It may therefore read many events that do not match, so a page also ends after a limited
 * number of bytes has been read, even if no event has been found.
 */
public final class EventSearch {
  private static final int MAX_FOUND_BYTES = 1 << 20;
  private static final int MAX_READ_BYTES = 16 << 20;
  private static final int PARALLEL_LOOKUPS = 8;

  private final FeedEntries entries;
  private final Feed feed;
  private final Instant since;
  private final Instant until;
  private int room;
  private long foundBytes;
  private long readBytes;
  private long readTo;
  private OptionalLong next = OptionalLong.empty();

  /**
   * Creates a search for the events with timestamps from {@code since} (inclusive) to {@code
   * until}.
   *
   * @param feed the feed to search, whose name must include the tenant's {@link Namespace} prefix
   * @param until the end of the time range, exclusive
   */
  public EventSearch(PluginStore store, Feed feed, Instant since, Instant until) {
    this(FeedSources.of(store).entries(), feed, since, until);
  }

  EventSearch(FeedEntries entries, Feed feed, Instant since, Instant until) {
    this.entries = entries.unlisted();
    this.feed = feed;
    this.since = since;
    this.until = until;
  }

  /**
   * Runs the search, and returns at most {@code limit} events whose offsets are above {@code
   * after}. Pass 0 for the first page, and the result of {@link #next} for each further page.
   */
  public CompletionStage<List<StoredEvent>> run(
      long after, int limit, ClassicActorSystemProvider system) {
    room = limit;
    return offsetsOf(since)
        .flatMapConcat(start -> entries.offsetBefore(List.of(feed), start))
        .flatMapConcat(
            start -> offsetsOf(until).flatMapConcat(end -> candidates(Math.max(after, start), end)))
        .filter(this::isUnread)
        .takeWhile(this::fitsPage)
        .filter(this::isInRange)
        .mapAsync(PARALLEL_LOOKUPS, this::withTags)
        .mapConcat(events -> events)
        .runWith(Sink.seq(), system);
  }

  /**
   * Returns the offset after which the next page starts, or empty if this page is the last. The
   * result is valid only after {@link #run} has completed.
   */
  public OptionalLong next() {
    return next;
  }

  private Source<TimeStart, NotUsed> offsetsOf(Instant time) {
    return Source.completionStage(
        TimeStart.find(feed, time, entries.clock().now(), entries.client(), entries.timeout()));
  }

  private Source<Entry, NotUsed> candidates(long after, TimeStart end) {
    var undeleted =
        Source.from(end.undeletedAfter(Math.max(after, end.lastBefore())))
            .flatMapConcat(
                range -> entriesAfter(range.after()).takeWhile(it -> it.offset() <= range.to()));
    return entriesAfter(after).takeWhile(entry -> !isBeyond(end, entry)).concat(undeleted);
  }

  private Source<Entry, NotUsed> entriesAfter(long offset) {
    return entries.of(new FeedQuery(feed, SequenceRange.ALL, offset, 0, false));
  }

  /**
   * Returns true if the entry is beyond all entries that the search has seen so far, and records
   * its offset. This removes duplicates, because the offset ranges that the search reads may
   * overlap.
   */
  private boolean isUnread(Entry entry) {
    var before = readTo;
    readTo = Math.max(readTo, entry.offset());
    return readTo > before;
  }

  private static boolean isBeyond(TimeStart end, Entry entry) {
    return entry.timestamp() > end.millis() + TimeMark.PRECISION_MICROS / 1000
        && entry.offset() > end.lastBefore();
  }

  private boolean isInRange(Entry entry) {
    var time = Instant.ofEpochMilli(entry.timestamp());
    return !time.isBefore(since) && time.isBefore(until);
  }

  /**
   * Counts an entry toward the limits of the page and returns true. If the page must end before the
   * entry, this method records where the next page starts and returns false.
   */
  private boolean fitsPage(Entry entry) {
    var isFull = room == 0 || foundBytes >= MAX_FOUND_BYTES;
    if (readBytes >= MAX_READ_BYTES || isFull && isInRange(entry)) {
      next = OptionalLong.of(entry.offset() - 1);
      return false;
    }
    readBytes += entry.bytes();
    if (isInRange(entry)) {
      room--;
      foundBytes += entry.bytes();
    }
    return true;
  }

  /**
   * Reads the event of an entry again, because the entries of a feed do not include tags. The
   * result is empty if the event has been deleted in the meantime.
   */
  private CompletionStage<List<StoredEvent>> withTags(Entry entry) {
    var id = entry.persistenceId();
    return entries
        .client()
        .ask(new Replay(id, entry.number(), entry.number(), 1), entries.timeout())
        .thenApply(page -> StoredValues.events(Namespace.local(id), page))
        .thenApply(found -> found.stream().filter(it -> it.offset() == entry.offset()).toList());
  }
}
