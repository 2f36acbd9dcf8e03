package io.pekkoraft.bench.cluster;

import io.pekkoraft.bench.peers.PeerOptions;
import io.pekkoraft.bench.peers.PeerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The benchmark's side of a {@link PeerProcess}. */
final class RemotePeer {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final String ENDED = "";

  private final Process process;
  private final Path log;
  private final PrintStream commands;
  private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();
  private long serverPid;

  private RemotePeer(Process process, Path log) {
    this.process = process;
    this.log = log;
    this.commands = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    this.serverPid = process.pid();
    var reader = new Thread(this::readReplies, "replies of " + process.pid());
    reader.setDaemon(true);
    reader.start();
  }

  /**
   * Starts a process and does not wait for it.
   *
   * @param launcher the words that precede the command
   * @param log the file for the output of the process
   */
  static RemotePeer start(RaftSystem system, PeerOptions options, List<String> launcher, Path log)
      throws IOException {
    var command = new ArrayList<>(launcher);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xms1g",
            "-Xmx2g",
            "-Xlog:disable",
            "-Xlog:all=warning:stderr",
            // A killed process leaves its copies of native libraries in this directory.
            "-Djava.io.tmpdir=" + options.directory(),
            "-XX:-UsePerfData",
            "-Djava.net.preferIPv4Stack=true",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"));
    command.addAll(system.javaArguments());
    command.add(PeerProcess.class.getName());
    command.add(PeerProcess.class.getPackageName() + "." + system.implementation().peerClass());
    command.addAll(options.arguments());
    return new RemotePeer(
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start(),
        log);
  }

  void awaitStarted() throws InterruptedException {
    serverPid = Long.parseLong(await(START_LIMIT));
  }

  /** The id of the JVM. */
  long pid() {
    return process.pid();
  }

  long serverPid() {
    return serverPid;
  }

  void send(String command) {
    commands.println(command);
  }

  /** Sends a command and waits for its result. */
  String ask(String command, Duration limit) throws InterruptedException {
    send(command);
    return await(limit);
  }

  /** The next result, if there is one already. */
  Optional<String> poll() {
    return Optional.ofNullable(replies.poll()).map(this::requireRunning);
  }

  private String await(Duration limit) throws InterruptedException {
    var reply = replies.poll(limit.toMillis(), TimeUnit.MILLISECONDS);
    if (reply == null) {
      throw new IllegalStateException(
          "The process of a peer has not answered within " + limit.toSeconds() + " s; see " + log);
    }
    return requireRunning(reply);
  }

  private String requireRunning(String reply) {
    if (reply.equals(ENDED)) {
      throw new IllegalStateException("The process of a peer has ended; see " + log);
    }
    return reply;
  }

  /** Kills the process that writes the log of this peer. */
  void killServer() {
    ProcessHandle.of(serverPid).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Lets the JVM exit in order, so that it writes its AOT cache. */
  void exit() throws InterruptedException {
    commands.close();
    if (!process.waitFor(START_LIMIT) || process.exitValue() != 0) {
      throw new IllegalStateException("The process of a peer has not exited in order; see " + log);
    }
  }

  /** Kills all processes of this peer, and waits until they have ended. */
  void end() {
    var server = ProcessHandle.of(serverPid);
    killServer();
    process.destroyForcibly();
    process.onExit().join();
    server.ifPresent(killed -> killed.onExit().join());
  }

  private void readReplies() {
    try (var lines = process.inputReader(StandardCharsets.UTF_8)) {
      lines
          .lines()
          .filter(line -> line.startsWith(PeerProcess.RESULT))
          .forEach(line -> replies.add(line.substring(PeerProcess.RESULT.length())));
    } catch (IOException | UncheckedIOException e) {
      // The process was ended.
    } finally {
      replies.add(ENDED);
    }
  }
}
