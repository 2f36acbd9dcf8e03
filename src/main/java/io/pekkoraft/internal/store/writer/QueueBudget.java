package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.Workload;

/**
 * The memory for the requests in all writers of a node. Half of it is divided among the queues, one
 * for each group and {@link Workload}, so that none can starve another. They may borrow the other
 * half. A queue with any room takes a request of any size, so large writes are counted apart.
 * Thread-safe.
 */
public final class QueueBudget {
  private static final long MIN_BYTES = 4 << 20;

  /**
   * The maximum number of readers that wait for views at the writers of one node. Their requests
   * take at most a quarter of those that a node accepts from other nodes, so writes still pass.
   */
  public static final int MAX_WAITING_READERS = 4096;

  private final Pool small;
  private final Pool large;

  /** Guarded by this. */
  private int waitingReaders;

  public QueueBudget(long smallBytes, long largeBytes) {
    this.small = new Pool(smallBytes);
    this.large = new Pool(largeBytes);
  }

  /**
   * @param groups how many divide the budget
   */
  Account open(Workload workload, int groups) {
    return workload == Workload.LARGE_WRITE
        ? new Account(large, groups)
        : new Account(small, groups * (Workload.values().length - 1));
  }

  /** Counts a further waiting reader, unless the limit is reached. */
  synchronized boolean tryAddWaitingReader() {
    var hasRoom = waitingReaders < MAX_WAITING_READERS;
    waitingReaders += hasRoom ? 1 : 0;
    return hasRoom;
  }

  synchronized void removeWaitingReader() {
    waitingReaders--;
  }

  private static final class Pool {
    final long dividedBytes;

    /** Negative if the last admitted requests were larger than the room that was left. */
    volatile long spareBytes;

    Pool(long bytes) {
      this.spareBytes = Math.max(MIN_BYTES, bytes) / 2;
      this.dividedBytes = spareBytes;
    }

    synchronized void lend(long bytes) {
      spareBytes -= bytes;
    }
  }

  /** The bytes of one queue. For one thread at a time. */
  static final class Account {
    private final Pool pool;
    private final long ownBytes;
    private long bytes;

    private Account(Pool pool, int queues) {
      this.pool = pool;
      this.ownBytes = pool.dividedBytes / queues;
    }

    long bytes() {
      return bytes;
    }

    boolean hasRoom() {
      return bytes < ownBytes || pool.spareBytes > 0;
    }

    /** Negative when a request ends. */
    void add(long delta) {
      Invariant.check(bytes + delta >= 0, "a queue of %d bytes must not release %d", bytes, -delta);
      var borrowed = Math.max(bytes + delta, ownBytes) - Math.max(bytes, ownBytes);
      bytes += delta;
      if (borrowed != 0) {
        pool.lend(borrowed);
      }
    }
  }
}
