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

/**
 * Opens the {@link FeedReader}s that run the event store queries of one node, and holds what these
 * readers share. A reader delivers <em>entries</em>, each of which is an event, the latest change
 * of a durable state, or a persistence id.
 *
 * <p>The readers share one {@link GroupWatch} for each event group (a Raft group that stores a
 * share of the entities). The {@code GroupWatch} waits for new writes with a long poll (a
 * <em>watch</em>), so that an idle query causes no requests of its own. The readers also share one
 * {@link ReadBudget}, which bounds the memory for fetched entries.
 *
 * <p>The readers run as tasks of one {@link ReaderHost}, one task at a time, so they need no locks.
 * The public methods are thread-safe.
 */
public final class NodeReaders {
  private static final Logger LOG = LoggerFactory.getLogger(NodeReaders.class);

  /**
   * The limit on concurrent fetches (requests for a page of entries) for all event groups together.
   * Each group has its own share of the limit, so that a group without a quorum cannot use up the
   * whole limit at the expense of the other groups. A share is at least {@link
   * #MIN_FETCHES_PER_GROUP}, so the total can exceed the limit.
   */
  private static final int MAX_FETCHES = 16;

  static final int MIN_FETCHES_PER_GROUP = 4;

  final ReaderHost host;
  final ReadBudget budget;

  /**
   * The queue for fetches of entries that are larger than {@link
   * io.pekkoraft.internal.store.FeedPage#MAX_BYTES}. Only one such fetch runs at a time on the
   * node.
   */
  FetchQueue largeFetches;

  private final EventClient client;
  private final Duration timeout;

  private final Set<FeedReader> open = ConcurrentHashMap.newKeySet();

  private final GroupLayout layout;

  /** The watch of each event group, indexed by group number. {@link #failAll} replaces the list. */
  private List<GroupWatch> groups;

  /**
   * Creates the readers' shared state for a node.
   *
   * @param timeout the timeout of each request to the event store
   * @param maxBytes the memory limit, for all readers together, for the pages of entries that have
   *     been requested or read ahead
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
    // Add one per group, because the response to the group's watch can contain entries too, and so
    // can need about as much memory as a fetch.
    budget.divideAmong(layout.count() * (fetches + 1));
    largeFetches = new FetchQueue(1);
    groups =
        layout.numbers().stream()
            .map(group -> new GroupWatch(this, layout.firstSliceOf(group), fetches))
            .toList();
  }

  /**
   * Opens a reader that is listed in the status that the node reports to operators. The caller must
   * close the reader.
   */
  public FeedReader open(FeedQuery query) {
    return open(query, /* isListed= */ true);
  }

  /**
   * Opens a reader. The caller must close the reader.
   *
   * @param isListed true if the reader appears in {@link #running}, and therefore in the node's
   *     status. Pass false for an operator command that searches the stored events, because the
   *     status would report the age of those events as the reader's lag
   */
  public FeedReader open(FeedQuery query, boolean isListed) {
    return start(new FeedReader(this, query, isListed, Map.of(), Optional.empty()));
  }

  /**
   * Opens a reader that, unlike an ordinary reader, also delivers deleted events that the store has
   * retained because a projection has not processed them yet.
   *
   * <p>A <em>gap</em> means that deleted events that the reader needs may have been physically
   * removed from the store before the reader read them.
   *
   * @param removedTo maps each feed (such as one tag) to the offset that is described at {@link
   *     io.pekkoraft.internal.store.EventRequest.Fetch#removedTo}. The offset is 0 for a feed that
   *     is not in the map
   * @param onGap called when the reader finds a gap. The reader delivers no further entry until the
   *     returned stage completes, and fails if the stage fails. The callback must not block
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
    host.execute(() -> {
      if (!reader.hasEnded()) {
        reader.join(groupsOf(reader.query().firstFeed()));
      }
    });
    return reader;
  }

  /**
   * Returns the listed readers that have not completed, failed or been closed, in no particular
   * order.
   */
  public List<FeedReader> running() {
    return open.stream().filter(reader -> reader.isListed).toList();
  }

  /**
   * Returns an offset that separates earlier from later writes. Writes that were acknowledged
   * before this call have offsets at or below the result, and writes that start after the result is
   * available have higher offsets.
   */
  public CompletionStage<Long> currentOffset() {
    return highest(
            slice -> client.ask(Watch.end(slice), timeout).thenApply(GroupProgress::lastOffset))
        .thenCompose(end ->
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
        .thenCompose(progress ->
            progress.watermark() >= offset
                ? CompletableFuture.completedStage(offset)
                : awaitWatermark(slice, offset));
  }

  private List<GroupWatch> groupsOf(Feed feed) {
    return layout.numbersOfSlices(feed.minSlice(), feed.maxSlice()).stream()
        .map(groups::get)
        .toList();
  }

  /**
   * Returns the size limit, in bytes, of a chunk that a reader delivers to its consumer. Only an
   * open reader may call this method, because the calculation divides by the number of open
   * readers.
   */
  long chunkBytes() {
    return budget.chunkBytes(open.size());
  }

  void closed(FeedReader reader) {
    open.remove(reader);
  }

  /**
   * Sends a request to the event store, and runs the callback as a task of the host. The callback
   * is not run if {@link #failAll} was called in the meantime.
   */
  <R> void ask(EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var watched = groups;
    client
        .ask(request, timeout)
        .whenComplete(
            host.asTask((result, failure) -> {
              if (watched == groups) {
                callback.accept(result, failure);
              }
            }));
  }

  static void warnOfOutage(Throwable failure) {
    LOG.warn(
        "Live queries can't get new writes from an event group, and keep retrying. {}",
        failure.getMessage());
  }

  /**
   * Fails all readers and discards the group watches after a task has thrown an unexpected
   * exception. At that point a reader may have consumed entries without delivering them, and the
   * shared watches may have missed a write, so continuing could silently skip events.
   */
  private void failAll(RuntimeException cause) {
    LOG.error("The queries of this node have failed. Please report this error.", cause);
    watchGroups();
    var failure =
        new IllegalStateException("An internal error has ended the query. Run it again.", cause);
    List.copyOf(open).forEach(reader -> reader.failed(failure));
  }

  /**
   * A {@link ReaderHost} wrapper that passes any runtime exception thrown by a task to {@link
   * #failAll}.
   */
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
