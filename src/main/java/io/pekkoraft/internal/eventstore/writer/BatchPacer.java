package io.pekkoraft.internal.eventstore.writer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Lets batches grow while a node is short of processor time. A batch costs the replicas several
 * times as much as a write in it, so the writers of the node then linger, and propose together.
 *
 * <p>The measure is how long requests queue for their writer's thread. A slow disk or network does
 * not raise it, and there waiting would gain nothing. Thread-safe.
 */
public final class BatchPacer {
  static final Duration WINDOW = Duration.ofMillis(500);
  static final Duration MAX_LINGER = Duration.ofMillis(200);

  /** Half a tick of Pekko's scheduler. */
  private static final Duration MIN_LINGER = Duration.ofMillis(5);

  /**
   * A saturated node answers a command after about 30 times the wait; lingering stays below that.
   */
  private static final int LINGER_PER_WAIT = 20;

  /** Nobody lingers unless so many writes are expected meanwhile. */
  private static final int MIN_WRITES = 16;

  private final LongSupplier nanoTime;
  private final List<Runnable> lingering = new ArrayList<>();
  private long windowStart;
  private long writes;
  private long queuedNanos;
  private long lingerNanos;
  private boolean isLingering;

  public BatchPacer(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.windowStart = nanoTime.getAsLong();
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  /** Records a write that has reached its writer's thread. */
  synchronized void arrived(long submittedAt) {
    var now = nanoTime();
    writes++;
    queuedNanos += now - submittedAt;
    var elapsed = now - windowStart;
    if (elapsed >= WINDOW.toNanos()) {
      // It at most doubles, so that one pause of the JVM delays no later writes.
      var limit =
          Math.min(2 * Math.max(lingerNanos, MIN_LINGER.toNanos() / 2), MAX_LINGER.toNanos());
      lingerNanos = Math.min(LINGER_PER_WAIT * queuedNanos / writes, limit);
      isLingering =
          !isOutdated(now)
              && lingerNanos > MIN_LINGER.toNanos()
              && lingerNanos * writes / elapsed >= MIN_WRITES;
      windowStart = now;
      writes = 0;
      queuedNanos = 0;
    }
  }

  /**
   * Returns whether a batch must wait. If so, {@code release} runs later, as a task of the host.
   */
  synchronized boolean linger(WriterHost host, Runnable release) {
    if (!isLingering || isOutdated(nanoTime())) {
      return false;
    }
    if (lingering.isEmpty()) {
      host.schedule(Duration.ofNanos(lingerNanos), this::releaseAll);
    }
    lingering.add(() -> host.execute(release));
    return true;
  }

  private boolean isOutdated(long now) {
    return now - windowStart > 2 * WINDOW.toNanos();
  }

  private synchronized void releaseAll() {
    lingering.forEach(Runnable::run);
    lingering.clear();
  }
}
