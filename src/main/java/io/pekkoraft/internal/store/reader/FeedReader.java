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
 * Merges the feeds of a query by offset, with a {@link FeedCursor} for each feed in each group. An
 * entry is delivered once no cursor can have an earlier one. While the consumer works on a chunk,
 * the reader fetches at most one further page for each cursor. The public methods are thread-safe.
 */
public final class FeedReader {

  private static final long CAUGHT_UP = Long.MAX_VALUE;

  /**
   * If the first cursor has an entry, no group can deliver an earlier one. If it has none, the
   * merge waits for it. Of equal bounds, that of an entry is first: offsets are unique.
   */
  private static final Comparator<FeedCursor> NEXT_FIRST =
      Comparator.comparingLong(FeedCursor::bound).thenComparing(cursor -> !cursor.hasEntry());

  final boolean isListed;

  private final NodeReaders readers;
  private final FeedQuery query;
  private List<GroupWatch> groups = List.of();

  private final List<FeedCursor> cursors = new ArrayList<>();

  /** The requests that must be answered before the first entry. */
  private int checks;

  /**
   * The last offset to deliver. For a current query it is the highest last offset of its groups,
   * and is final when no check is left.
   */
  private long end;

  /** The end about which the groups were last asked. */
  private long alignedEnd;

  /** The open call of {@link #next}; null while the consumer works on a chunk. */
  private @Nullable CompletableFuture<List<Entry>> demand;

  /** The cursor that held up the merge when it last stopped. */
  private @Nullable FeedCursor awaited;

  private boolean hasEnded;
  private @Nullable Throwable failure;
  private volatile long behindSinceMillis = CAUGHT_UP;

  /** See {@link NodeReaders#openForProjection}; empty for an ordinary query. */
  private final Optional<Supplier<CompletionStage<?>>> onGap;

  /** See {@link NodeReaders#openForProjection}. */
  private final Map<Feed, Long> removedTo;

  /** The calls of {@link #onGap} that have not completed. */
  private int openGaps;

  private Optional<ReadPacing> pacing = Optional.empty();

  /** A paused reader needs no watch, and stops when it has delivered up to {@link #dueTo}. */
  private boolean isPaused;

  /** The last offset of the writes that precede the pause. */
  private long dueTo;

  /** The groups whose writes count in {@link #dueTo}. */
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
   * Returns the next entries; none at the end. Call it again only after it has completed. It fails
   * with a {@link io.pekkoraft.internal.store.SequenceConflict} if the reader has seen an offset of
   * another history. Callbacks must not block.
   */
  public CompletionStage<List<Entry>> next() {
    var entries = new CompletableFuture<List<Entry>>();
    readers.host.execute(
        () -> {
          demand = entries;
          advance();
        });
    return entries;
  }

  /** Lets the consumer of a live reader ask for pauses. */
  public void paceBy(ReadPacing consumer) {
    readers.host.execute(() -> pacing = Optional.of(consumer));
  }

  public void close() {
    readers.host.execute(() -> finish(null));
  }

  /** The age of the entries that the consumer works on or waits for; zero if it has all. */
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
            readers.host.asTask(
                (recorded, cause) -> {
                  openGaps--;
                  if (cause == null) {
                    advance();
                  } else {
                    finish(ExceptionCauses.unwrapped(cause));
                  }
                }));
  }

  /** Begins to read. */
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
    // An empty fetch, which only asks the group of that offset whether it is of this history.
    var seen = query.seen();
    if (!Offsets.isImported(seen)) {
      check(
          new Fetch(Offsets.sliceOf(seen), query.firstFeed(), query.numbers(), seen, seen, seen, 0),
          page -> {});
    }
    advance();
  }

  /**
   * The end comes from one group. If it divides an atomic write of another, it moves behind that.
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
                // The writer has not held the watch long enough: ask again.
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
   * For news of a group. They come with each write and to all readers of its topic, so they must
   * cost nothing for a reader that is stalled, or that its fetch will advance anyway.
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
        var written = chunk.get(0).timestamp(); // An id has none.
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
   * Begins a pause after a group has reported new writes, if the consumer wants one.
   *
   * <p>The first report of each group has the writes of the previous pause. So its entries are
   * delivered even if another group's report has already begun the next pause.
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

  /** Asks for entries and for watermarks at the same time, which saves a round trip. */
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
      // Only for entries that exist, because raising a watermark may cost the group a write.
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

  /** A live reader outlasts any outage: a projection that restarts may apply an event twice. */
  void failed(Throwable cause) {
    if (query.isLive() && isOutage(cause)) {
      advance();
    } else {
      finish(cause);
    }
  }

  /** Whether a request has failed for a reason that passes by itself. */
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
