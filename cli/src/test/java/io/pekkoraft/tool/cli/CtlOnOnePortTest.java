package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class CtlOnOnePortTest {
  @TempDir Path directory;

  private static RaftGroup spawn(
      OnePortNodes nodes, String name, PeerId id, Map<PeerId, Address> addresses) {
    var system = nodes.start(name, addresses.get(id), "");
    return RaftGroup.spawn(
        system, "sum", id, addresses, SumMachine::new, RaftSettings.create(system));
  }

  @Test
  @DisplayName("without remoting, ctl backs a group up, and replaces a node at a new address")
  void replacesNode() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1", "n2", "n3");
    var n3 = PeerId.of("n3");
    try (var nodes = new OnePortNodes(directory, "")) {
      var groups =
          addresses.keySet().stream().map(id -> spawn(nodes, id.value(), id, addresses)).toList();
      await(RaftClient.start(groups.getFirst()).propose(new SumMachine.Add(7)));
      var port = FreePorts.next();
      await(RaftManagement.bind(nodes.system("n1"), "127.0.0.1", port));
      var ctl = new String[] {"ctl", "-e", "http://127.0.0.1:" + port};

      assertThat(Shell.untilSuccess(() -> Shell.run(ctl, "status")).out()).contains("n1", "n3");
      Shell.run(ctl, "backup", directory.resolve("backup").toString()).exits(ExitCode.OK);

      nodes.stop("n3");
      Shell.untilSuccess(() -> Shell.run(ctl, "remove", "n3"));
      addresses.put(n3, OnePortNodes.freeAddress());
      var replacement = spawn(nodes, "empty", n3, addresses);
      var changed =
          Shell.untilSuccess(
              () -> Shell.run(ctl, "set-address", "n3", addresses.get(n3).toString()));
      assertThat(changed.out()).contains("have stored the new address of n3");
      Shell.untilSuccess(() -> Shell.run(ctl, "add", "n3"));

      awaitValue(
          () -> await(replacement.read(new SumMachine.Get()).exceptionally(_ -> 0L)),
          sum -> sum == 7);
      assertThat(await(replacement.admin().members()).configuration().voters()).contains(n3);
    }
  }
}
