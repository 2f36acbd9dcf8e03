package metadata;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import metadata.Protocol.Get;
import metadata.Protocol.Transaction;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.NullMarked;
import training.TrainingRun;

/**
 * The training run for the AOT cache that the metadata servers and their clients share: three
 * servers and a client in one process write and read some keys, and exit.
 */
@NullMarked
public final class Training {
  private static final String HOST = "127.0.0.1";

  private Training() {}

  public static void main(String[] args) {
    TrainingRun.run("metadata", Training::writeAndRead);
  }

  private static void writeAndRead(Config config) {
    Map<PeerId, Address> nodes = freeAddresses();
    nodes.forEach((self, address) -> startServer(config, self, address, nodes));
    var system =
        ActorSystem.create(Behaviors.empty(), "client", ConfigFactory.load("metadata-client"));
    var endpoints = nodes.values().stream().map(node -> HOST + ":" + portOf(node)).toList();
    var client = RaftClient.connect(system, Protocol.GROUP, endpoints);
    for (int i = 0; i < 100; i++) {
      String key = "/training/" + i;
      TrainingRun.await(system, () -> client.propose(Transaction.put(key, new byte[100])));
      TrainingRun.await(system, () -> client.read(new Get(key)));
    }
    Listing.read(system, client, "/training/");
  }

  private static void startServer(
      Config config, PeerId self, Address address, Map<PeerId, Address> nodes) {
    var listening = ConfigValueFactory.fromAnyRef(portOf(address));
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            address.system(),
            config.withValue("pekko-raft.node.tcp.port", listening));
    RaftGroup.spawn(
        system, Protocol.GROUP, self, nodes, Metadata::new, RaftSettings.create(system));
  }

  private static Map<PeerId, Address> freeAddresses() {
    try (var first = listen();
        var second = listen();
        var third = listen()) {
      Map<PeerId, Address> nodes = new TreeMap<>();
      for (var socket : List.of(first, second, third)) {
        var address = new Address("raft", "metadata", HOST, socket.getLocalPort());
        nodes.put(PeerId.of("n" + (nodes.size() + 1)), address);
      }
      return nodes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 1, InetAddress.ofLiteral(HOST));
  }

  private static int portOf(Address node) {
    return node.getPort().orElseThrow();
  }
}
