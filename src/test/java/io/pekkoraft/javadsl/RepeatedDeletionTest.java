package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.core.raft.persistence.PeerPersistence.persistenceId;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class RepeatedDeletionTest {
  @Test
  @DisplayName("a repeated deletion spares the data of another node's peer in shared storage")
  void sparesOtherNodes(@TempDir Path directory) throws Exception {
    var shared = directory.resolve("shared");
    var addresses = OnePortNodes.freeAddresses("p1", "p2");
    var p1 = PeerId.of("p1");
    try (var nodes = new OnePortNodes(directory, "pekko-raft.snapshots.dir = \"" + shared + "\"")) {
      var system = nodes.start("p1", addresses.get(p1), "");
      var settings = RaftSettings.create(system);
      var client = RaftGroup.of(system, "sum", addresses, settings);
      var group = RaftGroup.spawn(system, "sum", p1, addresses, SumMachine::new, settings);
      var ofOtherNode = Files.createDirectories(shared.resolve("sum/p2"));

      await(group.delete());
      await(group.delete());
      await(client.delete());

      assertThat(ofOtherNode).exists();
    }
  }

  @Test
  @DisplayName("a node that knows no addresses spares other nodes' peers in a shared journal")
  void sharedJournal(@TempDir Path directory) throws Exception {
    var plugin = PersistenceTestKitPlugin.PluginId();
    var journal =
        """
        %1$s.class = %2$s
        %1$s.replay-filter.mode = fail
        pekko-raft.wal.journal-plugin-id = %1$s
        """
            .formatted(plugin, PersistenceTestKitPlugin.class.getName());
    try (var nodes = new OnePortNodes(directory, journal)) {
      var system = nodes.start("p1", OnePortNodes.freeAddress(), "");
      var database = PersistenceTestKit.create(system);
      var peers = PeerId.setOf("p1", "p2");
      var group = RaftGroup.spawn(system, "sum", peers, SumMachine::new);
      await(group.propose(new SumMachine.Add(1)));
      await(group.stop());
      // Only the journal of p2 remains visible, as if that peer ran on another node.
      try (var files = Files.walk(directory)) {
        var ofP2 = files.filter(it -> it.endsWith("sum/p2")).findAny().orElseThrow();
        Files.move(ofP2, directory.resolve("other-node"));
      }

      await(RaftGroup.of(system, "sum", peers).delete());

      assertThat(database.persistedInStorage(persistenceId("sum", PeerId.of("p1")))).isEmpty();
      assertThat(database.persistedInStorage(persistenceId("sum", PeerId.of("p2")))).isNotEmpty();
    }
  }
}
