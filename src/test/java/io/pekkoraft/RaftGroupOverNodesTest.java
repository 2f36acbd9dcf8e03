package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.SumMachine.Unhandled;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.transport.PeerLocator;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.settings.RaftSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
@FourEventLoops
class RaftGroupOverNodesTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P4 = PeerId.of("p4");

  /**
   * Long timeouts, because nodes need time to connect, and a leadership transfer must end within an
   * election timeout.
   */
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 10s
        node.unreachable-after = 3s
        client.timeout = 20s
      }
      """;

  private ConnectedNodes nodes;

  @AfterEach
  void stopNodes() {
    nodes.close();
  }

  private void startNodes(String settings) {
    nodes = new ConnectedNodes(SETTINGS + settings, "p1", "p2", "p3");
  }

  private List<RaftGroup> startGroup(String settings) {
    startNodes(settings);
    return List.of(spawn("p1"), spawn("p2"), spawn("p3"));
  }

  private RaftGroup spawn(String id) {
    return spawn(PeerId.of(id), nodes.addresses());
  }

  private RaftGroup spawn(PeerId self, Map<PeerId, Address> addresses) {
    var system = nodes.system(self.value());
    return RaftGroup.spawn(
        system, "sum", self, addresses, SumMachine::new, RaftSettings.create(system));
  }

  @Test
  @DisplayName("every node accepts requests, and each caller gets its own reply")
  void anyNode() throws Exception {
    startNodes("");
    // The first peer may send messages before the last one is spawned, so each node has to know
    // the senders by then.
    for (var id : List.of("p1", "p2", "p3")) {
      RaftNode.get(nodes.system(id)).useLocator("sum", PeerLocator.of(nodes.addresses()));
    }
    var groups = List.of(spawn("p1"), spawn("p2"), spawn("p3"));

    var replies = new ArrayList<CompletionStage<Long>>();
    for (var i = 0; i < 300; i++) {
      replies.add(groups.get(i % 3).propose(new Add(1)));
    }
    var sums = new ArrayList<Long>();
    for (var reply : replies) {
      sums.add(await(reply));
    }

    assertThat(sums)
        .containsExactlyInAnyOrderElementsOf(
            IntStream.rangeClosed(1, 300).mapToObj(i -> (long) i).toList());
    for (var group : groups) {
      assertThat(await(group.read(new Get()))).isEqualTo(300);
      assertThat(await(group.read(new Get(), ReadConsistency.follower()))).isEqualTo(300);
      assertThat(await(group.admin().status())).hasSize(3);
      assertThat(await(group.admin().explain()))
          .hasSize(3)
          .allSatisfy((id, explanation) -> assertThat(explanation.role()).isPresent());
      assertThat(await(group.admin().members()).configuration().peers()).hasSize(3);
    }
    for (var id : List.of("p1", "p2", "p3")) {
      assertThat(RaftNode.get(nodes.system(id)).counters().unknownSenders()).isZero();
    }
  }

  @Test
  @DisplayName("an exception keeps its type when it is sent to another node")
  void exceptionType() throws Exception {
    var groups = startGroup("");
    await(groups.get(0).propose(new Add(1)));

    for (var group : groups) {
      assertThatThrownBy(() -> await(group.read(new Unhandled())))
          .hasCauseInstanceOf(RaftException.CommandFailed.class);
    }
  }

  @Test
  @DisplayName("an operator can transfer leadership and take snapshots of peers on other nodes")
  void remoteAdministration() throws Exception {
    var groups = startGroup("");
    await(groups.get(0).propose(new Add(1)));
    awaitUntil(() -> await(groups.get(0).admin().leader()).isPresent());
    var leader = await(groups.get(0).admin().leader()).orElseThrow().id();
    var successor =
        groups.get(0).admin().peers().stream().filter(p -> !p.equals(leader)).findFirst().get();

    assertThat(Transfers.untilSuccess(() -> groups.get(1).admin().transferLeadership(successor)))
        .isEqualTo(successor);
    assertThat(await(groups.get(2).propose(new Add(1)))).isEqualTo(2);
    for (var peer : groups.get(0).admin().peers()) {
      assertThat(
              await(groups.get(0).admin().takeSnapshot(peer, Duration.ofSeconds(30)))
                  .index()
                  .value())
          .isPositive();
    }
  }

  @Test
  @DisplayName("commands of clients on all nodes take effect once while leaders change")
  void clientsDuringLeaderChanges() throws Exception {
    var groups = startGroup("");
    var clients =
        List.of("p1", "p2", "p3").stream()
            .map(id -> RaftClient.start(nodes.system(id), "sum", groups.get(0).admin().peers()))
            .toList();

    var replies = new ArrayList<CompletionStage<Long>>();
    for (var round = 0; round < 4; round++) {
      for (var i = 0; i < 30; i++) {
        replies.add(clients.get(i % 3).propose(new Add(1)));
      }
      transferLeadership(groups.get(round % 3).admin());
    }

    for (var reply : replies) {
      await(reply);
    }
    assertThat(await(clients.get(1).read(new Get()))).isEqualTo(120);
  }

  @Test
  @DisplayName("a group works without a stopped node, which can return under its old address")
  void restartedNode() throws Exception {
    var groups = startGroup("");
    await(groups.get(0).propose(new Add(1)));
    var port = nodes.address("p1").getPort().orElseThrow();

    nodes.stop("p1");
    assertThat(await(groups.get(1).propose(new Add(1)))).isEqualTo(2);
    assertThat(await(groups.get(2).propose(new Add(1)))).isEqualTo(3);

    nodes.start(P1, (int) port);
    // The journal was in memory, so p1 has another incarnation and neither votes nor leads.
    var restarted = spawn("p1");
    assertThat(await(restarted.propose(new Add(1)))).isEqualTo(4);
    assertThat(await(restarted.read(new Get()))).isEqualTo(4);
  }

  @Test
  @DisplayName("a node with an unknown address can join, if the other nodes accept newcomers")
  void joins() throws Exception {
    var group = startGroup("pekko-raft.node.accept-newcomers = on").get(0);
    await(group.propose(new Add(1)));

    var system = nodes.start(P4, 0);
    var newcomer =
        RaftGroup.join(
            system, "sum", P4, nodes.addresses(), SumMachine::new, RaftSettings.create(system));
    awaitUntil(() -> group.admin().peers().contains(P4));
    var members = await(group.admin().members());
    var changed = await(group.admin().changeMembership(members.change().add(P4)));

    assertThat(changed.configuration().voters()).contains(P4);
    assertThat(await(newcomer.propose(new Add(1)))).isEqualTo(2);
  }

  @Test
  @DisplayName("a peer that could not be spawned is not announced to the other nodes")
  void failedJoin() throws Exception {
    var group = startGroup("pekko-raft.node.accept-newcomers = on").get(0);
    var system = nodes.start(P4, FreePorts.next());
    var settings = RaftSettings.create(system);
    var failure = new IllegalStateException("simulated failure");
    assertThatThrownBy(
            () ->
                RaftGroup.join(
                    system,
                    "sum",
                    P4,
                    nodes.addresses(),
                    () -> {
                      throw failure;
                    },
                    settings))
        .isSameAs(failure);
    var p5 = PeerId.of("p5");
    var addresses = new LinkedHashMap<>(nodes.addresses());
    addresses.put(p5, nodes.address("p4"));

    RaftGroup.join(system, "sum", p5, addresses, SumMachine::new, settings);

    awaitUntil(() -> group.admin().peers().contains(p5));
    assertThat(group.admin().peers()).doesNotContain(P4);
  }

  @Test
  @DisplayName("a node without a peer can use the group, if the other nodes accept newcomers")
  void withoutPeer() throws Exception {
    startGroup("pekko-raft.node.accept-newcomers = on");
    var peers = nodes.addresses();

    var system = nodes.start(PeerId.of("client"), FreePorts.next());
    var group = RaftGroup.of(system, "sum", peers, RaftSettings.create(system));
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    assertThat(group.admin().peers()).isEqualTo(peers.keySet());
  }

  @Test
  @DisplayName(
      "a quiescent group of several nodes elects a new leader when its leader's node stops")
  void quiescent() throws Exception {
    var groups = startGroup("pekko-raft.quiescence.after = 300ms");
    var groupOnP1 = groups.get(0);
    await(groupOnP1.propose(new Add(1)));
    awaitUntil(
        () ->
            await(groupOnP1.admin().status()).values().stream()
                    .filter(RaftStatus::quiescent)
                    .count()
                == 3);

    var leader = await(groupOnP1.admin().leader()).orElseThrow().id();
    var groupOnFollower = groups.get(leader.value().equals("p3") ? 1 : 2);

    nodes.stop(leader.value());
    awaitUntil(
        () ->
            await(groupOnFollower.admin().leader())
                .filter(now -> !now.id().equals(leader))
                .isPresent());
    assertThat(await(groupOnFollower.propose(new Add(1)))).isEqualTo(2);
  }

  @Test
  @DisplayName("a founder refuses requests until the other founders are running")
  void singleFounder() throws Exception {
    startNodes("");
    var system = nodes.system("p1");
    var group = spawn("p1");
    var impatient =
        RaftGroup.of(
            system,
            "sum",
            nodes.addresses(),
            TestSettings.of(system, "client { timeout = 100ms, start-timeout = 1ms }"));
    awaitUntil(() -> await(group.admin().status(P1)).isPresent());

    assertThatThrownBy(() -> await(impatient.propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.NotLeader.class);

    spawn("p2");
    spawn("p3");
    awaitUntil(() -> await(group.admin().leader()).isPresent());
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName("a refused second spawn or join does not change the nodes of the running group")
  void refusedSpawnKeepsNodes() throws Exception {
    startNodes("");
    var group = spawn("p1");
    awaitUntil(() -> await(group.admin().status(P1)).isPresent());
    var system = nodes.system("p1");
    var settings = RaftSettings.create(system);
    var otherNodes = Map.of(P1, nodes.address("p1"));

    assertThatThrownBy(() -> spawn(P1, otherNodes)).hasMessageContaining("already running");
    assertThatThrownBy(
            () -> RaftGroup.join(system, "sum", P1, otherNodes, SumMachine::new, settings))
        .hasMessageContaining("already running");

    assertThat(RaftNode.get(system).nodeOf("sum", PeerId.of("p2"))).contains(nodes.address("p2"));
  }

  @Test
  @DisplayName("spawn and join reject a missing or wrong address of the local peer")
  void invalidAddresses() {
    startNodes("");
    var wrongAddresses = new LinkedHashMap<>(nodes.addresses());
    wrongAddresses.put(P1, nodes.address("p2"));
    assertThatThrownBy(() -> spawn(P1, wrongAddresses))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("canonical");
    assertThatThrownBy(() -> spawn(P1, Map.of(PeerId.of("p2"), nodes.address("p2"))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("nodes must contain self (p1), but contains only [p2]");
    var system = nodes.system("p1");
    assertThatThrownBy(
            () ->
                RaftGroup.join(
                    system,
                    "sum",
                    P4,
                    nodes.addresses(),
                    SumMachine::new,
                    RaftSettings.create(system)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("nodes must contain self (p4), but contains only [p1, p2, p3].");
  }

  @Test
  @DisplayName("spawn rejects a maximum command size above the maximum frame size of 16 MiB")
  void commandLargerThanFrame() {
    startNodes("");
    var system = nodes.system("p1");
    var oversizedCommands = TestSettings.of(system, "proposals.max-command-size = 17 MiB");
    assertThatThrownBy(
            () ->
                RaftGroup.spawn(
                    system, "sum", P1, nodes.addresses(), SumMachine::new, oversizedCommands))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("max-frame-size");
  }
}
