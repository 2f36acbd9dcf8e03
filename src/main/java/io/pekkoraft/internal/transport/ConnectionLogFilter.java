package io.pekkoraft.internal.transport;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.event.LogMarker;
import org.apache.pekko.event.slf4j.Slf4jLoggingFilter;

/**
 * A logging filter that limits how often Pekko's remoting warns of failed connections. {@code
 * pekko-raft-node} configures this class as {@code pekko.logging-filter}. Warnings of {@code log}
 * stages in the application's streams share this limit.
 */
public final class ConnectionLogFilter extends Slf4jLoggingFilter {
  /**
   * The log source of a stream's {@code log} stage begins with this prefix. Artery logs failed
   * connections with such a stage.
   */
  private static final String STREAM = "org.apache.pekko.stream.Log(";

  private final Windows windows = new Windows(System::nanoTime);

  /** Called by Pekko through reflection. */
  public ConnectionLogFilter(ActorSystem.Settings settings, EventStream events) {
    super(settings, events);
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource) {
    return super.isWarningEnabled(logClass, logSource)
        && (!logSource.startsWith(STREAM) || windows.isOpen());
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource, LogMarker marker) {
    return super.isWarningEnabled(logClass, logSource, marker)
        && (!logSource.startsWith(STREAM) || windows.isOpen());
  }

  /** A rate limiter: passes warnings for 200 ms, and then blocks them for the rest of a minute. */
  static final class Windows {
    private static final long OPEN = Duration.ofMillis(200).toNanos();
    private static final long PERIOD = Duration.ofMinutes(1).toNanos();

    private final LongSupplier nanoTime;
    private final AtomicLong opened;

    Windows(LongSupplier nanoTime) {
      this.nanoTime = nanoTime;
      this.opened = new AtomicLong(nanoTime.getAsLong() - PERIOD);
    }

    boolean isOpen() {
      var now = nanoTime.getAsLong();
      var last = opened.get();
      return now - last < OPEN || now - last >= PERIOD && opened.compareAndSet(last, now);
    }
  }
}
