package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.SumMachine;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.tls.Certificates;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class OnePortTest {
  private static final PeerId N1 = PeerId.of("n1");

  @TempDir Path directory;

  record Notify(ActorRef<String> listener) implements Command<Long>, CborSerializable {}

  /** Runs two groups on two nodes with TLS, and reports what it has seen. */
  public record TwoNodes(String directory, String settings, int port1, int port2)
      implements Callable<String> {
    @Override
    public String call() throws Exception {
      var addresses =
          Map.of(
              PeerId.of("n1"),
              new Address("raft", "nodes", "127.0.0.1", port1),
              PeerId.of("n2"),
              new Address("raft", "nodes", "127.0.0.1", port2));
      try (var nodes = new OnePortNodes(Path.of(directory), settings)) {
        var groups = new ArrayList<RaftGroup>();
        var locks = new ArrayList<RaftGroup>();
        addresses.forEach((id, address) -> {
          var system = nodes.start(id.value(), address, "");
          var raft = RaftSettings.create(system);
          groups.add(RaftGroup.spawn(system, "posts", id, addresses, PublishingMachine::new, raft));
          locks.add(RaftGroup.spawn(system, "locks", id, addresses, Locks::stateMachine, raft));
        });
        var seen = new ArrayList<Object>();
        var start = await(groups.getFirst().readWithIndex(new PublishingMachine.GetCount()));
        for (var group : groups) {
          seen.add(await(RaftClient.start(group).propose(PublishingMachine.Post.of("a", "b"))));
        }
        for (var group : groups) {
          var posts = group.subscribe(PublishingMachine.Posted.class, start.index());
          seen.add(await(posts.take(2).runWith(Sink.seq(), nodes.system("n1"))).size());
        }
        seen.add(await(groups.getFirst().admin().status()).keySet());
        seen.add(
            await(Locks.start(nodes.system("n1"), locks.getFirst()).tryAcquire("job")).isPresent());
        seen.add(RaftNode.get(nodes.system("n1")).certificateExpiry().isPresent());
        return seen.toString();
      }
    }
  }

  @Test
  @DisplayName(
      "groups, subscriptions and locks work over mutual TLS without the jars of Pekko's remoting")
  void withoutRemoting() throws Exception {
    var certificates = Certificates.in(directory, "--node", "n1=127.0.0.1");
    var seen =
        IsolatedClassPath.run(
            TwoNodes.class,
            jar ->
                !jar.matches(
                        "(pekko-(remote|cluster|distributed|pki|multi|projection|management)|agrona|aeron).*")
                    && !jar.matches("pekko-persistence-(typed|testkit|jdbc|cassandra).*"),
            List.of(),
            directory.toString(),
            certificates.settings("n1"),
            FreePorts.next(),
            FreePorts.next());

    assertThat(seen).isEqualTo("[2, 4, 2, 2, [n1, n2], true, true]");
  }

  @Test
  @DisplayName("a node with a certificate of another cluster is rejected until its files change")
  void otherCluster() throws Exception {
    var certificates = Certificates.in(directory, "--node", "n1=127.0.0.1");
    Certificates.in(directory, "--cluster", "other", "--node", "n2=127.0.0.1");
    var addresses = OnePortNodes.freeAddresses("n1", "n2");
    var reload = "pekko-raft.limits-for-tests.tls.reload-interval = 100ms";
    try (var nodes = new OnePortNodes(directory, reload)) {
      addresses.forEach((id, address) -> {
        var system = nodes.start(id.value(), address, certificates.settings(id.value()));
        RaftGroup.of(system, "sum", addresses, RaftSettings.create(system));
      });
      var node = RaftNode.get(nodes.system("n1"));

      awaitUntil(() -> node.counters().malformed() > 0);
      assertThat(node.isReachable(addresses.get(PeerId.of("n2")))).isFalse();

      var valid = certificates.of("n1");
      Files.copy(valid.certificate(), certificates.of("n2").certificate(), REPLACE_EXISTING);
      Files.copy(valid.privateKey(), certificates.of("n2").privateKey(), REPLACE_EXISTING);
      awaitUntil(() -> node.isReachable(addresses.get(PeerId.of("n2"))));
    }
  }

  @Test
  @DisplayName("a command with an ActorRef is refused, and the error names remoting")
  void actorRef() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1");
    try (var nodes = new OnePortNodes(directory, "")) {
      var system = nodes.start("n1", addresses.get(N1), "");
      var group =
          RaftGroup.spawn(
              system, "sum", N1, addresses, SumMachine::new, RaftSettings.create(system));

      assertThatThrownBy(() -> await(group.propose(new Notify(system.ignoreRef()))))
          .hasCauseInstanceOf(CommandRefused.class)
          .hasMessageContaining("An ActorRef needs Pekko's remoting");
      assertThat(await(group.propose(new SumMachine.Add(1)))).isEqualTo(1);
    }
  }

  @Test
  @DisplayName("a node listens on its bind address, and keeps its advertised address")
  void bindAddress() throws Exception {
    var address = OnePortNodes.freeAddress();
    var port = FreePorts.next();
    try (var nodes = new OnePortNodes(directory, "")) {
      var system = nodes.start("n1", address, "pekko-raft.node.tcp.bind-port = " + port);

      assertThat(RaftNode.get(system).address()).isEqualTo(address);
      new Socket(InetAddress.getLoopbackAddress(), port).close();
    }
  }

  @Test
  @DisplayName("a node that cannot listen safely does not start, and the error names the setting")
  void refusals() throws Exception {
    var address = OnePortNodes.freeAddress();
    try (var nodes = new OnePortNodes(directory, "");
        var _ =
            new ServerSocket(
                address.getPort().orElseThrow(), 1, InetAddress.getLoopbackAddress())) {
      assertRefused(
          nodes.start("open", address, "pekko-raft.node.tcp.bind-hostname = 0.0.0.0"),
          "without mutual TLS",
          "pekko-raft.node.tcp.hostname and bind-hostname");
      assertRefused(nodes.start("taken", address, ""), "change pekko-raft.node.tcp.port");
    }
  }

  @Test
  @DisplayName("if a node cannot be reached at its port, the errors on both sides name that port")
  void closedPort() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1", "n2");
    var closed = addresses.get(N1);
    try (var nodes = new OnePortNodes(directory, "pekko-raft.client.timeout = 200ms")) {
      var groups = new ArrayList<RaftGroup>();
      addresses.forEach((id, address) -> {
        var settings = id.equals(N1) ? "pekko-raft.node.tcp.bind-port = " + FreePorts.next() : "";
        var system = nodes.start(id.value(), address, settings);
        groups.add(RaftGroup.of(system, "sum", addresses, RaftSettings.create(system)));
      });
      var port = "port " + closed.getPort().orElseThrow();

      awaitUntil(() ->
          RaftNode.get(nodes.system("n1"))
              .whyUnreachable(addresses.get(PeerId.of("n2")))
              .contains("does not connect back. Check that it can reach " + port));
      awaitUntil(() ->
          RaftNode.get(nodes.system("n2")).whyUnreachable(closed).contains("is running, because"));
      assertThatThrownBy(() -> await(groups.getLast().read(new SumMachine.Get())))
          .hasMessageContaining("cannot connect to " + port)
          .hasMessageNotContaining("accept-newcomers");
    }
  }

  private static void assertRefused(ActorSystem<?> system, String... texts) {
    assertThatThrownBy(() -> RaftNode.get(system)).hasMessageContainingAll(texts);
  }
}
