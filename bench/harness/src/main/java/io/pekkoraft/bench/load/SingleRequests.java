package io.pekkoraft.bench.load;

import io.pekkoraft.bench.load.Requests.Sender;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Sends one request after the other while the group has no leader or no quorum. */
public final class SingleRequests {
  private SingleRequests() {}

  /** The number of requests that succeed within this time. */
  public static long count(Sender sender, Duration duration) throws InterruptedException {
    var end = System.nanoTime() + duration.toNanos();
    var count = 0L;
    for (var left = duration.toNanos(); left > 0; left = end - System.nanoTime()) {
      if (succeeds(sender, Duration.ofNanos(left))) {
        count++;
      } else {
        TimeUnit.MILLISECONDS.sleep(1);
      }
    }
    return count;
  }

  public static boolean succeeds(Sender sender, Duration limit) throws InterruptedException {
    try {
      sender.await(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception failedOrLate) {
      return false;
    }
  }
}
