package io.pekkoraft.tool.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tool.demo.Demo;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * The program from which the script {@code pekko-raft} creates its AOT cache. It starts the demo on
 * a free port of the loopback interface, with a temporary data directory and a random admin token,
 * runs common commands against the demo, and exits.
 */
@NullMarked
public final class TrainingRun {
  /** The run has the lowest priority, so on a busy machine it may take this long. */
  private static final int LIMIT_MINUTES = 15;

  private TrainingRun() {}

  public static void main(String[] args) {
    // Initialize SLF4J now, before Pekko starts to log from many threads at once.
    var log = LoggerFactory.getLogger(TrainingRun.class);
    var exitCode =
        CompletableFuture.supplyAsync(TrainingRun::train)
            .orTimeout(LIMIT_MINUTES, TimeUnit.MINUTES)
            .exceptionally(failure -> {
              log.error("The training run has failed.", failure);
              return ExitCode.FAILED;
            })
            .join();
    System.exit(exitCode);
  }

  private static int train() {
    var token = UUID.randomUUID().toString();
    var settings =
        Map.of(
            "pekko-raft.temporary-data-dir",
            true,
            "pekko-raft.data-dir",
            linkDirectory(),
            "pekko-raft.demo.host",
            "127.0.0.1",
            "pekko-raft.demo.port",
            0,
            "pekko-raft.http.admin-token",
            token);
    var port = Demo.start(ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
    var ctl = List.of("ctl", "--endpoint=http://127.0.0.1:" + port, "--token=" + token);
    // The exit codes do not matter: a command that finds no leader yet loads the same classes.
    run(List.of(), "--version");
    run(ctl, "--help");
    run(ctl, "status");
    run(ctl, "status", "--json");
    run(ctl, "explain");
    run(ctl, "members");
    run(ctl, "snapshot");
    return ExitCode.OK;
  }

  /** The demo writes the link to its dashboard into the configured data directory. */
  private static String linkDirectory() {
    try {
      var directory = Files.createTempDirectory("pekko-raft-training").toFile();
      directory.deleteOnExit();
      return directory.getPath();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void run(List<String> command, String... arguments) {
    var _ =
        Main.run(
            System.out,
            new PrintWriter(System.err, true, UTF_8),
            _ -> "",
            Stream.concat(command.stream(), Stream.of(arguments)).toArray(String[]::new));
  }
}
