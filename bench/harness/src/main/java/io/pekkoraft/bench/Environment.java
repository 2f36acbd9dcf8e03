package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.load.SyncedWrite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import picocli.CommandLine;

/** The machine and the directories of a benchmark. */
final class Environment {
  private static final Duration SYNC_TEST_DURATION = Duration.ofSeconds(2);

  /** The directory of the benchmark's Maven build; {@code run} and {@code quick} set it. */
  private static final Path HOME = Path.of(System.getProperty("bench.home", "."));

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
   * Creates the directories, and deletes the data of benchmarks that were killed. The peers' data
   * is in the build directory.
   */
  static Cluster.Directories directories(Path output) throws IOException {
    var data = Files.createDirectories(HOME.resolve("target/data"));
    Cluster.deleteLeftovers(data);
    return new Cluster.Directories(HOME, data, Files.createDirectories(output.resolve("logs")));
  }

  /** The median duration of a synced write on the disk of the peers, in milliseconds. */
  static double syncedWriteMillis(Cluster.Directories directories, int bytes) throws IOException {
    return SyncedWrite.medianMillis(directories.data(), bytes, SYNC_TEST_DURATION);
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
