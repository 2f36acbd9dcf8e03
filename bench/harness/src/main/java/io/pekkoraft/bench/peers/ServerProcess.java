package io.pekkoraft.bench.peers;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A server that a peer runs as another process, and that never outlives the peer's process. */
record ServerProcess(Process shell, long pid) {
  /**
   * A shell script that starts the server, prints its process id, and kills it when this process
   * has ended, also after a crash.
   */
  private static final String SCRIPT =
      "\"$@\" >&2 & server=$!; echo $server; read -r nothing; kill -9 $server 2> /dev/null";

  static ServerProcess start(List<String> server) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, "server"));
    command.addAll(server);
    Process shell =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    return new ServerProcess(shell, Long.parseLong(shell.inputReader().readLine()));
  }

  void kill() {
    try {
      shell.getOutputStream().close();
      shell.waitFor(5, TimeUnit.SECONDS);
    } catch (IOException | InterruptedException e) {
      shell.destroyForcibly();
    }
  }
}
