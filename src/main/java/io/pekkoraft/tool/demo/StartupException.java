package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.http.RaftHttp.ProbesBindException;
import java.util.Objects;

/**
 * Thrown when a demo or a node can't start. The message is written for the operator, and completes
 * a sentence such as "The demo can't start: ...".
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

  /** Takes the message of the failure, or that of its cause if an extension has failed to load. */
  static StartupException of(Throwable failure) {
    return isFromExtension(failure)
        ? of(failure.getCause())
        : new StartupException(
            Objects.requireNonNullElse(failure.getMessage(), failure.toString()), failure);
  }

  /** Whether Pekko has wrapped the failure of an extension, such as the replicated journal. */
  static boolean isFromExtension(Throwable failure) {
    return failure.getCause() != null
        && String.valueOf(failure.getMessage()).startsWith("While trying to load extension");
  }
}
