package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import picocli.CommandLine;

/** The machine and the directories of a benchmark. */
final class Environment {
  /** The directory of the benchmark's Maven build, which {@code run} sets. */
  static final Path HOME = Path.of(System.getProperty("bench.home", ".")).toAbsolutePath();

  private Environment() {}

  /** Executes a command and ends this process. */
  static void execute(Callable<Integer> command, String[] arguments) {
    var line =
        new CommandLine(command)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setParameterExceptionHandler(
                (invalid, all) -> refuse(invalid.getMessage(), invalid.getCommandLine()))
            .setExecutionExceptionHandler((failure, failed, parsed) -> {
              if (failure instanceof IllegalArgumentException) {
                return refuse(failure.getMessage(), failed);
              }
              throw failure;
            });
    System.exit(line.execute(arguments));
  }

  private static int refuse(String problem, CommandLine command) {
    System.err.println(problem + "\nOptions: " + command.getCommandName() + " --help");
    return CommandLine.ExitCode.USAGE;
  }

  /** The path of a new directory in the build directory, named after the time. */
  static Path newOutput() {
    var now = LocalDateTime.now().truncatedTo(ChronoUnit.SECONDS).toString().replace(":", "");
    return HOME.resolve("target/results").resolve(now);
  }

  /**
   * Creates the directory for the peers' data and other temporary files, which is named after this
   * process. Deletes the directories of benchmarks that were killed.
   */
  static Path newData() throws IOException {
    var parent = Files.createDirectories(HOME.resolve("target/data"));
    try (var earlier = Files.list(parent)) {
      for (var directory : earlier.toList()) {
        if (!Files.exists(Path.of("/proc").resolve(directory.getFileName()))) {
          Cluster.delete(directory);
        }
      }
    }
    return Files.createDirectories(parent.resolve("" + ProcessHandle.current().pid()));
  }

  static boolean hasEtcd() {
    try {
      var process =
          new ProcessBuilder("etcd", "--version")
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.onExit().join().exitValue() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
