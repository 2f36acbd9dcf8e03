package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The consent to a command that destroys data: {@code --yes}, or a typed answer. */
final class Confirmation {
  @Option(names = "--yes", description = "Makes the change without asking.")
  private boolean yes;

  /**
   * Asks on a terminal, unless the command line has {@code --yes} or {@code --json}.
   *
   * @param effect continues the sentence "The command ..."
   * @throws CommandException without consent
   */
  void require(HttpCommand ctl, Supplier<String> effect) {
    if (yes) {
      return;
    }
    var text = PrintableText.line(effect.get());
    if (ctl.isJson()
        || !ctl.ask("The command " + text + ". Type yes to continue: ").equals("yes")) {
      throw new CommandException(
          ExitCode.FAILED, "Nothing was changed. With --yes, the command " + text + ".");
    }
  }
}
