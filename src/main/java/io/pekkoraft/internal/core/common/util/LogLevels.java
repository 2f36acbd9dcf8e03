package io.pekkoraft.internal.core.common.util;

import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs at a level that is chosen at run time. SLF4J 1.7, which Pekko 1.0 uses, has no methods for
 * this.
 */
public final class LogLevels {
  private LogLevels() {}

  public static boolean isEnabled(Logger log, Level level) {
    return switch (level) {
      case ERROR -> log.isErrorEnabled();
      case WARN -> log.isWarnEnabled();
      case INFO -> log.isInfoEnabled();
      case DEBUG -> log.isDebugEnabled();
      case TRACE -> log.isTraceEnabled();
    };
  }

  /**
   * Logs a message at the given level. As usual in SLF4J, an exception that is the last argument
   * and has no placeholder is logged as the cause.
   */
  public static void log(Logger log, Level level, String format, Object... arguments) {
    switch (level) {
      case ERROR -> log.error(format, arguments);
      case WARN -> log.warn(format, arguments);
      case INFO -> log.info(format, arguments);
      case DEBUG -> log.debug(format, arguments);
      case TRACE -> log.trace(format, arguments);
    }
  }
}
