package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The readers of one node. The public methods are thread-safe. */
public final class NodeReaders {
  private static final Logger LOG = LoggerFactory.getLogger(NodeReaders.class);

  /** The groups divide them, so that one without a quorum can't hold them all. */
  private static final int MAX_FETCHES = 16;

  static final int MIN_FETCHES_PER_GROUP = 4;

  final ReaderHost host;
  final ReadBudget budget;

  /** For entries above {@link io.pekkoraft.internal.store.FeedPage#MAX_BYTES}. */
  FetchQueue largeFetches;

  private final EventClient client;
  private final Duration timeout;

  private final Set<FeedReader> open = ConcurrentHashMap.newKeySet();

  private final GroupLayout layout;

  /** By their numbers. */
  private List<GroupWatch> groups;

  /**
   * @param timeout for each request
   * @param maxBytes of the pages that all readers together have requested or read ahead
   */
  public NodeReaders(EventClient client, ReaderHost host, Duration timeout, long maxBytes) {
    this.client = client;
    this.host = new GuardedHost(host);
    this.timeout = timeout;
    this.budget = new ReadBudget(maxBytes);
    this.layout = client.layout();
    watchGroups();
  }

  private void watchGroups() {
    var fetches = Math.max(MIN_FETCHES_PER_GROUP, MAX_FETCHES / layout.count());
    budget.divideAmong(layout.count() * (fetches + 1)); // The reply to a watch counts as a page.
    largeFetches = new FetchQueue(1);
    groups =
        layout.numbers().stream()
            .map(group -> new GroupWatch(this, layout.firstSliceOf(group), fetches))
            .toList();
  }

  /** The caller must close the reader. */
  public FeedReader open(FeedQuery query) {
    return open(query, /* isListed= */ true);
  }

  /**
   * @param isListed false for an operator's search. The status would show the age of its events as
   *     a lag
   */
  public FeedReader open(FeedQuery query, boolean isListed) {
    return start(new FeedReader(this, query, isListed, Map.of(), Optional.empty()));
  }

  /**
   * Opens a reader that also gets the deleted events which are held back.
   *
   * @param removedTo see {@link io.pekkoraft.internal.store.EventRequest.Fetch#removedTo}; 0 for a
   *     feed that it lacks
   * @param onGap is called when events that the reader has yet to read were swept. No further entry
   *     is delivered until its stage completes, and its failure fails the reader. It must not block
   */
  public FeedReader openForProjection(
      FeedQuery query,
      boolean isListed,
      Map<Feed, Long> removedTo,
      Supplier<CompletionStage<?>> onGap) {
    return start(new FeedReader(this, query, isListed, removedTo, Optional.of(onGap)));
  }

  private FeedReader start(FeedReader reader) {
    open.add(reader);
    host.execute(
        () -> {
          if (!reader.hasEnded()) {
            reader.join(groupsOf(reader.query().firstFeed()));
          }
        });
    return reader;
  }

  /** The listed readers that have not ended, in any order. */
  public List<FeedReader> running() {
    return open.stream().filter(reader -> reader.isListed).toList();
  }

  /** An offset that separates the writes acknowledged before the call from those begun after it. */
  public CompletionStage<Long> currentOffset() {
    return highest(
            slice -> client.ask(Watch.end(slice), timeout).thenApply(GroupProgress::lastOffset))
        .thenCompose(
            end ->
                layout.count() == 1
                    ? CompletableFuture.completedStage(end)
                    : highest(slice -> awaitWatermark(slice, end)));
  }

  private CompletionStage<Long> highest(IntFunction<CompletionStage<Long>> ofSlice) {
    return layout.numbers().stream()
        .map(group -> ofSlice.apply(layout.firstSliceOf(group)))
        .reduce((one, other) -> one.thenCombine(other, Math::max))
        .orElseThrow();
  }

  private CompletionStage<Long> awaitWatermark(int slice, long offset) {
    return client
        .ask(Watch.until(slice, offset), timeout)
        .thenCompose(
            progress ->
                progress.watermark() >= offset
                    ? CompletableFuture.completedStage(offset)
                    : awaitWatermark(slice, offset));
  }

  private List<GroupWatch> groupsOf(Feed feed) {
    return layout.numbersOfSlices(feed.minSlice(), feed.maxSlice()).stream()
        .map(groups::get)
        .toList();
  }

  /** Only for a reader that has not ended. */
  long chunkBytes() {
    return budget.chunkBytes(open.size());
  }

  void closed(FeedReader reader) {
    open.remove(reader);
  }

  /** The callback runs as a task. It is dropped after {@link #failAll}. */
  <R> void ask(EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var watched = groups;
    client
        .ask(request, timeout)
        .whenComplete(
            host.asTask(
                (result, failure) -> {
                  if (watched == groups) {
                    callback.accept(result, failure);
                  }
                }));
  }

  static void warnOfOutage(Throwable failure) {
    LOG.warn("Live queries keep waiting. {}", failure.getMessage());
  }

  /**
   * After an exception, a reader may have taken entries that it has not delivered, and the watches
   * that all readers share may have missed a write. To go on could hide events.
   */
  private void failAll(RuntimeException cause) {
    LOG.error("The queries of this node have failed. Please report this error.", cause);
    watchGroups();
    var failure =
        new IllegalStateException("An internal error has ended the query. Run it again.", cause);
    List.copyOf(open).forEach(reader -> reader.failed(failure));
  }

  /** Passes the exception of any task to {@link #failAll}. */
  private final class GuardedHost implements ReaderHost {
    private final ReaderHost delegate;

    GuardedHost(ReaderHost delegate) {
      this.delegate = delegate;
    }

    @Override
    public void execute(Runnable task) {
      delegate.execute(() -> run(task));
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
      delegate.schedule(delay, () -> run(task));
    }

    @Override
    public long currentTimeMillis() {
      return delegate.currentTimeMillis();
    }

    private void run(Runnable task) {
      try {
        task.run();
      } catch (RuntimeException e) {
        failAll(e);
      }
    }
  }
}
