package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The processes of the three nodes. */
final class Nodes implements AutoCloseable {
  static final int COUNT = 3;

  private final ObjectMapper json = new ObjectMapper();
  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private final Path logs;

  Nodes(Path logs) {
    this.logs = logs;
  }

  /** Returns when each node has had its first reply. */
  void start(Backend backend, Path data, List<String> jvmOptions) throws IOException {
    for (var number = 1; number <= COUNT; number++) {
      // A compiler thread that ends would take its processor time out of the results.
      var command =
          new ArrayList<>(List.of("java", "-Xmx1g", "-XX:-UseDynamicNumberOfCompilerThreads"));
      if (Runtime.getRuntime().availableProcessors() <= 2) {
        // Otherwise Pekko's Java ask starts a thread for each reply, to RaftEntity's advantage.
        command.add("-Djava.util.concurrent.ForkJoinPool.common.parallelism=2");
      }
      command.addAll(jvmOptions);
      command.addAll(
          List.of(
              "-DNODE=" + number,
              "-DDATA=" + data,
              "-Dconfig.resource=application/" + backend + ".conf",
              "-Dorg.slf4j.simpleLogger.showDateTime=true",
              "-cp",
              System.getProperty("java.class.path"),
              Node.class.getName(),
              backend.name()));
      processes.add(
          new ProcessBuilder(command)
              .redirectError(logs.resolve(backend + "-" + number + ".log").toFile())
              .start());
    }
    for (var process : processes) {
      answerOf(process);
    }
  }

  List<Node.Outcome> run(Load load) throws IOException {
    for (var process : processes) {
      process.outputWriter().append(json.writeValueAsString(load)).append('\n').flush();
    }
    var outcomes = new ArrayList<Node.Outcome>();
    for (var process : processes) {
      outcomes.add(json.readValue(answerOf(process), Node.Outcome.class));
    }
    return outcomes;
  }

  void flushStateStores() throws IOException {
    processes.get(0).outputWriter().append(Node.FLUSH).append('\n').flush();
    answerOf(processes.get(0));
  }

  List<Long> liveHeapsMib() throws IOException {
    var heaps = new ArrayList<Long>();
    for (var process : processes) {
      process.outputWriter().append(Node.LIVE_HEAP).append('\n').flush();
      heaps.add(json.readTree(answerOf(process)).get("bytes").asLong() >> 20);
    }
    return heaps;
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

  List<Long> pids() {
    return processes.stream().map(Process::pid).toList();
  }

  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }
}
