package io.pekkoraft.internal.core.transport;

import io.pekkoraft.internal.core.common.pekko.LibraryExtensions;
import io.pekkoraft.internal.core.common.util.SupportedStack;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.event.LogMarker;
import org.apache.pekko.event.slf4j.Slf4jLoggingFilter;

/**
 * A logging filter that limits how often Pekko's remoting warns about failed connections, so that
 * an unreachable node does not flood the log. The configuration file {@code pekko-raft-node.conf}
 * sets this class as {@code pekko.logging-filter}.
 *
 * <p>The filter recognizes these warnings by their source, the {@code log} stage of a stream.
 * Warnings from {@code log} stages in the application's own streams therefore normally share the
 * same limit.
 */
public final class ConnectionLogFilter extends Slf4jLoggingFilter {
  /**
   * The log source of a stream's {@code log} stage begins with this prefix. Artery logs failed
   * connections with such a stage.
   */
  private static final String STREAM_LOG_PREFIX = "org.apache.pekko.stream.Log(";

  private final RateLimiter rateLimiter = new RateLimiter(System::nanoTime);

  /**
   * Creates the filter. Pekko calls this constructor through reflection, early in the startup of
   * the actor system, so the constructor also checks the application's dependencies and
   * configuration.
   */
  public ConnectionLogFilter(ActorSystem.Settings settings, EventStream events) {
    super(settings, events);
    // Check the dependencies here, because remoting loads the serializers before any extension
    // starts. If loading failed, no extension could report the cause.
    SupportedStack.require();
    SupportedStack.requireActorProvider(settings.config());
    SupportedStack.requireJvmOptions(settings.config());
    // Check here that the configuration still lists the Pekko extensions that this library needs at
    // startup (see LibraryExtensions). If all of them are missing, no extension can run this check.
    LibraryExtensions.require(settings.config());
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource) {
    return super.isWarningEnabled(logClass, logSource)
        && (!logSource.startsWith(STREAM_LOG_PREFIX) || rateLimiter.allowsWarning());
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource, LogMarker marker) {
    return super.isWarningEnabled(logClass, logSource, marker)
        && (!logSource.startsWith(STREAM_LOG_PREFIX) || rateLimiter.allowsWarning());
  }

  /**
   * Allows warnings for 200 ms from the first warning, and then suppresses warnings until one
   * minute after that first warning. The 200 ms let the warnings of several connections through if
   * these connections fail at almost the same time.
   */
  static final class RateLimiter {
    private static final long ALLOWED_NANOS = Duration.ofMillis(200).toNanos();
    private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    private final LongSupplier nanoTime;
    private final AtomicLong periodStartNanos;

    RateLimiter(LongSupplier nanoTime) {
      this.nanoTime = nanoTime;
      this.periodStartNanos = new AtomicLong(nanoTime.getAsLong() - PERIOD_NANOS);
    }

    boolean allowsWarning() {
      var now = nanoTime.getAsLong();
      var start = periodStartNanos.get();
      return now - start < ALLOWED_NANOS
          || now - start >= PERIOD_NANOS && periodStartNanos.compareAndSet(start, now);
    }
  }
}
