package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import java.nio.file.Files;
import java.nio.file.Path;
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
}
