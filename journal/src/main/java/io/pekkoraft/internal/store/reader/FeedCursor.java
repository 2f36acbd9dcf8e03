package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.FeedSubscription;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.schema.FeedTopic;
import java.util.Deque;
import java.util.LinkedList;
import java.util.Optional;

/**
 * The position of a {@link FeedReader} in one feed of one event group (a Raft group that stores a
 * share of the entities), together with a buffer of the entries that have been read ahead. A feed
 * is the ordered sequence of entries that a query reads, such as all events with one tag. The
 * reader has one cursor for each feed and group, and merges their entries by offset, the position
 * of a write in the order of all writes to the event store.
 *
 * <pre>
 *   delivered │ buffer │ to be fetched │ no entries │ unknown
 *  ───────────┴────────┴───────────────┴────────────┴─────────▶ offset
 *                   readTo         changedTo    watermark
 * </pre>
 *
 * The <em>watermark</em> is the offset up to which the group will commit no further write. The node
 * learns of new writes and of the watermark through the {@link GroupWatch}, which sends a long poll
 * (a <em>watch</em>) to the group's <em>writer</em>, the actor that serves requests on the leader's
 * node. A writer is <em>deposed</em> once a newer writer has taken over, for example after a change
 * of leader.
 *
 * <p>The cursor fetches pages only until {@code readTo} has reached {@code changedTo}. As long as
 * {@code readTo} is not below {@code changedTo}, the cursor has read all entries up to the
 * watermark, which advances without any request from this cursor. If a live query keeps up with the
 * writes, its pages can arrive with the replies to the watch, so that its cursor does not have to
 * fetch them; see {@link #subscriptionAfter}.
 */
final class FeedCursor {
  /**
   * The size limit of the first page, in bytes. The limit doubles with each fetch up to a maximum,
   * so little data is fetched for a reader whose consumer stalls early.
   */
  private static final int FIRST_PAGE_BYTES = 8 << 10;

  final FeedReader reader;
  final Feed feed;
  final GroupWatch group;

  private final NodeReaders readers;
  // Unlike an ArrayDeque, a LinkedList releases its memory when it is cleared.
  private final Deque<Entry> buffer = new LinkedList<>();

  /**
   * The offset up to which all entries have been delivered or are in the buffer. It decreases only
   * when the buffer is dropped.
   */
  private long readTo;

  /**
   * The offset of the latest known write that may have added an entry to the feed. The feed has no
   * entries between this offset and the group's watermark.
   */
  private long changedTo;

  /**
   * The offset of the last entry that was delivered, or 0. Each fetch includes this offset, so that
   * the group can reject the fetch if it has lost the write at that offset, for example in a
   * restore from a backup.
   */
  private long lastDelivered;

  /**
   * The sequence numbers that remain to be delivered. They are used only if the feed contains the
   * events of a single persistence id.
   */
  private SequenceRange numbers;

  private int pageBytes = FIRST_PAGE_BYTES;
  private int lastPageEntries;

  /**
   * The size of the first entry after {@link #readTo}, in bytes, if that entry was too large to fit
   * into the last page or was dropped from the buffer. Otherwise it is 0.
   */
  private int nextBytes;

  /**
   * True from the time a fetch is queued until its response arrives. The cursor has only one fetch
   * at a time, so that the pages arrive in order.
   */
  private boolean isFetching;

  /** True while the cursor's fetch is waiting in a {@link FetchQueue} and has not been sent yet. */
  private boolean isQueued;

  /**
   * True if the node's {@link ReadBudget} (its memory limit for all buffers) made the cursor drop
   * its buffer, and no fetch has been queued since. The cursor then does not read ahead, because
   * another reader might have to drop its buffers to make room.
   */
  private boolean wasDropped;

  /**
   * True if the cursor must not read from a deposed writer, and has not yet ruled that out. A
   * deposed writer could return events whose deletion was acknowledged before the query started.
   * While this flag is true, a fetch first reads the group's last offset linearizably; see {@link
   * #requireWritesUpTo}.
   */
  private boolean mayReadStale;

  /** True if the cursor had already read all earlier writes when it learned of the latest write. */
  private boolean keepsUp;

  /**
   * True once the cursor has received a page. The cursor must fetch its first page itself instead
   * of receiving it with a watch, for two reasons. Only a fetch takes {@link #mayReadStale} into
   * account. And if the name of the feed is invalid, a fetch fails only this reader, whereas the
   * watch is shared by all readers of the group.
   */
  private boolean hasReceivedPage;

  private long bufferedBytes;

  FeedCursor(NodeReaders readers, FeedReader reader, FeedQuery rest, Feed feed, GroupWatch group) {
    this.readers = readers;
    this.reader = reader;
    this.feed = feed;
    this.group = group;
    this.readTo = rest.after();
    this.numbers = rest.numbers();
    this.changedTo = group.lastOffset();
    // A deposed writer may return events that have since been deleted. That is normally harmless
    // for a projection, because projections also receive deleted events. But a new projection must
    // ignore the entities that had been deleted as a whole up to the offset removedTo (0 if it
    // ignores none). A deposed writer may not know of those deletions, so a query that starts below
    // removedTo must not read from such a writer.
    this.mayReadStale = !reader.isForProjection() || rest.after() < reader.removedTo(feed);
  }

  int topic() {
    return FeedTopic.of(feed).hash();
  }

  /**
   * Records a write at {@code offset} that may have added entries to the feed. If the cursor has
   * read all earlier entries, this method also advances {@link #readTo} to the group's watermark.
   * It must therefore be called before the watermark is advanced to cover the new write. Otherwise
   * the cursor would skip that write.
   */
  void changedUpTo(long offset) {
    keepsUp = !isBehind();
    readTo = completeTo();
    changedTo = Math.max(changedTo, offset);
  }

  /**
   * Makes the cursor fetch up to {@code lastOffset}, the group's last offset, which the caller has
   * read linearizably. An idle writer may not notice for a long time that it has been deposed, and
   * this method prevents stale reads from such a writer. A writer that has reached {@code
   * lastOffset} knows all deletions that were acknowledged before the query started. Any other
   * writer must confirm its leadership before it answers the fetch, which a deposed writer cannot
   * do.
   */
  void requireWritesUpTo(long lastOffset) {
    changedUpTo(lastOffset);
    mayReadStale = false;
  }

  private long fetchableTo() {
    return Math.min(changedTo, reader.end());
  }

  private boolean isBehind() {
    return readTo < fetchableTo();
  }

  private long completeTo() {
    return readTo < changedTo ? readTo : Math.max(readTo, group.watermark());
  }

  /**
   * Returns an offset that is lower than that of every entry that this cursor has yet to deliver.
   * As far as this cursor is concerned, the reader can deliver the entries of its other cursors up
   * to this offset.
   */
  long bound() {
    return hasEntry() ? buffer.getFirst().offset() - 1 : completeTo();
  }

  /**
   * Returns an upper bound for the offsets of the committed entries that this cursor still has to
   * deliver. A result of 0 means that the cursor knows of no such entries.
   */
  long pendingTo() {
    return hasEntry() || isBehind() ? fetchableTo() : 0;
  }

  boolean hasEntry() {
    return !buffer.isEmpty();
  }

  int bytesOfEntry() {
    return buffer.getFirst().bytes();
  }

  Entry take() {
    var entry = buffer.remove();
    addBufferedBytes(-entry.bytes());
    lastDelivered = entry.offset();
    numbers = numbers.after(entry.number());
    return entry;
  }

  private void addBufferedBytes(long bytes) {
    bufferedBytes += bytes;
    readers.budget.add(bytes);
  }

  /**
   * Drops the buffered entries to free memory. They are fetched again later if the reader still
   * needs them. The cursor keeps its position just before the next entry, so that the reader's
   * merge still knows when that entry is due.
   */
  void dropBuffer() {
    pageBytes = FIRST_PAGE_BYTES;
    if (hasEntry()) {
      readTo = bound();
      wasDropped = true;
      nextBytes = bytesOfEntry();
      addBufferedBytes(-bufferedBytes);
      buffer.clear();
    }
  }

  /**
   * Queues a fetch if the buffer is running low, the feed may have unread entries, and no fetch is
   * pending.
   *
   * @param isNext true if the merge is waiting for this cursor, because no other cursor of the
   *     reader has a lower {@link #bound}. If the next entry is large or the buffer has just been
   *     dropped, the cursor does not read ahead, so this method queues a fetch only if {@code
   *     isNext} is true
   */
  void refill(boolean isNext) {
    var isLarge = nextBytes > FeedPage.MAX_BYTES;
    if (!isFetching && isLow() && isBehind() && (isNext || !isLarge && !wasDropped)) {
      wasDropped = false;
      isFetching = true;
      isQueued = true;
      (isLarge ? readers.largeFetches : group.fetches).add(this);
    }
  }

  /**
   * Normally fetches the next page, if it is needed, while the consumer is still working. If memory
   * is short, nothing is fetched, because the page could displace the pages of other readers.
   */
  void readAhead() {
    if (readers.budget.isAmple()) {
      refill(/* isNext= */ false);
    }
  }

  /**
   * Returns true if the buffer should be refilled: it is empty, or part of the last page has been
   * delivered and there is enough memory. If cursors fetched only when they were empty, the merge
   * would wait for a round trip to each group in turn.
   */
  private boolean isLow() {
    return !hasEntry() || buffer.size() < lastPageEntries && readers.budget.isAmple();
  }

  /**
   * Returns true if the buffer is empty and the cursor's fetch is still queued behind the fetches
   * of other cursors.
   */
  boolean awaitsTurn() {
    return isQueued && !hasEntry();
  }

  void fetch(Runnable onDone) {
    isQueued = false;
    if (!mayReadStale) {
      fetchPage(onDone);
      return;
    }
    readers.ask(
        Watch.end(group.slice),
        (progress, failure) -> {
          if (failure == null) {
            requireWritesUpTo(progress.lastOffset());
            fetchPage(onDone);
          } else {
            isFetching = false;
            failed(failure);
            onDone.run();
          }
        });
  }

  private void fetchPage(Runnable onDone) {
    var bytes = Math.min(pageBytes, readers.budget.maxPageBytes());
    pageBytes = 2 * bytes;
    var request =
        new Fetch(
            group.slice,
            feed,
            // The feed of a single persistence id is read by sequence number and not by offset, so
            // continue after the last buffered number.
            hasEntry() ? numbers.after(buffer.getLast().number()) : numbers,
            lastDelivered,
            readTo,
            fetchableTo(),
            Math.max(bytes, nextBytes),
            reader.isForProjection(),
            reader.removedTo(feed));
    readers.ask(
        request,
        (page, failure) -> {
          isFetching = false;
          if (failure == null && readTo < request.after()) {
            // Discard the page, because the buffered entries before it were dropped while the fetch
            // was in flight.
            reader.advance();
          } else if (failure == null) {
            received(page);
          } else {
            failed(failure);
          }
          onDone.run();
        });
  }

  private void failed(Throwable failure) {
    if (FeedReader.isOutage(failure)) {
      group.failed(failure);
    } else {
      reader.failed(failure);
    }
  }

  private void received(FeedPage page) {
    if (!reader.hasEnded()) {
      addToBuffer(page);
      if (page.hasGap()) {
        reader.reportGap();
      }
      reader.advance();
    }
  }

  private void addToBuffer(FeedPage page) {
    buffer.addAll(page.entries());
    page.entries().forEach(entry -> addBufferedBytes(entry.bytes()));
    lastPageEntries = page.entries().size();
    readTo = page.readTo();
    nextBytes = page.nextBytes();
    hasReceivedPage = true;
  }

  /**
   * Returns this cursor's <em>subscription</em> for a watch that waits for writes above the offset
   * {@code after}. The subscription names the feed, and may request a page of new entries as part
   * of the reply to the watch.
   *
   * <p>The requested page starts at {@code after} and not at {@link #readTo}, because the cursor's
   * own fetch of the earlier entries may still be in flight. The group sends no page if it detects
   * that it has lost the write at {@code after}, for example in a restore from a backup. If the
   * group still has that write, it also has all earlier writes, so the request need not include
   * {@link #lastDelivered}.
   */
  FeedSubscription subscriptionAfter(long after) {
    // Request only half of maxPageBytes, so that the whole reply normally stays at about
    // maxPageBytes. The earlier pages in the reply may already total almost maxBytes, and this
    // page can add another maxBytes.
    var maxBytes = readers.budget.maxPageBytes() / 2;
    var fetch =
        new Fetch(
            group.slice,
            feed,
            numbers,
            after,
            after,
            after,
            maxBytes,
            reader.isForProjection(),
            reader.removedTo(feed));
    // Request no page for the feed of a single persistence id. That feed is read by sequence
    // number, and the cursor's numbers may advance while the watch is waiting.
    var wantsPage = feed.kind() != Feed.Kind.EVENTS_BY_ID && isLikelyToUsePage();
    return new FeedSubscription(
        topic(), feed.minSlice(), feed.maxSlice(), Optional.of(fetch).filter(unused -> wantsPage));
  }

  /**
   * Returns true if the cursor is likely to use a page that arrives with the reply to a watch. A
   * cursor that is still catching up would discard the page, and a page for a stalled consumer
   * would only occupy memory.
   */
  private boolean isLikelyToUsePage() {
    return hasReceivedPage
        && (keepsUp || !isBehind())
        && bufferedBytes < FIRST_PAGE_BYTES
        && readers.budget.isAmple();
  }

  /**
   * Adds a page from the reply to a watch to the buffer, if the page can replace the cursor's next
   * fetch. Otherwise the page is ignored, and the cursor fetches the entries itself. Call {@link
   * #changedUpTo} before this method.
   *
   * @param after the offset after which the page starts
   * @return true if the page was added to the buffer. The caller must then advance the reader
   */
  boolean offer(FeedPage page, long after) {
    var first = page.entries().isEmpty() ? page.readTo() : page.entries().get(0).offset();
    var skipsNothing = after <= readTo;
    var repeatsNothing = first > readTo && !isFetching;
    // Reject the page if its writer did not know of the write at changedTo. That writer may be
    // deposed, and may be missing a deletion that this cursor must see.
    var isRecent = page.end() >= changedTo;
    // By sending the page, the group has confirmed that it has not lost the writes up to `after`
    // (see subscriptionAfter). If the cursor has delivered a later entry, it must fetch the page
    // itself, so that the group checks lastDelivered.
    var isSameHistory = lastDelivered <= after;
    var isUsable =
        skipsNothing && repeatsNothing && isRecent && isSameHistory && !reader.hasEnded();
    if (isUsable) {
      addToBuffer(page);
    }
    return isUsable;
  }

  void close() {
    group.unsubscribe(this);
    readers.largeFetches.remove(this);
  }
}
