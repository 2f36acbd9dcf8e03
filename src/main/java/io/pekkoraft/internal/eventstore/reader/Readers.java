package io.pekkoraft.internal.eventstore.reader;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.GroupProgress;
import io.pekkoraft.internal.eventstore.client.EventClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The readers of one node. The public methods are thread-safe. */
public final class Readers {
  private static final Logger LOG = LoggerFactory.getLogger(Readers.class);

  /** The groups divide them, so that one without a quorum can't hold them all. */
  private static final int MAX_FETCHES = 16;

  static final int MIN_FETCHES_PER_GROUP = 4;

  final ReaderHost host;
  final ReadBudget budget;

  /** For entries above {@link io.pekkoraft.internal.eventstore.FeedPage#MAX_BYTES}. */
  final FetchQueue largeFetches = new FetchQueue(1);

  private final EventClient client;
  private final Duration timeout;
  private final List<GroupWatch> groups;
  private final Set<FeedReader> open = ConcurrentHashMap.newKeySet();

  /**
   * @param timeout for each request
   * @param maxBytes of the pages that all readers together have requested or read ahead
   */
  public Readers(EventClient client, ReaderHost host, Duration timeout, long maxBytes) {
    this.client = client;
    this.host = host;
    this.timeout = timeout;
    var count = client.groupCount();
    var fetches = Math.max(MIN_FETCHES_PER_GROUP, MAX_FETCHES / count);
    this.budget = new ReadBudget(maxBytes, count * fetches);
    this.groups =
        IntStream.range(0, count)
            .mapToObj(group -> new GroupWatch(this, Slices.firstSliceOf(group, count), fetches))
            .toList();
  }

  /** The caller must close the reader. */
  public FeedReader open(FeedQuery query) {
    var reader = new FeedReader(this, query, groupsOf(query.feed()));
    open.add(reader);
    host.execute(reader::start);
    return reader;
  }

  /** The readers that have not ended, in any order. */
  public List<FeedReader> running() {
    return List.copyOf(open);
  }

  /** An offset that separates the writes acknowledged before the call from those begun after it. */
  public CompletionStage<Long> currentOffset() {
    return highest(
            slice -> client.ask(Watch.end(slice), timeout).thenApply(GroupProgress::lastOffset))
        .thenCompose(
            end ->
                groups.size() == 1
                    ? CompletableFuture.completedStage(end)
                    : highest(slice -> awaitWatermark(slice, end)));
  }

  private CompletionStage<Long> highest(IntFunction<CompletionStage<Long>> ofSlice) {
    return groups.stream()
        .map(group -> ofSlice.apply(group.slice))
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
    return groups.subList(
        Slices.groupOfSlice(feed.minSlice(), groups.size()),
        Slices.groupOfSlice(feed.maxSlice(), groups.size()) + 1);
  }

  /** Only for a reader that has not ended. */
  long chunkBytes() {
    return budget.chunkBytes(open.size());
  }

  void closed(FeedReader reader) {
    open.remove(reader);
  }

  /** The callback runs as a task. */
  <R> void ask(EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    client.ask(request, timeout).whenComplete(host.asTask(callback));
  }

  static void warnOfOutage(Throwable failure) {
    LOG.warn("Live queries keep waiting. {}", failure.getMessage());
  }
}
