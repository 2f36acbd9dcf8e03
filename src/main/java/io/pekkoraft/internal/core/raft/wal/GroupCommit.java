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
 * Queues the writes to the embedded journal's write-ahead log (WAL), and commits them in batches
 * with one sync for each batch (group commit). The embedded journal is the library's Pekko
 * Persistence plugin for the local disk. Without batching, every write of every actor would need
 * its own sync. Writes that arrive during a sync wait for a later batch, so batches grow when the
 * disk is slow.
 *
 * <p>While the disk is stalled, writes wait without a timeout, because after a timeout the caller
 * could not know whether its write is on disk. The queue needs no size limit, because a persistent
 * actor waits for a reply from the journal before it sends its next write.
 *
 * <p>After a write to the disk has failed, all further writes are rejected. The state of the disk
 * after a failed sync is unknown, and a later successful sync does not prove that the earlier bytes
 * are durable. Those bytes have to be read and checked again, which happens when {@link
 * ReopeningWal} reopens the WAL.
 *
 * <p>Lock order: a commit holds {@link #commitLock} while it acquires the monitors of {@link
 * ReopeningWal}, {@link SegmentedLog} and {@link EventIndex}. The queue is guarded by {@link
 * #lock}, which is never held during I/O.
 */
final class GroupCommit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

  /**
   * The maximum size of a batch, in bytes. A single write that is larger is committed in an
   * oversized batch.
   */
  private static final long MAX_BATCH_BYTES = 8 * 1024 * 1024;

  /**
   * A write without records, which {@link #barrier} queues. Its future completes after all earlier
   * writes have completed.
   */
  private static final AtomicWrite BARRIER = List::of;

  private record PendingWrite(AtomicWrite write, long bytes, CompletableFuture<Void> done) {
    private boolean isBarrier() {
      return write == BARRIER;
    }
  }

  /** The number of writes that are waiting or in progress, and their total size in bytes. */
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
  // the class asserts that the lock is held, and Thread.holdsLock does not work under Lincheck, the
  // concurrency testing tool that checks this class.
  private final ReentrantLock commitLock = new ReentrantLock();
  private WalMetrics metrics;
  private List<PendingWrite> currentBatch = List.of();

  private final ReentrantLock lock = new ReentrantLock();
  // `lock` guards the following fields. `queuedWrites` and `queuedBytes` include each write other
  // than a barrier, from its arrival until its sync is done.
  private Deque<PendingWrite> queue = new ArrayDeque<>();
  private int queuedWrites;
  private long queuedBytes;
  private boolean isScheduled;
  private boolean closed;
  private WalException.Failed failure;

  /**
   * Creates a group commit that appends its batches to {@code log}.
   *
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
   * Creates a group commit that passes its batches to an arbitrary {@link Log}.
   *
   * @param directory the journal's directory, which is used only in error messages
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

  /**
   * Returns a future that completes after all previously queued writes have completed. The future
   * fails if the journal fails first or has already been closed.
   */
  CompletableFuture<Void> barrier() {
    return enqueue(new PendingWrite(BARRIER, 0, new CompletableFuture<>()));
  }

  /**
   * Returns the number and total size of the writes that are waiting or in progress. Both values
   * are 0 after the journal has failed.
   */
  Queued queued() {
    lock.lock();
    try {
      return failure == null ? new Queued(queuedWrites, queuedBytes) : Queued.NOTHING;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the number of batches that have been written and synced. */
  long syncedBatches() {
    return syncedBatches.get();
  }

  /**
   * Rejects new writes, commits the writes that are already waiting, and returns when they have
   * completed.
   */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
    // Commit on this thread, because the executors may already have been shut down.
    commitWaiting();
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

  /**
   * Submits a task that commits the waiting writes. The task normally runs on {@link
   * WalExecutors#writer}, which is the dispatcher of the journal's actor and therefore saves a
   * thread switch.
   *
   * <p>While the disk is slow, the task runs on the dedicated thread of {@link
   * WalExecutors#slowWriter} instead, so that the syncs do not delay the other actors on the
   * dispatcher. The task also runs on that thread if the dispatcher's threads must not block (see
   * {@link #commitOnWriter}).
   */
  private void schedule() {
    try {
      if (syncSpeed.isSlow() || !canWriterBlock) {
        executors.slowWriter().execute(this::commitAndReschedule);
      } else {
        executors.writer().execute(this::commitOnWriter);
      }
    } catch (RejectedExecutionException ended) {
      // Ignore the rejection, which means that the actor system is terminating. At the end of its
      // termination, the system calls close(), which commits the waiting writes.
    } catch (RuntimeException | Error e) { // For example, the JVM cannot start another thread.
      fail(e);
    }
  }

  /**
   * Commits the waiting writes on the current thread of the {@code writer} executor, provided that
   * its pool can replace a thread that blocks on a stalled disk. Such a pool is recognized by its
   * threads having their own {@code BlockContext}. With any other pool, this task and all later
   * commit tasks run on {@code slowWriter}.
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
    // Schedule a new task instead of looping, so that the executor's other tasks can run.
    schedule();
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
    // Clear the interrupt flag for the duration of the commit, because an interrupt closes a
    // FileChannel.
    boolean interrupted = Thread.interrupted();
    Deque<PendingWrite> pending = takeQueued();
    try {
      while (!pending.isEmpty()) {
        commitNextBatch(pending);
      }
    } catch (RuntimeException | Error e) { // For example, the JVM is out of memory.
      pending.addAll(currentBatch);
      failAll(pending, new WalException.Failed(directory, e));
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Puts the journal into the failed state because of an error that did not occur in a write, such
   * as an error in periodic maintenance. All queued and later writes fail.
   */
  void fail(Throwable cause) {
    failAll(new ArrayDeque<>(), new WalException.Failed(directory, cause));
  }

  /**
   * Records the failure, and fails the writes in {@code pending} and in the queue, so that no write
   * waits forever.
   */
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
    // blockOn is the equivalent of Scala's `blocking`: it lets the pool start another thread while
    // this thread waits for the disk.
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
   * Writes one batch from {@code pending}, unless the journal has already failed. Returns null on
   * success, or else the failure of this batch or of an earlier operation.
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
   * Records a measurement. If the metrics implementation throws an exception, this method disables
   * the metrics, and the write is not affected.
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

  /**
   * The destination of the batches, which appends the records and returns when they are on disk. In
   * production, this is {@link SegmentedLog#append}.
   */
  @FunctionalInterface
  interface Log {
    void append(List<LogRecord> records) throws IOException;
  }

  /** A queued write, whose records are written either completely or not at all. */
  @FunctionalInterface
  interface AtomicWrite {
    /**
     * Returns the records to write, or an empty list if there is nothing to write. This method is
     * called on the committing thread, after it has been called for all earlier writes.
     *
     * @throws WalException to reject this write. Other writes are not affected
     */
    List<LogRecord> records();
  }
}
