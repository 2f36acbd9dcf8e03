package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The output and the terminal of a command. */
abstract class CliCommand {
  @Spec CommandSpec spec;

  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /**
   * Prints a line with its control characters escaped, because the text may come from a server or
   * from a damaged file.
   */
  final void println(String line) {
    out().println(PrintableText.line(line));
  }

  /** Prints a message on standard error. */
  final void warn(String message) {
    spec.commandLine().getErr().println(PrintableText.lines(message));
    spec.commandLine().getErr().flush();
  }

  /** See {@link Main#ask}. */
  final String ask(String question) {
    out().flush();
    return spec.root().commandLine().<Main>getCommand().ask(question);
  }
}
