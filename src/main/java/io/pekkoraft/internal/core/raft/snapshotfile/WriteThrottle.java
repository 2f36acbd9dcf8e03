package io.pekkoraft.internal.core.raft.snapshotfile;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Pauses regularly while a large snapshot is written, to limit the load on CPU and disk. */
public final class WriteThrottle {
  /**
   * The longest pause. It is short, because a stopping peer has to wait until the pause has ended.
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
   * Derives the length of a pause from the duration of the work before it. Unlike a limit in bytes
   * per second, such a pause adapts to the load of CPU and disk.
   *
   * @param factor the length of a pause relative to the duration of the work before it; 0 for no
   *     pauses
   * @param clock returns the time in nanoseconds
   * @param sleep pauses for a number of nanoseconds
   */
  public record Pause(double factor, LongSupplier clock, LongConsumer sleep) {
    public static final Pause NONE = new Pause(0, () -> 0, nanos -> {});
  }

  /** Counts written bytes, and pauses when enough have been written since the last pause. */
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
