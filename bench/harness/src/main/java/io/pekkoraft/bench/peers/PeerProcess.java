package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.ClosedLoop;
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
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The process of one peer. It prints a line when the peer has started, and then the result of each
 * command that it reads from its standard input. It ends when its standard input is closed, so that
 * an interrupted benchmark leaves no process behind.
 *
 * <p>Arguments: the class of the {@link RaftPeer}, and those of {@link PeerOptions}.
 */
public final class PeerProcess {
  private final RaftPeer peer;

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
      replies.println("started " + peer.serverPid() + " " + peer.recoveryNanos());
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
      replies.println(execute(List.of(commands.take().split(" "))));
    }
  }

  private Object execute(List<String> words) throws Exception {
    return switch (words.get(0)) {
      case "is-leader" -> peer.isLeader();
      case "load" ->
          ClosedLoop.run(
              peer,
              Workload.parse(words.get(1)),
              millis(words.get(2)),
              millis(words.get(3)),
              Arrays.stream(words.get(4).split(",")).map(Long::valueOf).toList());
      case "fill" ->
          ClosedLoop.fill(peer, Integer.parseInt(words.get(1)), Integer.parseInt(words.get(2)));
      case "next-commit" -> SingleRequests.nextCommit(peer, Integer.parseInt(words.get(1)));
      case "count-reads" -> SingleRequests.countReads(peer, millis(words.get(1)));
      default -> throw new IllegalArgumentException("Unknown command: " + words);
    };
  }

  private static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }
}
