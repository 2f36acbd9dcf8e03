package io.pekkoraft.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs other programs. */
public final class Shell {
  private Shell() {}

  /**
   * @throws IOException unless the command succeeds
   */
  public static void run(Path directory, List<String> command) throws IOException {
    var process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes());
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + " has failed: " + output);
    }
  }

  /** Passes over processes that have ended. */
  static void signal(String name, List<Long> pids) throws IOException {
    var script = new StringBuilder("kill -" + name);
    pids.forEach(pid -> script.append(' ').append(pid));
    run(Path.of("/"), List.of("sh", "-c", script + " || true"));
  }
}
