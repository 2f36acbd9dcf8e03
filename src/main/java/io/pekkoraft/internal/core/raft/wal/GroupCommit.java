package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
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
 * <p>While the disk stalls, writes wait without a timeout: after a timeout, the caller could not
 * know whether its write is on disk. The queue needs no limit, because a persistent actor has only
 * one write in progress.
 *
 * <p>After a failed write, no further write is accepted. The state of the disk after a failed sync
 * is unknown, and a later successful sync proves nothing about the earlier bytes. Those bytes have
 * to be read again, which happens when the WAL is reopened.
 *
 * <p>Lock order: a commit holds {@link #commitLock} while it takes the monitors of {@link
 * ReopeningWal}, {@link SegmentedLog} and {@link EventIndex}. Queuing a write takes only {@link
 * #lock}, which is never held during I/O.
 */
final class GroupCommit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

  /** A batch has at most this size, unless a single write is larger. */
  private static final long MAX_BATCH_BYTES = 8 * 1024 * 1024;

  /** A write without records. Its future completes after all earlier writes. */
  private static final AtomicWrite BARRIER = List::of;

  private record PendingWrite(AtomicWrite write, long bytes, CompletableFuture<Void> done) {
    private boolean isBarrier() {
      return write == BARRIER;
    }
  }

  /** The number and size of the writes that are waiting or in progress. */
  record Queued(int writes, long bytes) {
    static final Queued NOTHING = new Queued(0, 0);
  }

  private final String directory;
  private final Log log;
  private final WalExecutors executors;
  private final Consumer<WalException.Failed> onFailure;
  private final AtomicLong syncedBatches = new AtomicLong();
  private final SyncSpeed syncSpeed = new SyncSpeed();
  private volatile boolean canWriterBlock = true;

  // This lock is held during a commit, and guards the next two fields. It is not a monitor, because
  // Thread.holdsLock does not work under Lincheck, which checks this class.
  private final ReentrantLock commitLock = new ReentrantLock();
  private WalMetrics metrics;
  private List<PendingWrite> currentBatch = List.of();

  private final ReentrantLock lock = new ReentrantLock();
  // The lock guards the following fields. `queuedWrites` and `queuedBytes` include each write from
  // its arrival until its sync is done.
  private Deque<PendingWrite> queue = new ArrayDeque<>();
  private int queuedWrites;
  private long queuedBytes;
  private boolean isScheduled;
  private boolean closed;
  private WalException.Failed failure;

  /**
   * @param onFailure called once, when the journal fails
   */
  GroupCommit(
      SegmentedLog log,
      WalExecutors executors,
      WalMetrics metrics,
      Consumer<WalException.Failed> onFailure) {
    this(log.directory().toString(), log::append, executors, metrics, onFailure);
  }

  /**
   * @param directory names the journal in errors
   */
  GroupCommit(
      String directory,
      Log log,
      WalExecutors executors,
      WalMetrics metrics,
      Consumer<WalException.Failed> onFailure) {
    this.directory = directory;
    this.log = log;
    this.executors = executors;
    this.metrics = metrics;
    this.onFailure = onFailure;
  }

  /**
   * Queues a write. The future completes when the write is on disk.
   *
   * @param bytes the approximate size of the write's records
   */
  CompletableFuture<Void> commit(AtomicWrite write, long bytes) {
    return enqueue(new PendingWrite(write, bytes, new CompletableFuture<>()));
  }

  /** Completes when all writes that were queued before are on disk or have failed. */
  CompletableFuture<Void> barrier() {
    return enqueue(new PendingWrite(BARRIER, 0, new CompletableFuture<>()));
  }

  /**
   * The number and size of the writes that are waiting or in progress. Both are 0 after the journal
   * has failed.
   */
  Queued queued() {
    lock.lock();
    try {
      return failure == null ? new Queued(queuedWrites, queuedBytes) : Queued.NOTHING;
    } finally {
      lock.unlock();
    }
  }

  /** The number of batches that were written and synced. */
  long syncedBatches() {
    return syncedBatches.get();
  }

  /** Refuses new writes, completes those that are waiting, and returns when they are done. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
    commitWaiting(); // On this thread, because the executors may already have been shut down.
  }

  private CompletableFuture<Void> enqueue(PendingWrite pendingWrite) {
    lock.lock();
    try {
      if (failure != null) {
        return CompletableFuture.failedFuture(failure);
      }
      if (closed) {
        return CompletableFuture.failedFuture(new WalException.Closed(directory));
      }
      queue.add(pendingWrite);
      if (!pendingWrite.isBarrier()) {
        queuedWrites++;
        queuedBytes += pendingWrite.bytes();
      }
      if (isScheduled) {
        return pendingWrite.done();
      }
      isScheduled = true;
    } finally {
      lock.unlock();
    }
    schedule();
    return pendingWrite.done();
  }

  /** On a slow disk, commits run on {@code slowWriter}: a sync costs more than a thread switch. */
  private void schedule() {
    try {
      if (syncSpeed.isSlow() || !canWriterBlock) {
        executors.slowWriter().execute(this::commitAndReschedule);
      } else {
        executors.writer().execute(this::commitOnWriter);
      }
    } catch (RejectedExecutionException ended) {
      // The actor system is terminating. It calls close() last, which commits the waiting writes.
    } catch (RuntimeException | Error e) { // For example, no thread can be started.
      fail(e);
    }
  }

  /**
   * Commits on the {@code writer} executor only if its pool can replace a thread that blocks on a
   * stalled disk. Otherwise this and all later commits run on {@code slowWriter}.
   */
  private void commitOnWriter() {
    canWriterBlock = BlockContext.current() != BlockContext.defaultBlockContext();
    if (canWriterBlock) {
      commitAndReschedule();
    } else {
      schedule();
    }
  }

  private void commitAndReschedule() {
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
    schedule(); // A new task instead of a loop, so that other tasks of the executor can run.
  }

  private void commitWaiting() {
    commitLock.lock();
    try {
      commitAllBatches();
    } finally {
      commitLock.unlock();
    }
  }

  private void commitAllBatches() {
    // Clears the interrupt flag during the commit, because an interrupt closes a FileChannel.
    boolean interrupted = Thread.interrupted();
    Deque<PendingWrite> pending = takeQueued();
    try {
      while (!pending.isEmpty()) {
        commitNextBatch(pending);
      }
    } catch (RuntimeException | Error e) { // For example, there is no memory left.
      pending.addAll(currentBatch);
      failAll(pending, new WalException.Failed(directory, e));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Fails the journal because of an error outside of a write. */
  void fail(Throwable cause) {
    failAll(new ArrayDeque<>(), new WalException.Failed(directory, cause));
  }

  /** Fails {@code pending} and the writes in the queue, so that none waits forever. */
  private void failAll(Deque<PendingWrite> pending, WalException.Failed newFailure) {
    WalException.Failed earlierFailure;
    lock.lock();
    try {
      earlierFailure = failure;
      failure = newFailure;
      pending.addAll(queue);
      queue.clear();
    } finally {
      lock.unlock();
    }
    pending.forEach(pendingWrite -> pendingWrite.done().completeExceptionally(newFailure));
    if (earlierFailure == null) {
      onFailure.accept(newFailure);
    }
  }

  private Deque<PendingWrite> takeQueued() {
    lock.lock();
    try {
      Deque<PendingWrite> pending = queue;
      queue = new ArrayDeque<>();
      return pending;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Removes as many waiting writes from {@code pending} as fit into one batch, and commits them.
   */
  private void commitNextBatch(Deque<PendingWrite> pending) {
    currentBatch = new ArrayList<>();
    // Like Scala's `blocking`: lets the pool start another thread while this one waits for the
    // disk.
    WalException.Failed batchFailure =
        BlockContext.current().blockOn(() -> tryWrite(pending), null);
    if (batchFailure != null) {
      currentBatch.addAll(pending);
      pending.clear();
    }
    subtractFromQueued(currentBatch);
    for (PendingWrite pendingWrite : currentBatch) {
      if (batchFailure == null) {
        pendingWrite.done().complete(null);
      } else {
        pendingWrite.done().completeExceptionally(batchFailure);
      }
    }
  }

  /**
   * Writes one batch. Returns the failure if this batch or an earlier one has failed; otherwise
   * null.
   */
  private WalException.Failed tryWrite(Deque<PendingWrite> pending) {
    WalException.Failed batchFailure = failure();
    if (batchFailure == null) {
      try {
        write(pending);
      } catch (IOException | RuntimeException | Error e) {
        batchFailure = new WalException.Failed(directory, e);
        recordFailure(batchFailure);
        measure(WalMetrics::failed);
      }
    }
    return batchFailure;
  }

  private void write(Deque<PendingWrite> pending) throws IOException {
    Invariant.check(commitLock.isHeldByCurrentThread(), "a write must hold the commit lock");
    Invariant.check(!lock.isHeldByCurrentThread(), "the lock of the queue must be free during I/O");
    List<LogRecord> records = new ArrayList<>();
    long size = 0;
    int count = 0;
    while (!pending.isEmpty() && (size == 0 || size + pending.peek().bytes() <= MAX_BATCH_BYTES)) {
      PendingWrite next = pending.remove();
      currentBatch.add(next);
      try {
        List<LogRecord> recordsOfWrite = next.write().records();
        records.addAll(recordsOfWrite);
        size += next.bytes();
        count += recordsOfWrite.isEmpty() ? 0 : 1;
      } catch (WalException refused) {
        next.done().completeExceptionally(refused);
      }
    }
    if (!records.isEmpty()) {
      long startNanos = System.nanoTime();
      log.append(records);
      long nanos = System.nanoTime() - startNanos;
      syncSpeed.record(nanos);
      syncedBatches.incrementAndGet();
      int batchWrites = count;
      long batchBytes = size;
      measure(recorder -> recorder.synced(batchWrites, batchBytes, Duration.ofNanos(nanos)));
    }
  }

  /**
   * Records a measurement. If the application's metrics throw, they are turned off and the write
   * continues.
   */
  private void measure(Consumer<WalMetrics> measurement) {
    try {
      measurement.accept(metrics);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "The metrics of the journal in [{}] are turned off, because {} threw an exception. Writes"
              + " are not affected. Fix that class and restart the process.",
          directory,
          metrics.getClass().getName(),
          e);
      metrics = WalMetrics.NONE;
    }
  }

  private void subtractFromQueued(List<PendingWrite> batch) {
    lock.lock();
    try {
      for (PendingWrite pendingWrite : batch) {
        if (!pendingWrite.isBarrier()) {
          queuedWrites--;
          queuedBytes -= pendingWrite.bytes();
        }
      }
      Invariant.check(
          queuedWrites >= 0 && queuedBytes >= 0,
          "the queue must not count %d writes and %d bytes",
          queuedWrites,
          queuedBytes);
    } finally {
      lock.unlock();
    }
  }

  private WalException.Failed failure() {
    lock.lock();
    try {
      return failure;
    } finally {
      lock.unlock();
    }
  }

  private void recordFailure(WalException.Failed newFailure) {
    lock.lock();
    try {
      if (failure != null) {
        return;
      }
      failure = newFailure;
    } finally {
      lock.unlock();
    }
    onFailure.accept(newFailure);
  }

  /** The destination of the batches; see {@link SegmentedLog#append}. */
  @FunctionalInterface
  interface Log {
    void append(List<LogRecord> records) throws IOException;
  }

  /** Records that are written completely or not at all. */
  @FunctionalInterface
  interface AtomicWrite {
    /**
     * Returns the records; none if there is nothing to write. Called on the thread that commits,
     * after all earlier writes were accepted.
     *
     * @throws WalException if the write is refused. Other writes are not affected
     */
    List<LogRecord> records();
  }
}
