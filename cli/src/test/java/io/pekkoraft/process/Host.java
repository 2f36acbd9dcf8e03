package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The environment in which the process of a node runs, such as the loopback address or a network
 * namespace of a {@link Network}.
 *
 * @param launcher the command-line prefix that runs a command on this host
 */
record Host(String ip, List<String> launcher) {
  static final Host LOOPBACK = new Host("127.0.0.1", List.of());

  /** Runs a command that must succeed, and returns its output. */
  static String run(String... command) {
    try {
      var process = new ProcessBuilder(command).redirectErrorStream(true).start();
      var output = process.inputReader().lines().collect(Collectors.joining("\n"));
      assertThat(process.onExit().join().exitValue())
          .as("%s printed: %s", command[0], output)
          .isZero();
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String shell(String format, Object... arguments) {
    return run("sh", "-ec", format.formatted(arguments));
  }
}
