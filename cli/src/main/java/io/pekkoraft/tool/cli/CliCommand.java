package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A base class for commands that print output or ask the user a question. It uses picocli's output
 * streams rather than {@code System.out}, so that tests can replace them.
 */
abstract class CliCommand {
  @Spec CommandSpec spec;

  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /**
   * Prints a line on standard output. Control characters are escaped, because the text may come
   * from a server or from a corrupt file.
   */
  final void println(String line) {
    out().println(PrintableText.line(line));
  }

  /** Prints a line on standard error, escaped as by {@link #println}. */
  final void warn(String line) {
    spec.commandLine().getErr().println(PrintableText.line(line));
    spec.commandLine().getErr().flush();
  }

  /** Prints a text and the message of a failure, which may have several lines. */
  final void warn(String text, Exception failure) {
    (text + failure.getMessage()).lines().forEach(this::warn);
  }

  /**
   * Asks the user a question on the terminal, and returns the answer, or an empty string if there
   * is no terminal. See {@link Main#ask}.
   */
  final String ask(String question) {
    out().flush();
    return spec.root().commandLine().<Main>getCommand().ask(question);
  }
}
