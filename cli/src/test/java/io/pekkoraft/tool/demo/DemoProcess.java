package io.pekkoraft.tool.demo;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.Repository;
import io.pekkoraft.tool.cli.Main;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs the demo, a node or another program in a separate JVM, and collects its output. */
final class DemoProcess implements AutoCloseable {
  /**
   * JVM options for tests that do not measure timeouts, so that a short pause of the machine causes
   * no election.
   */
  static final String[] LONG_TIMEOUTS = {
    "-Dpekko-raft.election-timeout.min=1s",
    "-Dpekko-raft.election-timeout.max=2s",
    "-Dpekko-raft.heartbeat-interval=250ms",
    "-Dpekko-raft.node.unreachable-after=2s",
    "-Dpekko-raft.leadership.disk-timeout=10s",
    "-Dpekko-raft.client.timeout=15s"
  };

  private static final int TIMEOUT_SECONDS = 120;
  private static final Pattern URL = Pattern.compile("http://127\\.0\\.0\\.1:(\\d+)/kv/");

  private final Process process;

  /** Guarded by its own monitor, which is notified when a line is added. */
  private final List<String> lines = new ArrayList<>();

  private boolean outputEnded;
  private final Thread reader;

  private DemoProcess(Process process) {
    this.process = process;
    this.reader = new Thread(this::readOutput, "demo-output");
    reader.setDaemon(true);
    reader.start();
  }

  /**
   * Starts the key-value demo.
   *
   * @param data the data directory
   * @param port the port of the HTTP server, or 0 for any free one
   * @param options options of the JVM
   */
  static DemoProcess start(Path data, int port, String... options) {
    var command = javaCommand();
    command.add("-Dpekko-raft.data-dir=" + data);
    command.add("-Dpekko-raft.demo.port=" + port);
    command.addAll(List.of(options));
    command.addAll(mainClass());
    return run(command);
  }

  static DemoProcess ofJar(Path jar, String... arguments) {
    var command = javaCommand();
    command.addAll(List.of("-XX:+BytecodeVerificationRemote", "-jar", jar.toString()));
    command.addAll(List.of(arguments));
    return run(command);
  }

  /**
   * Runs another program.
   *
   * @param classPath the jars and directories with the classes that the program may use
   * @param options options of the JVM
   */
  static DemoProcess ofProgram(Class<?> program, String classPath, String... options) {
    var command = javaCommand();
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", classPath, program.getName()));
    return run(command);
  }

  /**
   * Runs the {@code pekko-raft} command with the given arguments.
   *
   * @param options options of the JVM
   */
  static DemoProcess of(List<String> options, List<String> arguments) {
    var command = javaCommand();
    command.addAll(options);
    command.addAll(mainClass());
    command.addAll(arguments);
    return run(command);
  }

  /** The arguments of {@code java} that select the main class, without the tests' settings. */
  static List<String> mainClass() {
    var classPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(element -> !Repository.isTests(element))
            .collect(Collectors.joining(File.pathSeparator));
    return List.of("-cp", classPath, Main.class.getName());
  }

  private static List<String> javaCommand() {
    return ChildJvm.command("-Xmx256m");
  }

  private static DemoProcess run(List<String> command) {
    try {
      return new DemoProcess(new ProcessBuilder(command).redirectErrorStream(true).start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readOutput() {
    try (var output =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        addLine(line);
      }
    } catch (IOException killed) {
      addLine("(The output can't be read: " + killed.getMessage() + ")");
    }
    synchronized (lines) {
      outputEnded = true;
      lines.notifyAll();
    }
  }

  private void addLine(String line) {
    synchronized (lines) {
      lines.add(line);
      lines.notifyAll();
    }
  }

  /** Waits until the HTTP server is listening, and returns a client for it. */
  HttpTestClient http() {
    return new HttpTestClient(Integer.parseInt(awaitLine(URL).group(1)));
  }

  /** Waits for a line that contains the pattern. */
  Matcher awaitLine(Pattern pattern) {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    synchronized (lines) {
      for (var next = 0; ; next++) {
        while (next == lines.size()) {
          var remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
          if (outputEnded || remainingMillis <= 0) {
            var limit =
                outputEnded ? "before the process ended" : "within " + TIMEOUT_SECONDS + " s";
            throw new IllegalStateException(
                "No line contained " + pattern + " " + limit + ": " + lines);
          }
          waitFor(remainingMillis);
        }
        var matcher = pattern.matcher(lines.get(next));
        if (matcher.find()) {
          return matcher;
        }
      }
    }
  }

  private void waitFor(long millis) {
    try {
      lines.wait(millis);
    } catch (InterruptedException e) {
      throw new IllegalStateException("Interrupted while waiting for a line of the process", e);
    }
  }

  /** Kills the process, like {@code kill -9}. */
  void kill() {
    process.destroyForcibly();
    awaitExit();
  }

  /** Sends SIGTERM to the process. */
  void terminate() {
    process.destroy();
  }

  /** Waits until the process has ended, and returns its exit code. */
  int awaitExit() {
    try {
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            "The process has not ended within " + TIMEOUT_SECONDS + " s: " + lines());
      }
      reader.join(TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
      return process.exitValue();
    } catch (InterruptedException e) {
      throw new IllegalStateException("Interrupted while waiting for the end of the process", e);
    }
  }

  /** The lines of standard output and standard error. */
  List<String> lines() {
    synchronized (lines) {
      return List.copyOf(lines);
    }
  }

  @Override
  public void close() {
    kill();
  }
}
