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
 * Reads one page of the events of a feed whose timestamps lie in a range, for an operator. Each
 * instance runs once.
 *
 * <p>Timestamps need not ascend with the offsets, so the search can't end at the first late event.
 * It asks the groups which offsets they have assigned in the range, and filters those. It must
 * filter all imported and undeleted events, so a page also ends after some work, even if it is
 * empty.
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
   * @param feed with a qualified name
   * @param until exclusive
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

  /** At most {@code limit} events after an offset, which is 0 for the first page. */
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

  /** The offset after which the next page begins, once the run has completed. Empty at the end. */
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

  /** The stretches of the candidates may overlap. */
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

  /** Counts an entry, or ends the page before it. */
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

  /** A feed has no tags, so the event is read again. Empty if it was deleted meanwhile. */
  private CompletionStage<List<StoredEvent>> withTags(Entry entry) {
    var id = entry.persistenceId();
    return entries
        .client()
        .ask(new Replay(id, entry.number(), entry.number(), 1), entries.timeout())
        .thenApply(page -> StoredValues.events(Namespace.local(id), page))
        .thenApply(found -> found.stream().filter(it -> it.offset() == entry.offset()).toList());
  }
}
