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
 * Suppresses the log output of simulated nodes, which would otherwise fill the test output with
 * errors about the injected faults. The log output of the test itself and of other threads is kept.
 *
 * <p>Pekko's typed actors call SLF4J directly, and SLF4J has no filters of its own, so the output
 * has to be filtered in the logging backend. This class supports only Logback, and suppresses
 * nothing with another backend.
 */
final class MutedNodes {
  private MutedNodes() {}

  /**
   * Runs {@code body} and returns its result. The log output of the nodes that {@code body}
   * simulates is suppressed.
   */
  static <T> T during(Supplier<T> body) {
    // Compare the class name instead of using instanceof, because Logback may not be on the class
    // path.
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
