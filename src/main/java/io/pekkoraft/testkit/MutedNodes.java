package io.pekkoraft.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Drops the log lines of simulated nodes, which report each injected fault as an error. Lines of
 * the test itself and of other threads are kept.
 *
 * <p>This works only with Logback. Pekko's typed actors call SLF4J directly, and SLF4J has no
 * filters of its own.
 */
final class MutedNodes {
  private MutedNodes() {}

  /** Runs {@code body} without the log lines of the nodes that it simulates. */
  static <T> T during(Supplier<T> body) {
    // Compares names, because Logback may be missing.
    var binding = LoggerFactory.getILoggerFactory().getClass().getName();
    return binding.equals("ch.qos.logback.classic.LoggerContext")
        ? LogbackFilter.during(body)
        : body.get();
  }

  private static final class LogbackFilter extends TurboFilter {
    private final Thread thread = Thread.currentThread();

    static <T> T during(Supplier<T> body) {
      var filters = ((LoggerContext) LoggerFactory.getILoggerFactory()).getTurboFilterList();
      var filter = new LogbackFilter();
      filters.add(filter);
      try {
        return body.get();
      } finally {
        filters.remove(filter);
      }
    }

    @Override
    public FilterReply decide(
        Marker marker,
        Logger logger,
        Level level,
        String format,
        Object[] arguments,
        Throwable cause) {
      return Thread.currentThread() == thread && World.currentNode() != null
          ? FilterReply.DENY
          : FilterReply.NEUTRAL;
    }
  }
}
