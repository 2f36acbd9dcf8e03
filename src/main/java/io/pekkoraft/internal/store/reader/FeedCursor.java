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
 * The position of a reader in one feed of one group, and the entries that it has read ahead.
 *
 * <pre>
 *   delivered │ buffer │ to be fetched │ no entries │ unknown
 *  ───────────┴────────┴───────────────┴────────────┴─────────▶ offset
 *                   readTo         changedTo    watermark
 * </pre>
 *
 * <p>The cursor fetches only until {@code readTo} has reached {@code changedTo}. Otherwise it is
 * complete up to the watermark, which moves without a request of this cursor. A live cursor that
 * keeps up does not fetch at all, because its pages come with the replies to the {@link
 * GroupWatch}.
 */
final class FeedCursor {
  /** Pages double from this size, so a reader that stalls early has fetched little. */
  private static final int FIRST_PAGE_BYTES = 8 << 10;

  final FeedReader reader;
  final Feed feed;
  final GroupWatch group;

  private final NodeReaders readers;
  private final Deque<Entry> buffer = new LinkedList<>(); // It shrinks when it is cleared.

  /**
   * The entries up to this offset are delivered or in the buffer. It falls only when the buffer is
   * dropped.
   */
  private long readTo;

  /** The feed has no entry between this offset and the group's watermark. */
  private long changedTo;

  /** Each fetch names it, so that the group can tell if its history no longer has this offset. */
  private long lastDelivered;

  /** The sequence numbers that a feed of one id has still to deliver. */
  private SequenceRange numbers;

  private int pageBytes = FIRST_PAGE_BYTES;
  private int lastPageEntries;

  /** The size of the entry after {@link #readTo} if it did not fit or was dropped; otherwise 0. */
  private int nextBytes;

  /** From queueing a fetch until its answer. With one at a time, the pages arrive in order. */
  private boolean isFetching;

  /** Whether that fetch still waits in its {@link FetchQueue}. */
  private boolean isQueued;

  /** Reading ahead again would only displace the pages of another reader. */
  private boolean wasDropped;

  /** Whether a page may have events whose deletion was acknowledged before the query began. */
  private boolean mayReadStale;

  /** Whether the cursor had read all earlier writes when it learned of the latest one. */
  private boolean keepsUp;

  /**
   * The cursor fetches its first page itself. That fetch observes {@link #mayReadStale}, and fails
   * only this reader if the name of the feed is invalid.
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
    // A projection gets deleted events anyway, except those of the entities that it ignores.
    this.mayReadStale = !reader.isForProjection() || rest.after() < reader.removedTo(feed);
  }

  int topic() {
    return FeedTopic.of(feed).hash();
  }

  /**
   * Records a write that may concern the feed. Call it before the group's watermark moves: the
   * cursor skips to the old watermark here, and with the new one it would skip that write.
   */
  void changedUpTo(long offset) {
    keepsUp = !isBehind();
    readTo = completeTo();
    changedTo = Math.max(changedTo, offset);
  }

  /**
   * Has each fetch reach an offset that was read linearizably. A deposed writer lacks it, and can't
   * answer. An idle one may not know for long that it is deposed.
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

  /** The group will deliver no further entry up to this offset. */
  long bound() {
    return hasEntry() ? buffer.getFirst().offset() - 1 : completeTo();
  }

  /** An upper bound of the committed entries that are still to be delivered; 0 if there is none. */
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

  /** Keeps the offset of the next entry, so that the merge knows when it is due. */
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
   * @param isNext whether no other cursor has a lower bound. A large or dropped entry is not read
   *     ahead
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

  /** Fetches while the consumer works, unless the page would displace those of other readers. */
  void readAhead() {
    if (readers.budget.isAmple()) {
      refill(/* isNext= */ false);
    }
  }

  /** If only empty cursors fetched, the merge would wait for a round trip to each group in turn. */
  private boolean isLow() {
    return !hasEntry() || buffer.size() < lastPageEntries && readers.budget.isAmple();
  }

  /** Whether it is empty, and its fetch waits for those of other readers. */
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
            // A feed of one id is read by its numbers, and not by its offsets.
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
            reader.advance(); // The entries before this page were dropped meanwhile.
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
   * Describes the feed for a watch that waits for the writes above an offset.
   *
   * <p>The page begins at that offset, and not at {@link #readTo}, because the cursor's own fetch
   * of the earlier entries may still be under way. The group checks that the offset belongs to its
   * history, which proves the same for all entries before it.
   */
  FeedSubscription subscriptionAfter(long after) {
    // The last page of a reply may begin just below this size, so a reply has up to twice as much.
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
    // A feed of one id is read by its sequence numbers, which may advance while the watch waits.
    var wantsPage = feed.kind() != Feed.Kind.EVENTS_BY_ID && isLikelyToUsePage();
    return new FeedSubscription(
        topic(), feed.minSlice(), feed.maxSlice(), Optional.of(fetch).filter(unused -> wantsPage));
  }

  /** A cursor that is catching up, or whose consumer has stalled, would discard the page. */
  private boolean isLikelyToUsePage() {
    return hasReceivedPage
        && (keepsUp || !isBehind())
        && bufferedBytes < FIRST_PAGE_BYTES
        && readers.budget.isAmple();
  }

  /**
   * Takes a page from the reply to a watch, if the cursor's next fetch would return the same
   * entries. Otherwise the cursor stays behind, and fetches. Call {@link #changedUpTo} first.
   *
   * @param after the offset after which the page begins
   * @return whether it has taken the page. The caller must then advance the reader
   */
  boolean offer(FeedPage page, long after) {
    var first = page.entries().isEmpty() ? page.readTo() : page.entries().get(0).offset();
    var skipsNothing = after <= readTo;
    var repeatsNothing = first > readTo && !isFetching;
    // A deposed writer may lack a deletion that this cursor must see.
    var isRecent = page.end() >= changedTo;
    // The group has only checked the history up to the start of the page.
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
