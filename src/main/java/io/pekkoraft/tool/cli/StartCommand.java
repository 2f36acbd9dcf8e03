package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import org.slf4j.LoggerFactory;

/** A command that starts a server, and returns when it accepts requests. */
abstract class StartCommand implements Runnable {
  private final String subject;

  /**
   * @param subject completes the sentence "The ... can't start"
   */
  StartCommand(String subject) {
    this.subject = subject;
  }

  abstract void start();

  /** Sets the variables of {@code logback.xml}, before it is read. */
  void configureLog() {}

  @Override
  public final void run() {
    configureLog();
    // Initializes SLF4J now, before Pekko begins to log from many threads at once.
    LoggerFactory.getILoggerFactory();
    try {
      start();
    } catch (RuntimeException e) {
      throw new CommandException(ExitCode.FAILED, "The " + subject + " can't start: " + reason(e));
    }
  }

  /** Pekko wraps the failure of an extension, such as the replicated journal. */
  private static String reason(Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    var reason = ExceptionCauses.reasonOf(cause);
    return reason.startsWith("While trying to load extension") && cause.getCause() != null
        ? reason(cause.getCause())
        : reason;
  }
}
