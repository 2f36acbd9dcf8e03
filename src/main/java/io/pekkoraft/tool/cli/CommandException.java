package io.pekkoraft.tool.cli;

/** The failure of a command, with a message for the user and an exit code. */
final class CommandException extends RuntimeException {
  private final int exitCode;

  /**
   * @param exitCode one of {@link ExitCode}
   * @param message complete sentences for the user; empty if nothing is to be printed
   */
  CommandException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  int exitCode() {
    return exitCode;
  }

  /** Ends the command with {@link ExitCode#USAGE} unless its arguments follow a rule. */
  static void requireUsage(boolean isValid, String rule) {
    if (!isValid) {
      throw new CommandException(ExitCode.USAGE, rule);
    }
  }
}
