package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.ClosedLoop;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.SingleRequests;
import io.pekkoraft.bench.load.Workload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The process of one peer. It prints a line when the peer has started, and then the result of each
 * command that it reads from its standard input. It ends when its standard input is closed, so that
 * an interrupted benchmark leaves no process behind.
 *
 * <p>Arguments: the class of the {@link RaftPeer}, and those of {@link PeerOptions}.
 */
public final class PeerProcess {
  /** Starts each result, because the JVM may write its own messages to the standard output. */
  public static final String RESULT = "result ";

  /** How long to wait for the reply to a command after a failover before the next one is sent. */
  private static final Duration COMMIT_LIMIT = Duration.ofMillis(300);

  private static final Duration READ_LIMIT = Duration.ofSeconds(20);

  private final RaftPeer peer;

  // The commands from "open" to "close" use these fields.
  private Workload workload;
  private Requests requests;
  private long appliedBefore;

  private PeerProcess(RaftPeer peer) {
    this.peer = peer;
  }

  public static void main(String[] arguments) throws Exception {
    // The output of the systems goes to the log file of the process.
    var replies = System.out;
    System.setOut(System.err);
    var commands = new LinkedBlockingQueue<String>();
    try {
      var peer = (RaftPeer) Class.forName(arguments[0]).getDeclaredConstructor().newInstance();
      var options = PeerOptions.parse(Arrays.asList(arguments).subList(1, arguments.length));
      Files.createDirectories(options.directory());
      endWithInput(peer, commands);
      peer.start(options);
      replies.println(RESULT + peer.serverPid());
      new PeerProcess(peer).serve(commands, replies);
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1); // The systems may have started threads that run on.
    }
  }

  private static void endWithInput(RaftPeer peer, BlockingQueue<String> commands) {
    var reader =
        new Thread(
            () -> {
              var input = new InputStreamReader(System.in, StandardCharsets.UTF_8);
              try (var lines = new BufferedReader(input)) {
                lines.lines().forEach(commands::add);
              } catch (IOException e) {
                e.printStackTrace();
              } finally {
                peer.close();
                Runtime.getRuntime().halt(0);
              }
            },
            "commands");
    reader.setDaemon(true);
    reader.start();
  }

  private void serve(BlockingQueue<String> commands, PrintStream replies) throws Exception {
    while (true) {
      replies.println(RESULT + execute(List.of(commands.take().split(" "))));
    }
  }

  private Object execute(List<String> words) throws Exception {
    return switch (words.get(0)) {
      case "leads" -> peer.leads(Workload.parse(words.get(1)));
      case "open" -> open(Workload.parse(words.get(1)));
      case "load" -> load(millis(words.get(1)), millis(words.get(2)));
      case "count" -> SingleRequests.count(requests.sender(), millis(words.get(1)));
      case "close" -> close();
      case "next-commit" -> nextCommit(Workload.parse(words.get(1)));
      case "allocated" -> JvmCounts.allocatedBytes();
      case "compiled" -> JvmCounts.classesAndCompilations();
      default -> throw new IllegalArgumentException("Unknown command: " + words);
    };
  }

  private long open(Workload opened) throws Exception {
    workload = opened;
    requests = peer.open(opened);
    appliedBefore = applied();
    return appliedBefore;
  }

  /** Repeats a failed read, because a new leader may refuse reads until it has committed. */
  private long applied() throws Exception {
    var deadline = System.nanoTime() + READ_LIMIT.toNanos();
    while (true) {
      try {
        return requests.applied().call();
      } catch (ExecutionException | CompletionException failure) {
        if (System.nanoTime() - deadline > 0) {
          throw failure;
        }
        Thread.sleep(1);
      }
    }
  }

  private Object load(Duration settle, Duration window) throws Exception {
    var isRead = workload.operation() == Workload.Operation.READ;
    var readResult = isRead ? OptionalLong.of(appliedBefore) : OptionalLong.empty();
    return new ClosedLoop(requests.sender(), workload.inFlight(), readResult)
        .run(settle, () -> Thread.sleep(window));
  }

  /** Returns the number of commands that have been applied since {@link #open}. */
  private long close() throws Exception {
    var applied = applied() - appliedBefore;
    requests.release().close();
    return applied;
  }

  /** Returns when this peer leads and has committed a command. */
  private boolean nextCommit(Workload writes) throws Exception {
    while (!peer.leads(writes)
        || !SingleRequests.succeeds(peer.open(writes).sender(), COMMIT_LIMIT)) {
      Thread.sleep(1);
    }
    return true;
  }

  private static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }
}
