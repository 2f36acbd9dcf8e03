package io.pekkoraft.internal.core.common.util;

/**
 * Calls the application's code, such as a state machine's handler. Any exception or {@code Error}
 * that the code throws reaches the caller as an {@link ApplicationFailure}. If a fatal {@code
 * Error} reached the actor system instead, it could shut down the JVM, including all other Raft
 * groups that run in it.
 */
public final class ApplicationCode {
  private ApplicationCode() {}

  @FunctionalInterface
  public interface Call<T> {
    T run() throws Exception;
  }

  /**
   * Runs {@code code} and returns its result.
   *
   * @throws ApplicationFailure if {@code code} throws anything
   */
  public static <T> T call(Call<T> code) {
    try {
      return code.run();
    } catch (Throwable thrown) {
      throw failure(thrown);
    }
  }

  /**
   * Returns the exception that {@link #call} throws if the code throws {@code thrown}. Code that
   * runs for each request uses this method, because the JIT compiler cannot inline the many lambdas
   * that pass through {@code call}.
   */
  public static ApplicationFailure failure(Throwable thrown) {
    if (thrown instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    return thrown instanceof ApplicationFailure nested ? nested : new ApplicationFailure(thrown);
  }

  /**
   * Thrown when the application's code throws anything. The cause is the original exception; the
   * message describes that exception and is truncated if it is very long.
   */
  public static final class ApplicationFailure extends RuntimeException {
    /**
     * The number of characters after which an exception message is truncated. Exception messages
     * are logged, sent and replicated, and an application might put its whole state into a message.
     */
    static final int MAX_MESSAGE_LENGTH = 2000;

    private final boolean deterministic;

    public ApplicationFailure(Throwable thrown) {
      super(truncated(describe(thrown)), thrown);
      this.deterministic = isDeterministic(thrown) && !IoErrors.caused(thrown);
    }

    /**
     * Returns true if other peers are expected to fail in the same way. The result is false for
     * failures that depend on this process, such as a stack overflow, too little memory, a missing
     * class, an interrupt or an I/O error.
     */
    public boolean isDeterministic() {
      return deterministic;
    }

    private static boolean isDeterministic(Throwable thrown) {
      if (!(thrown instanceof Exception || thrown instanceof AssertionError)) {
        return false;
      }
      // Check the causes too: serializers and reflection wrap JVM errors in exceptions.
      return ExceptionCauses.of(thrown).stream()
          .noneMatch(cause ->
              cause instanceof VirtualMachineError
                  || cause instanceof LinkageError
                  || cause instanceof InterruptedException);
    }

    private static String truncated(String message) {
      return message.length() <= MAX_MESSAGE_LENGTH
          ? message
          : message.substring(0, MAX_MESSAGE_LENGTH) + "…";
    }

    /**
     * Returns a description of the exception. For an {@code Error}, which may have no message, the
     * description normally includes the location where it was thrown.
     */
    private static String describe(Throwable thrown) {
      try {
        var stack = thrown.getStackTrace();
        return thrown instanceof Error && stack.length > 0
            ? thrown + " at " + stack[0]
            : "" + thrown;
      } catch (Throwable unprintable) {
        return thrown.getClass().getName();
      }
    }
  }
}
