package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import org.slf4j.LoggerFactory;

/**
 * The base class of the commands that start a server in this process, {@code demo} and {@code
 * node}. Such a command returns when the server accepts requests, and the server keeps running. A
 * runtime exception during startup is converted into an error message for the user.
 */
abstract class StartCommand implements Runnable {
  private final String subject;

  /**
   * Creates the command.
   *
   * @param subject the name of what is started, such as "node". It is inserted into the error
   *     message "The ... can't start"
   */
  StartCommand(String subject) {
    this.subject = subject;
  }

  abstract void start();

  /**
   * Lets a subclass set the system properties that {@code logback.xml} uses. This method is called
   * before logging is initialized, and does nothing by default.
   */
  void configureLog() {}

  @Override
  public final void run() {
    configureLog();
    // Initialize SLF4J now, before Pekko starts to log from many threads at once.
    LoggerFactory.getILoggerFactory();
    try {
      start();
    } catch (RuntimeException e) {
      throw new CommandException(ExitCode.FAILED, "The " + subject + " can't start: " + reason(e));
    }
  }

  /**
   * Returns the message that explains a startup failure. If Pekko has wrapped the failure of an
   * extension, such as the replicated journal, in a generic exception, the message of the cause is
   * returned.
   */
  private static String reason(Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    var reason = ExceptionCauses.reasonOf(cause);
    return reason.startsWith("While trying to load extension") && cause.getCause() != null
        ? reason(cause.getCause())
        : reason;
  }
}
