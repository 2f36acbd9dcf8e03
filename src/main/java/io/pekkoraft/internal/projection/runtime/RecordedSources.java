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
 * Tells the store which of its queries a run reads. The store needs them to refuse what would make
 * a view wrong, such as two instances that read the same events. A source may begin a further query
 * at any time, and on any thread. Thread-safe.
 */
final class RecordedSources {
  /** A source with more feeds counts as reading all events. */
  private static final int MAX_SOURCES = FeedQuery.MAX_FEEDS;

  /** Stores the feeds of a run. */
  interface Writer {
    /**
     * @param added those of {@code all} that the run has not stored before
     */
    CompletionStage<?> apply(List<Feed> all, List<Feed> added);
  }

  private final Writer write;

  /** The feeds of each query that was added since the latest write began. */
  private final Queue<List<Feed>> unrecorded = new ConcurrentLinkedQueue<>();

  /**
   * The feeds that the store has after the latest write. Each write replaces the stored list, so it
   * waits for the one before, and extends its result.
   */
  private final AtomicReference<CompletionStage<List<Feed>>> latest =
      new AtomicReference<>(CompletableFuture.completedStage(List.of()));

  RecordedSources(Writer write) {
    this.write = write;
  }

  /** The next call of {@link #record} stores these feeds. */
  void add(List<Feed> feeds) {
    unrecorded.add(feeds);
  }

  /**
   * Stores all added feeds in one request. With a request for each feed, the store could not tell
   * the first of them from a source that no longer reads the others.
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

  /** Completes when the store has all feeds so far, and fails if it has refused one. */
  CompletionStage<List<Feed>> recorded() {
    return latest.get();
  }
}
