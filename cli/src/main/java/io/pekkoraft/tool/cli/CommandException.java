package io.pekkoraft.tool.cli;

/**
 * The failure of a command. {@link Main} prints the message without a stack trace, and exits with
 * the exception's exit code.
 */
final class CommandException extends RuntimeException {
  private final int exitCode;

  /**
   * Creates a failure with the given exit code and message.
   *
   * @param exitCode one of the constants of {@link ExitCode}
   * @param message complete sentences for the user, or an empty string to print nothing
   */
  CommandException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  int exitCode() {
    return exitCode;
  }

  /**
   * Fails the command with {@link ExitCode#USAGE} if its arguments are invalid.
   *
   * @param rule the error message, which states the rule that the arguments must follow
   */
  static void requireUsage(boolean isValid, String rule) {
    if (!isValid) {
      throw new CommandException(ExitCode.USAGE, rule);
    }
  }
}
