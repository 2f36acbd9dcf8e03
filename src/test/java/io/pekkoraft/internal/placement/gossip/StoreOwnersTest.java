package io.pekkoraft.internal.placement.gossip;

import static io.pekkoraft.internal.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.placement.plan.SamplePlacement.store;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StoreOwnersTest {
  private final StoreOwners owners = new StoreOwners();

  private Optional<Address> ownerOfStore2(SampleNode... reached) {
    var directory = node(1).seeing(reached);
    return Optional.ofNullable(owners.update(directory, directory.others()).get(store(2).id()))
        .map(NodeReport::address);
  }

  @Test
  @DisplayName("a second process gets a store only when the first is no longer reachable")
  void oneProcess() {
    ownerOfStore2(node(2));

    assertThat(ownerOfStore2(node(9).withStore(2), node(2))).contains(address(2));
    assertThat(ownerOfStore2(node(9).withStore(2))).contains(address(9));
  }

  @Test
  @DisplayName(
      "a process with a closed, emptied or foreign store does not own the store of its address")
  void otherStore() {
    for (var other : List.of(node(2).closed(), node(2).withStore(9), node(2).foreign(3))) {
      ownerOfStore2(node(2));
      assertThat(ownerOfStore2(other)).isEmpty();
    }
  }
}
