package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.Workload;

/**
 * The memory for the requests in all writers of a node. Half of it is divided among the queues, one
 * for each group and {@link Workload}, so that none can starve another. They may borrow the other
 * half. A queue with any room takes a request of any size, so large writes are counted apart.
 * Thread-safe.
 */
public final class QueueBudget {
  private static final long MIN_BYTES = 4 << 20;

  private final Pool small;
  private final Pool large;

  public QueueBudget(long smallBytes, long largeBytes, int groups) {
    this.small = new Pool(smallBytes, groups * (Workload.values().length - 1));
    this.large = new Pool(largeBytes, groups);
  }

  Account open(Workload workload) {
    return new Account(workload == Workload.LARGE_WRITE ? large : small);
  }

  private static final class Pool {
    final long ownBytes;

    /** Negative if the last admitted requests were larger than the room that was left. */
    volatile long spareBytes;

    Pool(long bytes, int queues) {
      this.spareBytes = Math.max(MIN_BYTES, bytes) / 2;
      this.ownBytes = spareBytes / queues;
    }

    synchronized void lend(long bytes) {
      spareBytes -= bytes;
    }
  }

  /** The bytes of one queue. For one thread at a time. */
  static final class Account {
    private final Pool pool;
    private long bytes;

    private Account(Pool pool) {
      this.pool = pool;
    }

    long bytes() {
      return bytes;
    }

    boolean hasRoom() {
      return bytes < pool.ownBytes || pool.spareBytes > 0;
    }

    /** Negative when a request ends. */
    void add(long delta) {
      var borrowed = Math.max(bytes + delta, pool.ownBytes) - Math.max(bytes, pool.ownBytes);
      bytes += delta;
      if (borrowed != 0) {
        pool.lend(borrowed);
      }
    }
  }
}
