package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.SubscribedPages;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Holds the {@link Watch} requests that wait at the writer of a Raft group. The writer is the actor
 * that executes the group's requests on the leader's node. A watch is a long poll through which a
 * node learns about the group's progress. It waits either for the next write, or until the {@link
 * Watermark} has reached a given offset (a position in the order of all writes). The watermark is
 * the writer's promise that no further write will commit at or below an offset.
 *
 * <p>A watch can subscribe to feeds, and can choose to wait only for writes to those feeds. A feed
 * is the ordered sequence of entries that one query reads, such as all events with one tag. The
 * reply can contain pages with the new entries of the subscribed feeds. A node's live queries share
 * a watch, so the number of watches does not grow with the number of live queries.
 */
final class PendingWatches {
  /**
   * The maximum time for which a watch is held. The watch is then answered even if nothing has
   * changed, which shows the reading node that the leader is still alive.
   */
  static final Duration MAX_HOLD = Duration.ofSeconds(2);

  /**
   * Asynchronously reads the new entries of the subscribed feeds, adds them to the reply, and then
   * causes {@link #onPagesRead} to be called in the writer's actor.
   */
  interface PageReader {
    void read(WriterRequest job, Watch watch, GroupProgress progress);
  }

  private final Runnable startTimer;
  private final JobQueue jobs;
  private final Watermark watermark;
  private final LongSupplier lastBatch;
  private final Set<WriterRequest> held = new LinkedHashSet<>();

  private final PageReader pages;
  private final RecentWrites writes;

  /**
   * The matcher of each held watch that waits for the next write. It tracks which of the watch's
   * subscribed feeds have changed.
   */
  private final Map<WriterRequest, SubscriptionMatcher> matchers = new LinkedHashMap<>();

  /**
   * The watches that are about to be answered, and whose pages of new entries are still being read.
   */
  private final Set<WriterRequest> awaitingPages = new LinkedHashSet<>();

  private boolean isTimerSet;

  /**
   * Creates an instance that holds no watches yet.
   *
   * @param startTimer starts a timer that causes {@link #answerAll} to be called after {@link
   *     #MAX_HOLD}
   */
  PendingWatches(
      Runnable startTimer,
      int groups,
      JobQueue jobs,
      Watermark watermark,
      LongSupplier lastBatch,
      PageReader pages) {
    this.startTimer = startTimer;
    this.jobs = jobs;
    this.watermark = watermark;
    this.lastBatch = lastBatch;
    this.pages = pages;
    this.writes = new RecentWrites(groups, watermark.lastCommitted());
  }

  void hold(WriterRequest job) {
    held.add(job);
    if (job.request instanceof Watch watch && watch.atLeast() == Watch.NEXT_WRITE) {
      writes.startRemembering();
      matchers.put(job, new SubscriptionMatcher(watch, writes));
    }
    if (!isTimerSet) {
      isTimerSet = true;
      startTimer.run();
    }
  }

  /**
   * Answers all held watches when the timer expires. All watches share one timer, so a watch may
   * have been held for less than {@link #MAX_HOLD}.
   */
  void answerAll() {
    isTimerSet = false;
    held.forEach(this::answer);
    held.clear();
  }

  void committed(IdRequest<?> write, long offset) {
    writes.add(write, offset);
  }

  /**
   * Raises the watermark toward the offsets that the held watches wait for, and answers each watch
   * whose condition is met.
   *
   * @param propose adds mutations to a batch of writes that has not been proposed yet, and returns
   *     the number of that batch. The writer may first have to commit an upper bound for the
   *     watermark, so that the next leader's writer keeps the promise too; see {@link
   *     Watermark#raiseTo}
   */
  void advance(ToLongFunction<Mutations> propose) {
    for (var waiting = held.iterator(); waiting.hasNext(); ) {
      var job = waiting.next();
      if (job.request instanceof Watch watch) {
        watermark.raiseTo(watch.atLeast(), propose);
      }
      if (isDue(job)) {
        waiting.remove();
        answer(job);
      }
    }
  }

  private boolean isDue(WriterRequest job) {
    var watch = (Watch) job.request;
    if (watch.atLeast() != Watch.NEXT_WRITE) {
      return watermark.promise() >= watch.atLeast();
    }
    return watch.isSelective() ? matchers.get(job).hasMatch() : writes.lastOffset() > watch.after();
  }

  GroupProgress progress(Watch watch) {
    return new GroupProgress(
        watermark.promise(),
        watermark.lastCommitted(),
        lastBatch.getAsLong(),
        watermark.boundaryFrom(watch.atLeast()),
        watch.isSelective() ? Optional.empty() : writes.topicsAfter(watch.after()),
        List.of());
  }

  void drain(Consumer<WriterRequest> action) {
    held.forEach(action);
    held.clear();
    matchers.clear();
    awaitingPages.forEach(action);
    awaitingPages.clear();
  }

  /**
   * Answers a watch, after reading the new entries of its subscribed feeds if necessary. The pages
   * extend only to the last committed offset. Even if another node has become the writer, it cannot
   * add an entry to that range. Unlike an ordinary read, the reply therefore needs no quorum to
   * confirm that this writer is still current.
   */
  private void answer(WriterRequest job) {
    var watch = (Watch) job.request;
    var matcher = matchers.remove(job);
    var progress = matcher == null ? progress(watch) : progress(watch).with(matcher.updates());
    if (SubscribedPages.areWanted(progress, watch.subscriptions())) {
      awaitingPages.add(job);
      pages.read(job, watch, progress);
    } else {
      jobs.end(job, progress, null);
    }
  }

  /**
   * Sends the reply once its pages have been read, unless {@link #drain} has removed the watch in
   * the meantime.
   */
  void onPagesRead(WriterRequest job, GroupProgress progress) {
    if (awaitingPages.remove(job)) {
      jobs.end(job, progress, null);
    }
  }
}
