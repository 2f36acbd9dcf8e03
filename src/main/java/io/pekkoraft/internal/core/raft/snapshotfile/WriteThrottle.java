package io.pekkoraft.internal.core.raft.snapshotfile;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Pauses the writing thread at regular intervals while a peer writes a large snapshot of its own
 * state, to limit the load that the snapshot puts on the CPU and the disk.
 */
public final class WriteThrottle {
  /**
   * The maximum length of a pause, in nanoseconds. The limit is low because a peer that is stopping
   * has to wait for the current pause to finish.
   */
  private static final long MAX_PAUSE_NANOS = 100_000_000;

  private final long bytesBetweenPauses;
  private final Pause pause;
  private long bytesSincePause;
  private long workStartedNanos;

  WriteThrottle(long bytesBetweenPauses, Pause pause) {
    this.bytesBetweenPauses = bytesBetweenPauses;
    this.pause = pause;
    this.workStartedNanos = pause.clock().getAsLong();
  }

  /**
   * Determines the length of each pause from the time spent working since the previous pause.
   * Unlike a fixed limit in bytes per second, such a pause adapts to the load on the CPU and the
   * disk.
   *
   * @param factor the length of a pause relative to the duration of the preceding work. For
   *     example, 0.5 pauses for 10 ms after 20 ms of work, and 0 disables the pauses
   * @param clock returns the current time in nanoseconds
   * @param sleep pauses the calling thread for the given number of nanoseconds
   */
  public record Pause(double factor, LongSupplier clock, LongConsumer sleep) {
    public static final Pause NONE = new Pause(0, () -> 0, nanos -> {});
  }

  /**
   * Counts written bytes, and pauses the calling thread once {@code bytesBetweenPauses} bytes have
   * been written since the last pause.
   */
  void afterWrite(int bytes) {
    bytesSincePause += bytes;
    if (bytesSincePause < bytesBetweenPauses) {
      return;
    }
    bytesSincePause = 0;
    var nanos = (long) (pause.factor() * (pause.clock().getAsLong() - workStartedNanos));
    if (nanos > 0) {
      pause.sleep().accept(Math.min(nanos, MAX_PAUSE_NANOS));
    }
    workStartedNanos = pause.clock().getAsLong();
  }
}
