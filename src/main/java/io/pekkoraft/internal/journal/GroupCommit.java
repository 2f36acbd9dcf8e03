package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import io.pekkoraft.journal.JournalMetrics;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.BlockContext;

/**
 * Commits the waiting writes in batches, each with one sync. Writes that arrive during a sync wait
 * for a later batch, so batches grow when the disk is slow.
 *
 * <p>While the disk stalls, writes wait without a timeout, because it would be unknown whether an
 * abandoned write is on disk. The queue needs no limit, because a persistent actor has only one
 * write in progress.
 *
 * <p>After a failed write, no further write is accepted. The state of the disk after a failed sync
 * is unknown, and a later successful sync proves nothing about the earlier bytes. Those bytes have
 * to be read again, which happens when the store is reopened.
 */
final class GroupCommit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

  /** A batch has at most this size, unless a single write is larger. */
  private static final long MAX_BATCH_BYTES = 8 * 1024 * 1024;

  /**
   * The disk counts as slow while a sync takes longer than this on average. Commits then run on
   * {@code slowWriter}, because the sync costs more than the thread switch.
   */
  private static final long SLOW_SYNC_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /** A write without records. Its future completes after all earlier writes. */
  private static final AtomicWrite BARRIER = List::of;

  private record Waiting(AtomicWrite write, long bytes, CompletableFuture<Void> done) {
    private boolean isBarrier() {
      return write == BARRIER;
    }
  }

  /** The number and size of the writes that are waiting or in progress. */
  record Queued(int writes, long bytes) {
    static final Queued NOTHING = new Queued(0, 0);
  }

  private final SegmentedLog log;
  private final JournalExecutors executors;
  private final Consumer<JournalException.Failed> onFailure;
  private final AtomicLong syncedBatches = new AtomicLong();
  private volatile boolean isSlow;
  private volatile boolean canWriterBlock = true;

  // The monitor of this object guards the following fields. It is held during a commit.
  private JournalMetrics metrics;

  /** The exponential moving average of the time that a batch takes. */
  private long averageNanos;

  /** The writes of the current batch. */
  private List<Waiting> included = List.of();

  private final ReentrantLock lock = new ReentrantLock();
  // The lock guards the following fields. A write counts from its arrival until its sync is done.
  private Deque<Waiting> queue = new ArrayDeque<>();
  private int writes;
  private long bytes;
  private boolean isScheduled;
  private boolean closed;
  private JournalException.Failed failure;

  /**
   * @param onFailure called once, when the journal fails
   */
  GroupCommit(
      SegmentedLog log,
      JournalExecutors executors,
      JournalMetrics metrics,
      Consumer<JournalException.Failed> onFailure) {
    this.log = log;
    this.executors = executors;
    this.metrics = metrics;
    this.onFailure = onFailure;
  }

  /**
   * Queues a write. The future completes when it is on disk.
   *
   * @param bytes the approximate size of its records
   */
  CompletableFuture<Void> commit(AtomicWrite write, long bytes) {
    return queue(new Waiting(write, bytes, new CompletableFuture<>()));
  }

  /** Completes when all writes that were queued before are on disk or have failed. */
  CompletableFuture<Void> barrier() {
    return queue(new Waiting(BARRIER, 0, new CompletableFuture<>()));
  }

  Queued queued() {
    lock.lock();
    try {
      return new Queued(writes, bytes);
    } finally {
      lock.unlock();
    }
  }

  /** The number of batches that were written and synced. */
  long syncedBatches() {
    return syncedBatches.get();
  }

  /** Rejects new writes, completes those that are waiting, and returns when they are done. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
    commitWaiting(); // The executors may have ended with the actor system.
  }

  private CompletableFuture<Void> queue(Waiting added) {
    lock.lock();
    try {
      if (failure != null) {
        return CompletableFuture.failedFuture(failure);
      }
      if (closed) {
        return CompletableFuture.failedFuture(
            new JournalException.Closed(log.directory().toString()));
      }
      queue.add(added);
      if (!added.isBarrier()) {
        writes++;
        bytes += added.bytes();
      }
      if (isScheduled) {
        return added.done();
      }
      isScheduled = true;
    } finally {
      lock.unlock();
    }
    schedule();
    return added.done();
  }

  private void schedule() {
    try {
      if (isSlow || !canWriterBlock) {
        executors.slowWriter().execute(this::run);
      } else {
        executors.writer().execute(this::runOnWriter);
      }
    } catch (RejectedExecutionException ended) {
      // The actor system is ending. Its last step is to call close(), which commits the writes.
    } catch (RuntimeException | Error e) { // For example, no thread can be started.
      abandon(new ArrayDeque<>(), new JournalException.Failed(log.directory().toString(), e));
    }
  }

  /**
   * Commits on the {@code writer} executor only if its pool can replace a thread that blocks on a
   * stalled disk. Otherwise this and all later commits run on {@code slowWriter}.
   */
  private void runOnWriter() {
    canWriterBlock = BlockContext.current() != BlockContext.defaultBlockContext();
    if (canWriterBlock) {
      run();
    } else {
      schedule();
    }
  }

  private void run() {
    commitWaiting();
    lock.lock();
    try {
      isScheduled = !queue.isEmpty();
      if (!isScheduled) {
        return;
      }
    } finally {
      lock.unlock();
    }
    schedule(); // Instead of a loop, so that other tasks of the thread have their turn.
  }

  private synchronized void commitWaiting() {
    // An interrupt would close the files.
    boolean interrupted = Thread.interrupted();
    Deque<Waiting> group = take();
    try {
      while (!group.isEmpty()) {
        writeNext(group);
      }
    } catch (RuntimeException | Error e) { // For example, there is no memory left.
      abandon(group, new JournalException.Failed(log.directory().toString(), e));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Fails all writes, so that none waits forever. */
  private void abandon(Deque<Waiting> group, JournalException.Failed failed) {
    JournalException.Failed before = failure();
    lock.lock();
    try {
      failure = failed;
      group.addAll(queue);
      queue.clear();
    } finally {
      lock.unlock();
    }
    included.forEach(waiting -> waiting.done().completeExceptionally(failed));
    group.forEach(waiting -> waiting.done().completeExceptionally(failed));
    if (before == null) {
      onFailure.accept(failed);
    }
  }

  private Deque<Waiting> take() {
    lock.lock();
    try {
      Deque<Waiting> group = queue;
      queue = new ArrayDeque<>();
      return group;
    } finally {
      lock.unlock();
    }
  }

  /** Removes as many waiting writes from {@code group} as fit into one batch, and commits them. */
  private void writeNext(Deque<Waiting> group) {
    included = new ArrayList<>();
    // Scala's `blocking`, which tells the pool to replace this thread.
    JournalException.Failed failed = BlockContext.current().blockOn(() -> tryWrite(group), null);
    if (failed != null) {
      included.addAll(group);
      group.clear();
    }
    release(included);
    for (Waiting waiting : included) {
      if (failed == null) {
        waiting.done().complete(null);
      } else {
        waiting.done().completeExceptionally(failed);
      }
    }
  }

  /** Returns the reason if the write or an earlier one has failed; otherwise null. */
  private JournalException.Failed tryWrite(Deque<Waiting> group) {
    JournalException.Failed failed = failure();
    if (failed == null) {
      try {
        write(group);
      } catch (IOException | RuntimeException | Error e) {
        failed = new JournalException.Failed(log.directory().toString(), e);
        fail(failed);
        measure(JournalMetrics::failed);
      }
    }
    return failed;
  }

  private void write(Deque<Waiting> group) throws IOException {
    List<LogRecord> records = new ArrayList<>();
    long size = 0;
    int count = 0;
    while (!group.isEmpty() && (size == 0 || size + group.peek().bytes() <= MAX_BATCH_BYTES)) {
      Waiting next = group.remove();
      included.add(next);
      try {
        List<LogRecord> added = next.write().records();
        records.addAll(added);
        size += next.bytes();
        count += added.isEmpty() ? 0 : 1;
      } catch (JournalException refused) {
        next.done().completeExceptionally(refused);
      }
    }
    if (!records.isEmpty()) {
      long began = System.nanoTime();
      log.append(records);
      long nanos = System.nanoTime() - began;
      averageNanos += (nanos - averageNanos) / 16;
      isSlow = averageNanos > SLOW_SYNC_NANOS;
      syncedBatches.incrementAndGet();
      int written = count;
      long total = size;
      measure(to -> to.synced(written, total, nanos));
    }
  }

  /** An error in the application's metrics must not fail a write. */
  private void measure(Consumer<JournalMetrics> measurement) {
    try {
      measurement.accept(metrics);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "The journal in [{}] works without its metrics until it is opened again, because {} has"
              + " thrown an exception. Correct this class and restart the process.",
          log.directory(),
          metrics.getClass().getName(),
          e);
      metrics = JournalMetrics.NONE;
    }
  }

  private void release(List<Waiting> done) {
    lock.lock();
    try {
      for (Waiting waiting : done) {
        if (!waiting.isBarrier()) {
          writes--;
          bytes -= waiting.bytes();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private JournalException.Failed failure() {
    lock.lock();
    try {
      return failure;
    } finally {
      lock.unlock();
    }
  }

  private void fail(JournalException.Failed failed) {
    lock.lock();
    try {
      failure = failed;
    } finally {
      lock.unlock();
    }
    onFailure.accept(failed);
  }

  /** Records that are written completely or not at all. */
  @FunctionalInterface
  interface AtomicWrite {
    /**
     * Returns the records; none if there is nothing to write. Called on the thread that commits,
     * after all earlier writes were accepted.
     *
     * @throws JournalException if the write is refused. Other writes are not affected
     */
    List<LogRecord> records();
  }
}
