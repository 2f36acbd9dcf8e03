package io.pekkoraft.tool.cli;

import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * The standard output of a command, which writes text as UTF-8 regardless of the locale. When a
 * write fails, for example because the disk is full, this writer throws a {@link CommandException}.
 * A plain {@link PrintWriter} would ignore the error, and the command could report success with
 * incomplete output.
 */
final class StandardOutput extends PrintWriter {

  private StandardOutput(OutputStream bytes) {
    super(new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8)));
  }

  static StandardOutput to(OutputStream out) {
    return new StandardOutput(new ThrowingStream(out));
  }

  /**
   * Returns a writer for the standard output of the process. The writer bypasses {@code
   * System.out}, which ignores write errors.
   */
  static StandardOutput ofProcess() {
    return to(new FileOutputStream(FileDescriptor.out));
  }

  /** Returns whether both standard input and standard output are connected to a terminal. */
  static boolean isTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  private static final class ThrowingStream extends FilterOutputStream {
    private ThrowingStream(OutputStream out) {
      super(out);
    }

    @Override
    public void write(int singleByte) {
      write(new byte[] {(byte) singleByte}, 0, 1);
    }

    @Override
    public void write(byte[] content, int offset, int length) {
      try {
        out.write(content, offset, length);
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    public void flush() {
      try {
        out.flush();
      } catch (IOException e) {
        throw failed(e);
      }
    }

    private static CommandException failed(IOException e) {
      // Print no message for a closed pipe, because a program such as `head` closes the pipe when
      // it has read enough.
      var isClosedPipe = String.valueOf(e.getMessage()).contains("Broken pipe");
      return new CommandException(
          ExitCode.NO_OUTPUT, isClosedPipe ? "" : "The output could not be written: " + e + ".");
    }
  }
}
