package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.SumMachine.Unhandled;
import io.pekkoraft.TestSettings;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.node.NodeTraffic;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests a plain group (a Raft group whose peers the application spawns itself) whose peers run on
 * separate real nodes. The simulation tests cover how the protocol handles faults.
 */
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

  private final NodeTraffic traffic = new NodeTraffic();
  @AutoClose private ConnectedNodes nodes;

  private void startNodes(String settings) {
    nodes = new ConnectedNodes(traffic.setup(), SETTINGS + settings, "p1", "p2", "p3");
  }

  private List<RaftGroup> startGroup(String settings) {
    startNodes(settings);
    return List.of(spawn("p1"), spawn("p2"), spawn("p3"));
  }

  private RaftGroup spawn(String id) {
    return spawn(PeerId.of(id), nodes.addresses());
  }

  private RaftGroup spawn(PeerId self, Map<PeerId, Address> addresses) {
    return spawn("sum", self, addresses);
  }

  private RaftGroup spawn(String name, PeerId self, Map<PeerId, Address> addresses) {
    var system = nodes.system(self.value());
    return RaftGroup.spawn(
        system, name, self, addresses, SumMachine::new, RaftSettings.create(system));
  }

  private static RaftGroup join(
      ActorSystem<?> system, PeerId self, Map<PeerId, Address> addresses) {
    return RaftGroup.join(
        system, "sum", self, addresses, SumMachine::new, RaftSettings.create(system));
  }

  @Test
  @FullTier
  @DisplayName(
      "every node accepts requests and administers the group, and each caller gets its own reply")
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
      assertThatThrownBy(() -> await(group.read(new Unhandled())))
          .hasCauseInstanceOf(RaftException.CommandFailed.class);
      assertThat(await(RaftClient.start(group).propose(new Add(0)))).isEqualTo(300);
      transferLeadership(group.admin());
      await(group.admin().takeSnapshot(P1, Duration.ofSeconds(30)));
    }
    for (var id : List.of("p1", "p2", "p3")) {
      assertThat(RaftNode.get(nodes.system(id)).counters().unknownSenders()).isZero();
    }
  }

  @Test
  @FullTier
  @DisplayName(
      "if the nodes accept newcomers, another node uses the group without a peer, and then joins"
          + " it; a peer that could not be spawned is not announced")
  void newcomer() throws Exception {
    var group = startGroup("pekko-raft.node.accept-newcomers = on").get(0);
    var founders = nodes.addresses();
    var client = nodes.start(PeerId.of("client"), FreePorts.next());
    var withoutPeer = RaftGroup.of(client, "sum", founders, RaftSettings.create(client));
    assertThat(await(withoutPeer.propose(new Add(1)))).isEqualTo(1);

    var system = nodes.start(P4, 0);
    var addresses = new HashMap<>(founders);
    var broken = PeerId.of("broken");
    addresses.put(broken, nodes.address("p4"));
    var failure = new IllegalStateException("simulated failure");
    assertThatThrownBy(() ->
            RaftGroup.join(
                system,
                "sum",
                broken,
                Map.copyOf(addresses),
                () -> {
                  throw failure;
                },
                RaftSettings.create(system)))
        .isSameAs(failure);

    addresses.put(P4, addresses.remove(broken));
    var newcomer = join(system, P4, addresses);
    awaitUntil(() -> group.admin().peers().contains(P4));
    assertThat(group.admin().peers()).doesNotContain(broken);
    var change = await(group.admin().members()).change().add(P4);
    assertThat(await(group.admin().changeMembership(change)).configuration().voters()).contains(P4);
    assertThat(await(newcomer.propose(new Add(1)))).isEqualTo(2);
  }

  @Test
  @FullTier
  @DisplayName(
      "a node answers stale reads from its own peer, also when the other nodes have stopped")
  void localReads() throws Exception {
    var group = startGroup("").get(2);
    var client = RaftClient.start(group);
    await(client.propose(new Add(7)));
    assertThat(await(group.read(new Get(), ReadConsistency.follower()))).isEqualTo(7);
    var stale = ReadConsistency.stale(Duration.ofHours(1));

    var requestsBefore = traffic.sent(ClientRequest.class);
    for (var i = 0; i < 30; i++) {
      assertThat(await(group.read(new Get(), stale))).isEqualTo(7);
    }
    assertThat(traffic.sent(ClientRequest.class)).isEqualTo(requestsBefore);

    nodes.stop("p1");
    nodes.stop("p2");
    awaitUntil(() -> await(group.admin().status(PeerId.of("p3"))).orElseThrow().leader().isEmpty());
    assertThat(await(group.read(new Get(), stale))).isEqualTo(7);
    assertThat(await(group.read(new Get(), ReadConsistency.atLeast(LogIndex.ZERO)))).isEqualTo(7);
    assertThat(await(client.read(new Get(), ReadConsistency.session()))).isEqualTo(7);
  }

  @Test
  @DisplayName("a group replaces a leader whose node stops, and that node can return")
  void stoppedNode() throws Exception {
    var groups = startGroup("");
    var admin = groups.get(0).admin();
    await(groups.get(0).propose(new Add(1)));
    awaitValue(
        () -> await(admin.status()).values(),
        all -> all.stream().filter(it -> it.leader().isPresent()).count() == 3);
    var leader = await(admin.leader()).orElseThrow().id();
    var other = groups.get(leader.equals(P1) ? 1 : 0);

    nodes.stop(leader.value());
    awaitUntil(
        () -> await(other.admin().leader()).filter(now -> !now.id().equals(leader)).isPresent());
    assertThat(await(other.propose(new Add(1)))).isEqualTo(2);

    nodes.start(leader, nodes.addresses().get(leader).getPort().orElseThrow());
    // The journal was in memory, so the peer has another incarnation and neither votes nor leads.
    assertThat(await(spawn(leader.value()).propose(new Add(1)))).isEqualTo(3);
  }

  @Test
  @FullTier
  @DisplayName("the heartbeats of many groups, and their replies, share messages")
  void coalescing() throws Exception {
    // Twice the wait, so that three of any seven groups with the same leader meet in a message.
    startNodes("pekko-raft.heartbeat-interval = 20ms");
    var coalescedReplies = new LongAdder();
    traffic.observe(message -> {
      if (message instanceof CoalescedMessages all
          && all.deliveries().stream().anyMatch(it -> it.message() instanceof AppendAccepted)) {
        coalescedReplies.increment();
      }
    });
    for (var i = 0; i < 21; i++) {
      for (var peer : nodes.addresses().keySet()) {
        spawn("sum-" + i, peer, nodes.addresses());
      }
    }

    awaitUntil(() -> coalescedReplies.sum() > 10);
  }

  @Test
  @FullTier
  @DisplayName(
      "spawn and join reject wrong addresses, an oversized limit and a second peer, and change"
          + " nothing")
  void refusedSpawn() throws Exception {
    startNodes("");
    var system = nodes.system("p1");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> spawn(P1, Map.of(P1, nodes.address("p2"))))
        .withMessageContaining("canonical");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> spawn(P1, Map.of(P4, nodes.address("p2"))))
        .withMessageContaining("nodes must contain self (p1), but contains only [p4]");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> join(system, P4, nodes.addresses()))
        .withMessage("nodes must contain self (p4), but contains only [p1, p2, p3].");
    var oversized = TestSettings.of(system, "proposals.max-command-size = 17 MiB");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> RaftGroup.spawn(system, "sum", P1, nodes.addresses(), SumMachine::new, oversized))
        .withMessageContaining("max-frame-size");

    var group = spawn("p1");
    awaitUntil(() -> await(group.admin().status(P1)).isPresent());
    var otherNodes = Map.of(P1, nodes.address("p1"));
    assertThatThrownBy(() -> spawn(P1, otherNodes)).hasMessageContaining("already running");
    assertThatThrownBy(() -> join(system, P1, otherNodes)).hasMessageContaining("already running");
    assertThat(RaftNode.get(system).nodeOf("sum", PeerId.of("p2"))).contains(nodes.address("p2"));
  }
}
