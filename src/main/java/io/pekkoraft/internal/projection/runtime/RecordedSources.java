package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.Ask;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.Feed;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Tells the store which of its queries a run reads. The store needs them to refuse what would make
 * a view wrong, such as two instances that read the same events. A source may begin a further query
 * at any time, and on any thread. Thread-safe.
 */
final class RecordedSources {
  /** A source with more queries counts as reading all events. */
  private static final int MAX_SOURCES = 64;

  private final Function<List<Feed>, CompletionStage<?>> write;

  /**
   * The feeds that the store has after the latest write. Each write replaces the stored list, so it
   * waits for the one before, and extends its result.
   */
  private final AtomicReference<CompletionStage<List<Feed>>> latest =
      new AtomicReference<>(CompletableFuture.completedStage(List.of()));

  RecordedSources(Function<List<Feed>, CompletionStage<?>> write) {
    this.write = write;
  }

  void add(Feed feed) {
    var next = new CompletableFuture<List<Feed>>();
    latest
        .getAndSet(next)
        .thenCompose(feeds -> extend(feeds, feed))
        .whenComplete(Ask.completing(next));
  }

  private CompletionStage<List<Feed>> extend(List<Feed> feeds, Feed feed) {
    var added =
        feeds.size() < MAX_SOURCES
            ? feed
            : new Feed(Feed.Kind.ALL_EVENTS, Namespace.of(feed.name()).prefix());
    if (feeds.contains(feed) || feeds.contains(added)) {
      return CompletableFuture.completedStage(feeds);
    }
    var all = Stream.concat(feeds.stream(), Stream.of(added)).toList();
    return write.apply(all).thenApply(done -> all);
  }

  /** Completes when the store has all feeds so far, and fails if it has refused one. */
  CompletionStage<List<Feed>> recorded() {
    return latest.get();
  }
}
