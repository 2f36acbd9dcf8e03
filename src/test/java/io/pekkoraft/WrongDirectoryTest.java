package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
  @DisplayName(
      "a peer refuses the data directory of another peer of its group, and the owner can still use"
          + " the directory afterwards")
  void refused() throws Exception {
    var settings =
        """
        pekko-raft {
          store.journal-plugin-id = "pekko-raft.journal"
          journal.dir = "%s"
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
      assertThatThrownBy(
              () ->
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
