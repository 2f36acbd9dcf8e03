package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.Workload;

/**
 * Limits the memory of the unanswered requests in all writers of a node. A writer is the actor that
 * executes the requests to one event group, which is a Raft group that stores a share of the event
 * store's entities.
 *
 * <p>There is one queue for each event group and {@link Workload} (class of request). Each queue
 * draws on a pool of memory. Half of a pool is divided equally among its queues, so that no queue
 * can starve another. Any of these queues may borrow from the other half. A queue that has any room
 * left accepts a request of any size, so a single large write could use up all the memory that can
 * be borrowed. The queues for large writes therefore have their own pool, and all other queues
 * share a second pool. This class is thread-safe.
 */
public final class QueueBudget {
  private static final long MIN_BYTES = 4 << 20;

  /**
   * The maximum number of waiting readers at the writers of one node. A waiting reader is a request
   * that waits until a view (a read model that a projection fills) has caught up with earlier
   * writes. A node handles only a limited number of requests from other nodes at a time. This value
   * is a quarter of that limit, so waiting readers cannot crowd out writes.
   */
  public static final int MAX_WAITING_READERS = 4096;

  private final Pool small;
  private final Pool large;

  /** The number of readers that currently wait for views. Guarded by this object's monitor. */
  private int waitingReaders;

  public QueueBudget(long smallBytes, long largeBytes) {
    this.small = new Pool(smallBytes);
    this.large = new Pool(largeBytes);
  }

  /**
   * Creates the account for the queue of one group and workload.
   *
   * @param groups the number of event groups that share the budget
   */
  Account open(Workload workload, int groups) {
    return switch (workload) {
      case LARGE_WRITE -> new Account(large, large.dividedBytes / groups);
      // Waiting readers are admitted by their number, and so need no guaranteed room.
      case VIEW_WAIT -> new Account(small, 0);
      default -> new Account(small, small.dividedBytes / (groups * (Workload.values().length - 2)));
    };
  }

  /**
   * Counts one more waiting reader and returns true, or returns false if {@link
   * #MAX_WAITING_READERS} has been reached.
   */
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

    /**
     * The number of bytes that the queues can still borrow. It is negative if the last admitted
     * requests were larger than the remaining room.
     */
    volatile long spareBytes;

    Pool(long bytes) {
      this.spareBytes = Math.max(MIN_BYTES, bytes) / 2;
      this.dividedBytes = spareBytes;
    }

    synchronized void lend(long bytes) {
      spareBytes -= bytes;
    }
  }

  /**
   * Tracks the memory that the requests in one queue use. An account must be used by only one
   * thread at a time.
   */
  static final class Account {
    private final Pool pool;
    private final long ownBytes;
    private long bytes;

    private Account(Pool pool, long ownBytes) {
      this.pool = pool;
      this.ownBytes = ownBytes;
    }

    long bytes() {
      return bytes;
    }

    boolean hasRoom() {
      return bytes < ownBytes || pool.spareBytes > 0;
    }

    /**
     * Adds {@code delta} bytes to the queue's usage, and borrows from the pool or repays it as
     * necessary. The delta is negative when a request has been answered.
     */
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
