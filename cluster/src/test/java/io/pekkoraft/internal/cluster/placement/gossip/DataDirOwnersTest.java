package io.pekkoraft.internal.cluster.placement.gossip;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DataDirOwnersTest {
  private final DataDirOwners owners = new DataDirOwners();

  private Optional<Address> ownerOfDataDir2(SampleNode... reached) {
    var directory = node(1).seeing(reached);
    return Optional.ofNullable(owners.update(directory, directory.others()).get(dataDir(2).id()))
        .map(NodeReport::address);
  }

  @Test
  @DisplayName("a second process gets a data directory only when the first is no longer reachable")
  void oneProcess() {
    ownerOfDataDir2(node(2));

    assertThat(ownerOfDataDir2(node(9).withDataDir(2), node(2))).contains(address(2));
    assertThat(ownerOfDataDir2(node(9).withDataDir(2))).contains(address(9));
  }

  @Test
  @DisplayName(
      "a process with a closed, emptied or foreign data directory does not own the data directory"
          + " of its address")
  void otherDataDir() {
    for (var other : List.of(node(2).closed(), node(2).withDataDir(9), node(2).foreign(3))) {
      ownerOfDataDir2(node(2));
      assertThat(ownerOfDataDir2(other)).isEmpty();
    }
  }
}
