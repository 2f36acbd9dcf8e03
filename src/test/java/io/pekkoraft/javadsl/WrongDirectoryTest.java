package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
@FourEventLoops
class WrongDirectoryTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  @TempDir private Path directory;

  private static RaftGroup spawn(
      ConnectedNodes nodes, PeerId self, Map<PeerId, Address> addresses) {
    var system = nodes.system(self.value());
    return RaftGroup.spawn(
        system, "sum", self, addresses, SumMachine::new, RaftSettings.create(system));
  }

  @Test
  @DisplayName("a node with a peer gets only explanations from another group with the same name")
  void otherGroupRefusesRequests() throws Exception {
    try (var nodes = new ConnectedNodes("pekko-raft.client.timeout = 20s", "p1", "p2")) {
      var first = spawn(nodes, P1, Map.of(P1, nodes.address("p1")));
      var second = spawn(nodes, P2, Map.of(P2, nodes.address("p2")));
      await(first.propose(new Add(1)));
      await(second.propose(new Add(2)));
      for (var id : List.of("p1", "p2")) {
        RaftNode.get(nodes.system(id)).useLocator("sum", PeerLocator.of(nodes.addresses()));
      }
      var client = RaftGroup.of(nodes.system("p2"), "sum", Set.of(P1, P2));
      awaitUntil(() -> await(client.admin().explain()).get(P1).role().isPresent());

      assertThat(await(client.admin().status())).containsOnlyKeys(P2);
      assertThatThrownBy(() -> await(client.admin().takeSnapshot(P1, Duration.ofSeconds(20))))
          .hasMessageContaining("belongs to another group with the name sum");
      // The client knows no leader yet, so it asks the peer with the lowest id first.
      assertThat(await(client.propose(new Add(10)))).isEqualTo(12);
    }
  }

  @Test
  @DisplayName(
      "a peer refuses the data directory of another peer of its group, and the owner can still use"
          + " the directory afterwards")
  void refused() throws Exception {
    var settings =
        """
        pekko-raft {
          wal.journal-plugin-id = "pekko-raft.local-journal"
          data-dir = "%s"
          client.timeout = 20s
        }
        """
            .formatted(directory);
    try (var nodes = new ConnectedNodes(settings, "p1")) {
      var initialAddresses = nodes.addresses();
      assertThat(await(spawn(nodes, P1, initialAddresses).propose(new Add(7)))).isEqualTo(7);
      nodes.stop("p1");

      var system = nodes.start(P2, FreePorts.next());
      assertThatThrownBy(() -> spawn(nodes, P2, nodes.addresses()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(directory.toString())
          .hasMessageContaining("belongs to peer p1");
      assertThatThrownBy(() ->
              RaftGroup.join(
                  system,
                  "sum",
                  P2,
                  nodes.addresses(),
                  SumMachine::new,
                  RaftSettings.create(system)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("belongs to peer p1");
      nodes.stop("p2");

      nodes.start(P1, initialAddresses.get(P1).getPort().orElseThrow());
      assertThat(await(spawn(nodes, P1, initialAddresses).read(new Get()))).isEqualTo(7);
    }
  }
}
