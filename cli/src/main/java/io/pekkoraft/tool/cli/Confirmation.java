package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * A picocli mixin that requires confirmation before a command makes a destructive change. The user
 * confirms either with the option {@code --yes}, or by typing "yes" at a prompt.
 */
final class Confirmation {
  @Option(names = "--yes", description = "Makes the change without asking.")
  private boolean yes;

  /**
   * Returns normally if the user confirms the change. With {@code --yes}, no question is asked.
   * Without {@code --yes}, the command fails if there is no terminal or if {@code --json} is given.
   * Otherwise the user is asked on the terminal.
   *
   * @param effect supplies a description of the change that continues the sentence "The command
   *     ..."
   * @throws CommandException if the user does not confirm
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
