package io.pekkoraft.internal.core.transport.outside;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that all connections together use for one purpose. No connection gets much more
 * than a quarter of the budget, and each keeps a small allowance when the budget is exhausted, so a
 * flood on some connections does not stop the others. Thread-safe.
 */
final class ByteBudget {
  static final int ALLOWANCE = 4096;

  private final long limit;
  private final long ceiling;
  private final AtomicLong total = new AtomicLong();

  ByteBudget(long limit) {
    this.limit = limit;
    this.ceiling = Long.MAX_VALUE;
  }

  /**
   * Creates a budget for items that can outlive their connection. The allowances end at a ceiling,
   * because a client could otherwise collect a new allowance with each reconnection.
   */
  ByteBudget(long limit, int maxConnections) {
    this.limit = limit;
    this.ceiling = 2 * limit + (long) maxConnections * ALLOWANCE;
  }

  long used() {
    return total.get();
  }

  Share newShare() {
    return new Share();
  }

  /** The part of the budget that one connection uses. */
  final class Share {
    private final AtomicLong own = new AtomicLong();

    /** The last item that fits may exceed the limits, so that an item of any size can pass. */
    boolean hasRoomFor(int bytes) {
      var used = own.get();
      return (used + bytes <= ALLOWANCE && total.get() < ceiling)
          || (used < limit / 4 && total.get() < limit);
    }

    boolean tryAcquire(int bytes) {
      if (!hasRoomFor(bytes)) {
        return false;
      }
      own.addAndGet(bytes);
      total.addAndGet(bytes);
      return true;
    }

    void release(int bytes) {
      own.addAndGet(-bytes);
      total.addAndGet(-bytes);
    }
  }
}
