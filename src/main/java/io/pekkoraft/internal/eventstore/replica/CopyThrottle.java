package io.pekkoraft.internal.eventstore.replica;

import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Limits the rate at which copies, or a backup, read from the store. Thread-safe. */
public final class CopyThrottle implements IntConsumer {
  /** Unused time is saved up to this limit, so that the work between two pauses counts too. */
  private static final long MAX_CREDIT_NANOS = Duration.ofMillis(50).toNanos();

  private final long bytesPerSecond;
  private final LongSupplier nanoTime;
  private final LongConsumer sleep;
  private long busyUntil;

  public CopyThrottle(long bytesPerSecond, LongSupplier nanoTime, LongConsumer sleep) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.sleep = sleep;
    this.busyUntil = nanoTime.getAsLong();
  }

  @Override
  public void accept(int bytes) {
    sleep.accept(Math.max(0, reserve(bytes)));
  }

  private synchronized long reserve(int bytes) {
    var now = nanoTime.getAsLong();
    var pause =
        Math.max(busyUntil - now, -MAX_CREDIT_NANOS) + bytes * 1_000_000_000L / bytesPerSecond;
    busyUntil = now + pause;
    return pause;
  }
}
