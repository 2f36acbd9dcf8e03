package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.bench.application.Node.Action;
import io.pekkoraft.bench.application.Node.Outcome;
import io.pekkoraft.bench.application.Node.Request;
import io.pekkoraft.bench.cluster.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The processes of the nodes. */
final class Nodes implements AutoCloseable {

  private final ObjectMapper json = new ObjectMapper();
  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private final int count;
  private final Path logs;

  /**
   * @param logs the directory for the logs of these nodes
   */
  Nodes(int count, Path logs) {
    this.count = count;
    this.logs = logs;
  }

  /** Returns when each node has had its first reply. */
  void start(Setup setup, List<String> launcher, List<String> jvmOptions) throws IOException {
    Files.createDirectories(logs);
    for (var number = 1; number <= count; number++) {
      var command = new ArrayList<>(launcher);
      // A compiler thread that ends would take its processor time out of the results.
      command.addAll(List.of("java", "-Xmx1g", "-XX:-UseDynamicNumberOfCompilerThreads"));
      command.addAll(jvmOptions);
      command.addAll(setup.jvmOptions());
      command.addAll(
          List.of(
              "-DNODE=" + number,
              "-DNODES=" + count,
              "-Dbench.home=" + System.getProperty("bench.home", "."),
              "-Dconfig.resource=application/" + setup.backend() + ".conf",
              "-Dorg.slf4j.simpleLogger.showDateTime=true",
              "-cp",
              setup.classPath(),
              Node.class.getName(),
              setup.backend().name()));
      processes.add(
          new ProcessBuilder(command)
              .redirectError(logs.resolve("n" + number + ".log").toFile())
              .start());
    }
    askAll(Request.of(Action.NOTHING, 0));
  }

  List<Outcome> askAll(Request request) throws IOException {
    return ask(processes, request);
  }

  /**
   * @param node from 0
   */
  Outcome ask(int node, Request request) throws IOException {
    return ask(List.of(processes.get(node)), request).get(0);
  }

  private List<Outcome> ask(List<Process> chosen, Request request) throws IOException {
    for (var process : chosen) {
      process.outputWriter().append(json.writeValueAsString(request)).append('\n').flush();
    }
    var outcomes = new ArrayList<Outcome>();
    for (var process : chosen) {
      outcomes.add(json.readValue(answerOf(process), Outcome.class));
    }
    return outcomes;
  }

  private String answerOf(Process process) throws IOException {
    while (true) {
      var line = process.inputReader().readLine();
      if (line == null) {
        throw new IOException("A node has ended. Its log is in " + logs);
      }
      if (line.startsWith("{")) {
        return line;
      }
    }
  }

  /** Writes them beside the logs, if the nodes record. A node that is killed would not. */
  void dumpFlightRecordings() throws IOException {
    for (var node = 0; node < count; node++) {
      var pid = Long.toString(processes.get(node).pid());
      if (Files.readString(Path.of("/proc", pid, "cmdline")).contains("StartFlightRecording")) {
        var file = logs.resolve("n" + (node + 1) + ".jfr").toAbsolutePath();
        Shell.run(logs, List.of("jcmd", pid, "JFR.dump", "filename=" + file));
      }
    }
  }

  int count() {
    return count;
  }

  List<Long> pids() {
    return processes.stream().map(Process::pid).toList();
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }
}
