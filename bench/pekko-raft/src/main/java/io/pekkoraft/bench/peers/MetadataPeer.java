package io.pekkoraft.bench.peers;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.javadsl.RaftClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import metadata.MetadataServer;
import metadata.Protocol;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A server of the sample metadata service in a child process. The process of the first peer is also
 * the client, so each request crosses a connection, as with etcd.
 */
@NullMarked
public final class MetadataPeer implements RaftPeer {
  private final Keys keys = new Keys();
  private volatile @Nullable ServerProcess server;
  private @Nullable RaftClient client;

  @Override
  public void start(PeerOptions options) throws IOException {
    server = ServerProcess.start(serverCommand(options));
    if (options.number() == 1) {
      ActorSystem<Void> system =
          ActorSystem.create(Behaviors.empty(), "client", ConfigFactory.defaultReference());
      client = RaftClient.connect(system, Protocol.GROUP, List.of("127.0.0.1:" + options.port()));
      client
          .withTimeout(Duration.ofSeconds(100))
          .read(new Protocol.Get(""))
          .toCompletableFuture()
          .join();
    }
  }

  private static List<String> serverCommand(PeerOptions options) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.add("-DNODE=" + options.number());
    command.add("-Dpekko-raft.data-dir=" + options.directory());
    command.add("-Dpekko-raft.http.port=off");
    for (int peer : options.numbers()) {
      command.add("-Dmetadata.nodes.n" + peer + "=raft://metadata@127.0.0.1:" + options.port(peer));
    }
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), MetadataServer.class.getName()));
    return command;
  }

  /** The load runs in the process with the client, which finds the leader itself. */
  @Override
  public boolean isLeader() {
    return client != null;
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    requireNonNull(client)
        .propose(Protocol.Transaction.put(keys.next(), command))
        .whenComplete((_, failure) -> callback.completed(failure));
  }

  @Override
  public void read(Callback callback) {
    requireNonNull(client)
        .read(new Protocol.Get(keys.next()))
        .whenComplete((_, failure) -> callback.completed(failure));
  }

  @Override
  public long serverPid() {
    return requireNonNull(server).pid();
  }

  @Override
  public void close() {
    ServerProcess running = server;
    if (running != null) {
      running.kill();
    }
  }
}
