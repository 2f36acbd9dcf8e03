package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Runs the {@code pekko-raft} command line in the test's JVM, without a terminal, and captures its
 * exit code and output.
 */
public final class Shell {
  private Shell() {}

  public static Outcome run(String... arguments) {
    var out = new ByteArrayOutputStream();
    return run(out, arguments).withOutput(out.toByteArray());
  }

  /** Runs a command that writes to {@code out}. The outcome does not contain the output. */
  static Outcome run(OutputStream out, String... arguments) {
    return run(out, "", arguments);
  }

  /** Runs a command whose user types {@code answer}. The outcome does not contain the output. */
  static Outcome typing(String answer, String... arguments) {
    return run(OutputStream.nullOutputStream(), answer, arguments);
  }

  private static Outcome run(OutputStream out, String answer, String[] arguments) {
    var err = new StringWriter();
    return new Outcome(
        Main.run(out, new PrintWriter(err), question -> answer, arguments),
        new byte[0],
        err.toString());
  }

  static Outcome run(String[] command, String... arguments) {
    return run(
        Stream.concat(Arrays.stream(command), Arrays.stream(arguments)).toArray(String[]::new));
  }

  /**
   * The result of a command.
   *
   * @param outBytes the standard output
   * @param err the standard error
   */
  public record Outcome(int exitCode, byte[] outBytes, String err) {
    @Override
    public String toString() {
      return "exit code " + exitCode + "\n" + out() + err;
    }

    private Outcome withOutput(byte[] written) {
      return new Outcome(exitCode, written, err);
    }

    public String out() {
      return new String(outBytes, StandardCharsets.UTF_8);
    }

    /** Asserts that the command has ended with the {@code expected} exit code. */
    public Outcome exits(int expected) {
      assertThat(exitCode).describedAs("%s%n%s", out(), err).isEqualTo(expected);
      return this;
    }

    JsonNode json() {
      try {
        return new ObjectMapper().readTree(outBytes);
      } catch (IOException e) {
        throw new UncheckedIOException("The output is not JSON: " + out(), e);
      }
    }
  }

  /** For a transfer, which a leader abandons after an election timeout. */
  public static Outcome untilSuccess(Callable<Outcome> command) throws Exception {
    return awaitValue(command, outcome -> outcome.exitCode() == ExitCode.OK);
  }
}
