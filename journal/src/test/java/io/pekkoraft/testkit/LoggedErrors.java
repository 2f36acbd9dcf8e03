package io.pekkoraft.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.NoSuchElementException;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/**
 * A log filter that fails a simulation if a simulated host logs an exception that indicates a
 * programming error, such as a {@code NullPointerException}. Actors and callbacks often log an
 * exception and continue, so such an error could otherwise go unnoticed. The filter prints nothing,
 * but keeps the warnings and errors for the failure message of the run.
 */
final class LoggedErrors extends TurboFilter {
  private static final List<Class<? extends Throwable>> MISTAKES =
      List.of(
          AssertionError.class,
          ArithmeticException.class,
          ClassCastException.class,
          ConcurrentModificationException.class,
          IndexOutOfBoundsException.class,
          NoSuchElementException.class,
          NullPointerException.class,
          UnsupportedOperationException.class);

  private final Thread thread = Thread.currentThread();
  private final Hosts hosts;

  private LoggedErrors(Hosts hosts) {
    this.hosts = hosts;
  }

  /** Watches this thread until {@link #stop}. */
  static LoggedErrors watch(Hosts hosts) {
    var filter = new LoggedErrors(hosts);
    filters().add(filter);
    return filter;
  }

  private static List<TurboFilter> filters() {
    return ((LoggerContext) LoggerFactory.getILoggerFactory()).getTurboFilterList();
  }

  @Override
  public void stop() {
    filters().remove(this);
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      String format,
      Object[] arguments,
      Throwable given) {
    if (Thread.currentThread() != thread || World.currentNode() == null) {
      return FilterReply.NEUTRAL;
    } else if (!level.isGreaterOrEqual(Level.WARN)) {
      return FilterReply.DENY;
    } else if (format == null) {
      return FilterReply.ACCEPT; // The caller asks whether the level is enabled.
    }
    var process = World.currentNode();
    hosts.note(process, () -> level + " " + MessageFormatter.basicArrayFormat(format, arguments));
    var thrown = given == null ? MessageFormatter.getThrowableCandidate(arguments) : given;
    if (isMistake(thrown)) {
      hosts.world().fail(new AssertionError(process + " has logged " + thrown, thrown));
    }
    return FilterReply.DENY;
  }

  static boolean isMistake(Throwable thrown) {
    return thrown != null
        && (MISTAKES.stream().anyMatch(type -> type.isInstance(thrown))
            || isMistake(thrown.getCause()));
  }
}
