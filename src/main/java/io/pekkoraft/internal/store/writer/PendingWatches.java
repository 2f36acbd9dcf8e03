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
 * Holds the {@link Watch}es of the reading nodes. A watch is a request that waits at the writer for
 * the next write, or for a watermark. Its reply has the new entries of the subscribed feeds. The
 * number of watches does not depend on the number of queries.
 */
final class PendingWatches {
  /** An answer after this time shows the reader that the leader is still there. */
  static final Duration MAX_HOLD = Duration.ofSeconds(2);

  /** Adds the pages to a reply on a reader thread, and then has {@link #onPagesRead} called. */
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

  /** For each held watch that waits for the next write. */
  private final Map<WriterRequest, SubscriptionMatcher> matchers = new LinkedHashMap<>();

  /** The watches that are due, and whose pages are being read. */
  private final Set<WriterRequest> awaitingPages = new LinkedHashSet<>();

  private boolean isTimerSet;

  /**
   * @param startTimer has {@link #answerAll} called after {@link #MAX_HOLD}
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

  /** One timer serves all watches, so a watch may be held for less than {@link #MAX_HOLD}. */
  void answerAll() {
    isTimerSet = false;
    held.forEach(this::answer);
    held.clear();
  }

  void committed(IdRequest<?> write, long offset) {
    writes.add(write, offset);
  }

  /**
   * Answers the watches whose condition holds, and raises the watermark for the others.
   *
   * @param propose see {@link Watermark#raiseTo}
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
   * The pages end at the last committed offset. No later writer can add an entry to them, so the
   * reply needs no confirmation by a quorum.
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

  /** Sends the reply, unless the watch was drained meanwhile. */
  void onPagesRead(WriterRequest job, GroupProgress progress) {
    if (awaitingPages.remove(job)) {
      jobs.end(job, progress, null);
    }
  }
}
