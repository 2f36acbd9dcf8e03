package io.pekkoraft.demo;

import io.pekkoraft.http.RaftHttp.ProbesBindException;
import io.pekkoraft.internal.util.Causes;

/**
 * Thrown when a demo, a node or the demo's database can't start. The message is written for the
 * operator, and completes a sentence such as "The demo can't start: ...".
 */
public final class StartupException extends Exception {
  private static final long serialVersionUID = 1L;

  StartupException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Creates the exception for an HTTP server that can't bind its main port or its port for health
   * checks.
   *
   * @param mainPortMessage the message to use, unless the port that failed is {@code
   *     pekko-raft.http.probes-port}
   */
  static StartupException ofBindFailure(String mainPortMessage, Throwable failure) {
    return new StartupException(
        Causes.root(failure) instanceof ProbesBindException probes
            ? probes.getMessage() + "."
            : mainPortMessage,
        failure);
  }

  /** The message of the root cause, without a leading address in square brackets. */
  static String reason(Throwable failure) {
    var root = Causes.root(failure);
    // Some exceptions have no message, for example UnresolvedAddressException.
    return root.getMessage() == null
        ? root.getClass().getSimpleName()
        : root.getMessage().replaceFirst("^\\[.*?\\] ", "");
  }
}
