package io.pekkoraft.internal.core.group;

import io.pekkoraft.RaftException.Overloaded;
import java.util.concurrent.Semaphore;

/**
 * Limits the requests that a caller has in flight. The limit is checked on the caller's thread, so
 * that a burst is rejected before it fills a mailbox, whose other messages would wait behind it.
 * Thread-safe.
 */
public final class RequestLimit {
  private final Semaphore free;
  private final int max;
  private final String what;

  /**
   * Creates a limit.
   *
   * @param what the requests in the error message, such as "commands for group orders"
   */
  public RequestLimit(int max, String what) {
    this.free = new Semaphore(max);
    this.max = max;
    this.what = what;
  }

  /** Counts a request, or returns false if the limit has been reached. */
  public boolean tryAcquire() {
    return free.tryAcquire();
  }

  /** Call this before completing a request, so that its callback can send the next request. */
  public void release() {
    free.release();
  }

  public Overloaded refusal() {
    return refusal(max, what);
  }

  public static Overloaded refusal(int max, String what) {
    return new Overloaded(
        "This caller has "
            + max
            + " pending "
            + what
            + ", which is the limit. Send fewer at once.");
  }
}
