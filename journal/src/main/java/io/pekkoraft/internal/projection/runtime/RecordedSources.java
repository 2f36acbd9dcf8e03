package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Records in the event store which feeds a {@link ProjectionRun} reads. A feed is the ordered
 * sequence of entries that a query reads, such as all events with one tag.
 *
 * <p>The store needs this list to reject a setup that would make a view (the tables that a
 * projection fills) wrong, such as two instances of the projection that read the same events. The
 * list can grow during a run, because the projection's source (the application's {@code
 * SourceProvider}) may open another query at any time and on any thread. This class is thread-safe.
 */
final class RecordedSources {
  /**
   * The maximum number of feeds that are recorded individually. Any further feed is recorded as a
   * feed of all events in its namespace (tenant).
   */
  private static final int MAX_SOURCES = FeedQuery.MAX_FEEDS;

  /** Writes the list of a run's feeds to the store. */
  interface Writer {
    /**
     * Writes the list of feeds, and returns a stage that completes when the store has accepted it.
     *
     * @param all the run's whole list of feeds
     * @param added the feeds in {@code all} that the run has not written before
     */
    CompletionStage<?> apply(List<Feed> all, List<Feed> added);
  }

  private final Writer write;

  /** The feeds of each query that has been added since the latest write started. */
  private final Queue<List<Feed>> unrecorded = new ConcurrentLinkedQueue<>();

  /**
   * Completes when the latest write has finished, with all feeds that the run has written so far.
   * Each write contains the run's whole list, so it waits for the previous write and extends that
   * write's result.
   */
  private final AtomicReference<CompletionStage<List<Feed>>> latest =
      new AtomicReference<>(CompletableFuture.completedStage(List.of()));

  RecordedSources(Writer write) {
    this.write = write;
  }

  /** Adds the feeds of a query. They are written by the next call of {@link #record}. */
  void add(List<Feed> feeds) {
    unrecorded.add(feeds);
  }

  /**
   * Writes all added feeds to the store in one request. The store compares each request with the
   * stored list, which may still be that of the previous run. With one request per feed, the first
   * request would lack the other feeds, and the store could reject it because the instance seems to
   * have stopped reading an entity type.
   */
  void record() {
    var next = new CompletableFuture<List<Feed>>();
    latest.getAndSet(next).thenCompose(this::extend).whenComplete(LocalAsk.completing(next));
  }

  private CompletionStage<List<Feed>> extend(List<Feed> known) {
    var feeds = new LinkedHashSet<>(known);
    for (var query = unrecorded.poll(); query != null; query = unrecorded.poll()) {
      for (var feed : query) {
        feeds.add(
            feeds.size() < MAX_SOURCES || feeds.contains(feed)
                ? feed
                : new Feed(Feed.Kind.ALL_EVENTS, Namespace.of(feed.name()).prefix()));
      }
    }
    var all = List.copyOf(feeds);
    var added = all.subList(known.size(), all.size());
    return added.isEmpty()
        ? CompletableFuture.completedStage(known)
        : write.apply(all, added).thenApply(done -> all);
  }

  /**
   * Returns a stage that completes when all writes started by {@link #record} have succeeded, and
   * fails if one of them has failed, for example because the store rejected a feed.
   */
  CompletionStage<List<Feed>> recorded() {
    return latest.get();
  }
}
