package io.pekkoraft.internal.core.transport.tcp;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Tells whether a connection is sending so fast that {@link SendQueue} need not split frames of
 * moderate size. The buffers of a slow link accept a first burst at once, so only a volume that far
 * exceeds them shows that the link is fast. Not thread-safe.
 */
@NullMarked
final class LinkSpeed {
  static final Duration WINDOW = Duration.ofMillis(100);

  /** At this many bytes in a window, an unsplit frame delays a heartbeat by about 10 ms. */
  static final int FAST_BYTES = 2 << 20;

  private long windowStartNanos;
  private long bytesInWindow;
  private boolean wasFastInPreviousWindow;

  void sent(int bytes, long nowNanos) {
    advanceTo(nowNanos);
    bytesInWindow += bytes;
  }

  boolean isFast(long nowNanos) {
    advanceTo(nowNanos);
    return wasFastInPreviousWindow || bytesInWindow >= FAST_BYTES;
  }

  private void advanceTo(long nowNanos) {
    long windows = (nowNanos - windowStartNanos) / WINDOW.toNanos();
    if (windows != 0) {
      wasFastInPreviousWindow = windows == 1 && bytesInWindow >= FAST_BYTES;
      windowStartNanos = nowNanos;
      bytesInWindow = 0;
    }
  }
}
