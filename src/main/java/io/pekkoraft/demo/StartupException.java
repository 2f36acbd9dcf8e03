package io.pekkoraft.demo;

import io.pekkoraft.http.RaftHttp.ProbesBindException;
import io.pekkoraft.internal.util.Causes;

/** The reason why a demo, a node or the demo's database can't start. */
public final class StartupException extends Exception {
  private static final long serialVersionUID = 1L;

  StartupException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * The failure of an HTTP server to listen on one of its ports.
   *
   * @param aboutMainPort the message to use, unless the port that failed is {@code
   *     pekko-raft.http.probes-port}
   */
  static StartupException ofHttpServer(String aboutMainPort, Throwable failure) {
    return new StartupException(
        Causes.root(failure) instanceof ProbesBindException probes
            ? probes.getMessage() + "."
            : aboutMainPort,
        failure);
  }

  /** The message of the root cause, without the address that may precede it. */
  static String reason(Throwable failure) {
    var root = Causes.root(failure);
    // Some exceptions have no message, for example UnresolvedAddressException.
    return root.getMessage() == null
        ? root.getClass().getSimpleName()
        : root.getMessage().replaceFirst("^\\[.*?\\] ", "");
  }
}
