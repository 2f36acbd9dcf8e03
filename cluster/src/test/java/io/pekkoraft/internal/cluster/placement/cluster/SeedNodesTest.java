package io.pekkoraft.internal.cluster.placement.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SeedNodesTest {
  private static final String N1 = "pekko://shop@10.0.0.1:7400";
  private static final String N2 = "pekko://shop@10.0.0.2:7400";
  private static final Address SELF = new Address("pekko", "shop", "10.0.0.1", 7400);

  @Test
  @DisplayName("a node that is still its own only seed node after growth names the seed nodes")
  void warnsAfterGrowth() {
    var other = new Address("pekko", "shop", "127.0.0.2", 7400);
    var both = List.of(SELF, other);

    assertThat(SeedNodes.warningAfterGrowth(List.of(SELF), SELF, both).orElseThrow())
        .contains("pekko.cluster.seed-nodes", other.toString());
    assertThat(SeedNodes.warningAfterGrowth(both, SELF, both)).isEmpty();
    assertThat(SeedNodes.warningAfterGrowth(List.of(), SELF, both)).isEmpty();
    assertThat(SeedNodes.warningAfterGrowth(List.of(SELF), SELF, List.of(other)))
        .as("a single node whose address has changed")
        .isEmpty();
  }

  @Test
  @DisplayName(
      "a node that is its own only seed node is refused, because it would not find the others")
  void refusesOnlyItself() {
    for (var seeds : List.of(List.of(N1), List.of(N1, N1))) {
      assertThatThrownBy(() -> SeedNodes.requireOtherSeedNode(seeds, SELF, 3))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("pekko.cluster.seed-nodes")
          .hasMessageContaining(N1);
    }
  }

  @Test
  @DisplayName(
      "the seed nodes are accepted if they include another node, if there are none, or if groups"
          + " have only one replica")
  void acceptsOtherSeedNodes() {
    assertThatCode(
            () -> {
              SeedNodes.requireOtherSeedNode(List.of(N1, N2), SELF, 3);
              SeedNodes.requireOtherSeedNode(List.of(N2), SELF, 3);
              SeedNodes.requireOtherSeedNode(List.of(N1), SELF, 1);
              SeedNodes.requireOtherSeedNode(List.of(), SELF, 3);
            })
        .doesNotThrowAnyException();
  }

  @Test
  @DisplayName("a node without a disk is refused as the first seed node, but not as a later one")
  void firstSeedNeedsDisk() {
    for (var seeds : List.of(List.of(N1), List.of(N1, N2))) {
      assertThatThrownBy(() -> SeedNodes.requireDiskOnFirstSeed(seeds, SELF, false))
          .hasMessageContaining("pekko.cluster.seed-nodes = [");
    }
    assertThatCode(
            () -> {
              SeedNodes.requireDiskOnFirstSeed(List.of(N1, N2), SELF, true);
              SeedNodes.requireDiskOnFirstSeed(List.of(N2, N1), SELF, false);
              SeedNodes.requireDiskOnFirstSeed(List.of(), SELF, false);
            })
        .doesNotThrowAnyException();
  }
}
