package io.pekkoraft.sharding.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Futures;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A process that runs a {@link LedgerNode} or {@link PlainLedgerNode} with 256 MiB of heap. Its log
 * is beside its data directory.
 */
final class LedgerProcess {
  private final Process process;
  private final PrintWriter requests;
  private final Map<Long, CompletableFuture<String>> unanswered = new ConcurrentHashMap<>();
  private final AtomicLong ids = new AtomicLong();
  private volatile boolean hasEnded;

  LedgerProcess(
      Class<?> main, Path data, int port, List<Integer> seedPorts, List<String> jvmOptions)
      throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+ExitOnOutOfMemoryError",
                "-Dpekko.remote.artery.canonical.hostname=127.0.0.1",
                "-Dpekko.remote.artery.canonical.port=" + port,
                "-Dpekko-raft.data-dir=" + data));
    for (var i = 0; i < seedPorts.size(); i++) {
      command.add(
          "-Dpekko.cluster.seed-nodes." + i + "=pekko://ledgers@127.0.0.1:" + seedPorts.get(i));
    }
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    process =
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.appendTo(new File(data + ".log")))
            .start();
    requests = new PrintWriter(process.outputWriter(), true);
    new Thread(this::readReplies, "replies of " + data.getFileName()).start();
  }

  /** The node's reply, or "Ended" if the process has ended without one. */
  CompletableFuture<String> ask(String request) {
    var id = ids.incrementAndGet();
    var reply = new CompletableFuture<String>();
    unanswered.put(id, reply);
    requests.println(id + " " + request);
    if (hasEnded) {
      reply.complete("Ended");
    }
    return reply;
  }

  private void readReplies() {
    try (var replies = process.inputReader()) {
      for (var line = replies.readLine(); line != null; line = replies.readLine()) {
        var idAndReply = line.split(" ", 2);
        unanswered.remove(Long.valueOf(idAndReply[0])).complete(idAndReply[1]);
      }
    } catch (IOException closedByKill) {
      // The remaining requests get no reply.
    } finally {
      hasEnded = true;
      unanswered.values().forEach(reply -> reply.complete("Ended"));
    }
  }

  void awaitReady() throws Exception {
    Futures.awaitValue(() -> Futures.await(ask("ready")), reply -> hasEnded || reply.equals("yes"));
    requireRunning();
  }

  void requireRunning() {
    assertThat(hasEnded).as("a node has ended by itself").isFalse();
  }

  /** The highest resident memory so far, as Linux reports it. */
  String peakMemory() throws IOException {
    try (var status = Files.lines(Path.of("/proc/" + process.pid() + "/status"))) {
      return status.filter(line -> line.startsWith("VmHWM")).findAny().orElseThrow();
    }
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }
}
