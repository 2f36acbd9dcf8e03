package io.pekkoraft.internal.store.reader;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.Offsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one query against the event store, and delivers the query's entries in offset order, in
 * chunks. {@link NodeReaders} creates the readers of a node.
 *
 * <p>A feed is an ordered sequence of entries, such as all events with one tag. Its entries can be
 * spread over several event groups (the Raft groups that each store a share of the entities), and
 * the groups commit independently. The reader therefore keeps a {@link FeedCursor} for each feed in
 * each group that stores some of the feed's slices, and merges the entries of these cursors. It
 * delivers an entry only when no cursor can still produce an earlier entry. For this it uses each
 * group's <em>watermark</em>, an offset at or below which the group will commit no further write.
 * For example, if group A has an entry at offset 100 and the watermark of group B is 90, the reader
 * asks B to raise its watermark before it delivers the entry.
 *
 * <p>A <em>live</em> query keeps waiting for new entries, whereas a <em>current</em> query
 * completes after the entries that existed when it started. While the consumer processes a chunk,
 * the reader fetches at most one more page of entries for each cursor.
 *
 * <p>The public methods are thread-safe. The other methods run as tasks of the {@link ReaderHost}.
 */
public final class FeedReader {

  private static final long CAUGHT_UP = Long.MAX_VALUE;

  /**
   * Orders cursors by their bound, the offset up to which a cursor has nothing more to deliver. If
   * the first cursor in this order has a buffered entry, no group can deliver an earlier entry. If
   * the first cursor has no entry, the merge waits for that cursor. Among cursors with equal
   * bounds, a cursor with an entry comes first, which is safe because offsets are unique.
   */
  private static final Comparator<FeedCursor> NEXT_FIRST =
      Comparator.comparingLong(FeedCursor::bound).thenComparing(cursor -> !cursor.hasEntry());

  final boolean isListed;

  private final NodeReaders readers;
  private final FeedQuery query;
  private List<GroupWatch> groups = List.of();

  private final List<FeedCursor> cursors = new ArrayList<>();

  /**
   * The number of pending requests that must be answered before the reader delivers its first
   * entry. These requests validate the starting offset and determine the end of a current query.
   */
  private int checks;

  /**
   * The last offset to deliver, or {@code Long.MAX_VALUE} for a live query. For a current query,
   * this is the highest last offset of the query's groups, extended by {@link #alignEnd} if
   * necessary. The value is final once {@link #checks} is 0.
   */
  private long end;

  /**
   * The value of {@link #end} about which {@link #alignEnd} last asked the groups, or 0 if the
   * groups must be asked (again).
   */
  private long alignedEnd;

  /** The result of the pending call to {@link #next}, or null if no call is pending. */
  private @Nullable CompletableFuture<List<Entry>> demand;

  /** The cursor for which the merge was waiting when it last ran out of deliverable entries. */
  private @Nullable FeedCursor awaited;

  private boolean hasEnded;
  private @Nullable Throwable failure;
  private volatile long behindSinceMillis = CAUGHT_UP;

  /**
   * The callback for a gap. Deleted events may stay in the database for a while, where a projection
   * can still read them. A gap normally occurs if they are physically removed before the projection
   * has read them. Empty unless this reader was opened with {@link NodeReaders#openForProjection}.
   */
  private final Optional<Supplier<CompletionStage<?>>> onGap;

  /**
   * For each feed, the store's last offset at the time when the projection (or its rebuild) first
   * started to read the feed, or 0 if the projection ignores no entity. If a whole entity had been
   * removed by then, for example with the command {@code erase}, the reader omits the events that
   * this removal deleted. Deleted events disappear from the database only gradually, so the
   * projection could otherwise receive the entity's last events without its first ones.
   *
   * <p>The map is empty unless the reader belongs to a projection. See {@link
   * NodeReaders#openForProjection}.
   */
  private final Map<Feed, Long> removedTo;

  /**
   * The number of calls to {@link #onGap} whose stages have not completed. The reader delivers no
   * entries while this number is positive.
   */
  private int openGaps;

  private Optional<ReadPacing> pacing = Optional.empty();

  /**
   * True during a pause that the consumer has requested through {@link ReadPacing}. A paused reader
   * stops delivering once it has reached {@link #dueTo}. See {@link #pauseAfterReportOf}.
   */
  private boolean isPaused;

  /**
   * The offset up to which the reader delivers entries even while it is paused. A group's first
   * report of new writes during a pause raises this value to the group's last offset. Further
   * reports from that group during the same pause do not. See {@link #pauseAfterReportOf}.
   */
  private long dueTo;

  /**
   * The groups whose last offset has already been included in {@link #dueTo} during the current
   * pause.
   */
  private final Set<GroupWatch> reportedGroups = new LinkedHashSet<>();

  FeedReader(
      NodeReaders readers,
      FeedQuery query,
      boolean isListed,
      Map<Feed, Long> removedTo,
      Optional<Supplier<CompletionStage<?>>> onGap) {
    this.removedTo = removedTo;
    this.onGap = onGap;
    this.readers = readers;
    this.query = query;
    this.isListed = isListed;

    this.end = query.isLive() ? Long.MAX_VALUE : 0;
  }

  public FeedQuery query() {
    return query;
  }

  /**
   * Returns the next chunk of entries, or an empty list if the query has completed. Do not call
   * this method again until the previous result has completed. Callbacks on the result must not
   * block.
   *
   * <p>The result fails with a {@link io.pekkoraft.internal.store.SequenceConflict} if the store
   * detects that the query resumes from, or has delivered, an offset that is not part of this
   * store's history, for example because a restore from a backup has discarded that write. An
   * offset that a migration imported from another journal is not checked.
   */
  public CompletionStage<List<Entry>> next() {
    var entries = new CompletableFuture<List<Entry>>();
    readers.host.execute(() -> {
      demand = entries;
      advance();
    });
    return entries;
  }

  /**
   * Registers the callback through which the consumer of a live query can pause this reader, in
   * order to receive new entries in batches.
   */
  public void paceBy(ReadPacing consumer) {
    readers.host.execute(() -> pacing = Optional.of(consumer));
  }

  public void close() {
    readers.host.execute(() -> finish(null));
  }

  /**
   * Returns how far the consumer is behind: the approximate age of the entries that it is
   * processing or waiting for. The result is zero if the consumer has caught up.
   */
  public Duration lag() {
    return Duration.ofMillis(Math.max(0, readers.host.currentTimeMillis() - behindSinceMillis));
  }

  long end() {
    return end;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  boolean isForProjection() {
    return onGap.isPresent();
  }

  long removedTo(Feed feed) {
    return removedTo.getOrDefault(feed, 0L);
  }

  void reportGap() {
    openGaps++;
    onGap
        .orElseThrow()
        .get()
        .whenComplete(
            readers.host.asTask((recorded, cause) -> {
              openGaps--;
              if (cause == null) {
                advance();
              } else {
                finish(ExceptionCauses.unwrapped(cause));
              }
            }));
  }

  /** Starts reading from the given groups, which store the slices of the query's feeds. */
  void join(List<GroupWatch> ofFeed) {
    groups = ofFeed;
    for (var group : groups) {
      var ofGroup =
          query.feeds().stream()
              .map(feed -> new FeedCursor(readers, this, query, feed, group))
              .toList();
      cursors.addAll(ofGroup);
      ofGroup.forEach(group::subscribe);
      if (!query.isLive()) {
        check(
            new Watch(group.slice, group.lastOffset(), 0, false),
            progress -> {
              end = Math.max(end, progress.lastOffset());
              ofGroup.forEach(cursor -> cursor.requireWritesUpTo(progress.lastOffset()));
              group.learn(progress);
            });
      }
    }
    // Validate the offset that the consumer has seen. The fetch covers an empty range, so it
    // returns no entries, but it fails if the group that should have assigned the offset finds that
    // the offset is not part of its history, for example after a restore from a backup. An offset
    // that was imported from another journal cannot be validated in this way, because no group has
    // assigned it.
    var seen = query.seen();
    if (!Offsets.isImported(seen)) {
      check(
          new Fetch(Offsets.sliceOf(seen), query.firstFeed(), query.numbers(), seen, seen, seen, 0),
          page -> {});
    }
    advance();
  }

  /**
   * Moves the end of a current query so that it does not split an atomic write. The end is the last
   * offset of one group, and may fall between two events that another group has written atomically.
   * In that case, the end moves past that write.
   */
  private void alignEnd() {
    var asked = end;
    alignedEnd = asked;
    for (var group : groups) {
      if (groups.size() > 1 && (group.watermark() < asked || group.lastOffset() > asked)) {
        check(
            new Watch(group.slice, group.lastOffset(), asked, true),
            progress -> {
              if (progress.watermark() < asked) {
                // The group replied before its watermark had reached the end of the query, so ask
                // again.
                alignedEnd = 0;
              }
              end = Math.max(end, progress.boundary());
              group.learn(progress);
            });
      }
    }
  }

  private <R> void check(EventRequest<R> request, Consumer<R> onResult) {
    checks++;
    readers.ask(
        request,
        (result, cause) -> {
          if (cause == null) {
            onResult.accept(result);
          } else {
            failed(cause);
            if (!hasEnded) {
              check(request, onResult);
            }
          }
          if (--checks == 0 && !query.isLive() && !hasEnded && alignedEnd < end) {
            alignEnd();
          }
          advance();
        });
  }

  /**
   * Notifies this reader that a group has reported new writes or a new watermark. Every write can
   * cause such a notification for all readers of the affected feeds, so this method avoids needless
   * work. It does nothing if the consumer is not waiting for entries. It also does nothing if the
   * {@link #awaited} cursor is empty and its fetch is still queued behind other fetches, because
   * the reply to that fetch will advance the reader anyway.
   */
  void wake() {
    if (demand != null && (awaited == null || !awaited.awaitsTurn())) {
      advance();
    }
  }

  void advance() {
    if (demand != null && checks == 0 && openGaps == 0 && !isResting() && !hasEnded) {
      var chunk = takeChunk();
      if (chunk.isEmpty()) {
        requestMore();
      } else {
        // The entries of a query that lists persistence ids have the timestamp 0.
        var written = chunk.get(0).timestamp();
        behindSinceMillis = written > 0 ? written : readers.host.currentTimeMillis();
        cursors.forEach(FeedCursor::readAhead);
        reply(chunk);
      }
    }
    if (!hasEnded) {
      readers.budget.usedBy(this);
    } else if (demand != null) {
      reply(List.of());
    }
  }

  boolean isPaused() {
    return isPaused;
  }

  private boolean isResting() {
    return isPaused && cursors.stream().allMatch(it -> it.pendingTo() == 0 || it.bound() >= dueTo);
  }

  /**
   * Starts a pause after a group has reported new writes, if the consumer requests a pause.
   *
   * <p>A report is a group's reply to the long poll of its {@link GroupWatch}, if that reply
   * concerns a reader on this node. No new poll is sent while all live readers of the group on this
   * node are paused, so the writes of a whole pause can arrive in one report.
   *
   * <p>For example, groups A and B both commit writes during a pause. When the pause ends, both are
   * polled. A replies first, which starts the next pause, so B's reply arrives during that next
   * pause. B's writes have already waited for one pause, and must not wait for another. The reader
   * therefore delivers the entries of each group's first report even while it is paused.
   */
  void pauseAfterReportOf(GroupWatch group) {
    if (pacing.isPresent() && !isPaused && !hasEnded) {
      var pause = pacing.get().pause().toCompletableFuture();
      isPaused = !pause.isDone();
      if (isPaused) {
        pause.whenComplete(readers.host.asTask((done, cause) -> resume()));
      }
    }
    if (isPaused && reportedGroups.add(group)) {
      dueTo = Math.max(dueTo, group.lastOffset());
      wake();
    }
  }

  private void resume() {
    isPaused = false;
    reportedGroups.clear();
    if (!hasEnded) {
      groups.forEach(GroupWatch::resume);
      advance();
    }
  }

  private List<Entry> takeChunk() {
    var chunk = new ArrayList<Entry>();
    var maxBytes = readers.chunkBytes();
    var bytes = 0L;
    for (var next = nextCursor(); next.hasEntry(); next = nextCursor()) {
      bytes += next.bytesOfEntry();
      if (bytes > maxBytes && !chunk.isEmpty()) {
        break;
      }
      chunk.add(next.take());
    }
    return chunk;
  }

  private FeedCursor nextCursor() {
    return Collections.min(cursors, NEXT_FIRST);
  }

  /**
   * Requests what the merge needs in order to continue, or completes a query that has reached its
   * end. Entries and higher watermarks are requested at the same time, which saves a round trip.
   */
  private void requestMore() {
    var next = nextCursor();
    awaited = next;
    var pendingTo = cursors.stream().mapToLong(FeedCursor::pendingTo).max().orElseThrow();
    if (pendingTo == 0) {
      behindSinceMillis = CAUGHT_UP;
      if (!query.isLive() || next.bound() == Long.MAX_VALUE) {
        finish(null);
      }
      return;
    }
    behindSinceMillis = Math.min(behindSinceMillis, readers.host.currentTimeMillis());
    for (var cursor : cursors) {
      cursor.refill(cursor == next);
      // Raise the watermark only up to pendingTo, the upper bound for the pending entries, because
      // the group may have to commit a write through Raft before it can promise a higher watermark.
      if (cursor.group.watermark() < pendingTo) {
        cursor.group.raiseWatermark(pendingTo, this);
      }
    }
  }

  private void reply(List<Entry> entries) {
    var waiting = demand;
    demand = null;
    LocalAsk.completing(waiting).accept(entries, failure);
  }

  /**
   * Handles a failed request. A live reader keeps retrying during an outage of any length, because
   * failing could restart a projection, which may then apply an event twice. In all other cases,
   * the reader fails.
   */
  void failed(Throwable cause) {
    if (query.isLive() && isOutage(cause)) {
      advance();
    } else {
      finish(cause);
    }
  }

  /**
   * Returns true if a request failed for a transient reason: a missing leader, an overload, or an
   * unknown outcome.
   */
  public static boolean isOutage(Throwable cause) {
    return cause instanceof NotLeader
        || cause instanceof Overloaded
        || cause instanceof OutcomeUnknown;
  }

  void dropBuffers() {
    cursors.forEach(FeedCursor::dropBuffer);
  }

  private void finish(@Nullable Throwable cause) {
    if (!hasEnded) {
      hasEnded = true;
      failure = cause;
      cursors.forEach(FeedCursor::close);
      readers.budget.evict(this);
      readers.closed(this);
      advance();
    }
  }
}
