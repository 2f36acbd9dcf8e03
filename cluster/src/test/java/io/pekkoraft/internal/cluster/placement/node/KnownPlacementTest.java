package io.pekkoraft.internal.cluster.placement.node;

import static io.pekkoraft.internal.cluster.placement.gossip.SampleNode.node;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.address;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.recoveredTable;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.tableWithDataDirs;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class KnownPlacementTest {
  private static final PeerId S1 = PeerId.of("s1");
  private static final PeerId S4 = PeerId.of("s4");

  private final KnownPlacement known = new KnownPlacement();

  private static PlacementTable table() {
    return tableWithDataDirs(4)
        .withGroup("events-0", new TreeSet<>(Set.of(1, 2, 3)))
        .withGroup("events-1", new TreeSet<>(Set.of(1, 2, 3)))
        .withMoves(List.of(new Move("events-0", 1, 4)));
  }

  @Test
  @DisplayName("a peer is on the node that has opened its data directory")
  void locates() {
    known.update(
        Optional.of(table()), Map.of(dataDir(1).id(), node(1).report()), List.of(), Set.of());
    assertThat(known.of("events-0", S1)).contains(address(1));
    assertThat(known.of("events-0", PeerId.of("s3"))).isEmpty();
  }

  @Test
  @DisplayName("the peers of a group include the peer that a move adds")
  void peers() {
    known.update(
        Optional.of(table()), Map.of(dataDir(1).id(), node(1).report()), List.of(), Set.of());
    assertThat(known.peers("events-0")).contains(S1, S4).hasSize(4);
    assertThat(known.peers("events-1")).doesNotContain(S4).hasSize(3);
  }

  @Test
  @DisplayName(
      "a peer counts as moving during a move to or from its data directory, and while it is not in"
          + " the group")
  void moving() {
    known.update(
        Optional.of(table()), Map.of(dataDir(1).id(), node(1).report()), List.of(), Set.of());
    assertThat(known.isMoving("events-0", S1)).isTrue();
    assertThat(known.isMoving("events-0", S4)).isTrue();
    assertThat(known.isMoving("events-0", PeerId.of("s2"))).isFalse();
    assertThat(known.isMoving("events-1", S1)).isFalse();
    assertThat(known.isMoving("events-1", S4)).as("s4 is not in the group events-1").isTrue();
  }

  @Test
  @DisplayName("a recovered group needs no data directory that was given up for its quorum")
  void recoveredPeers() {
    known.update(Optional.of(recoveredTable()), Map.of(), List.of(), Set.of());

    assertThat(known.peers("g")).containsExactly(S1);
  }

  @Test
  @DisplayName("no message goes to a data directory that was given up, even if its node returns")
  void abandonedDataDir() {
    known.update(
        Optional.of(recoveredTable()),
        Map.of(dataDir(2).id(), node(2).report()),
        List.of(),
        Set.of());

    assertThat(known.of("g", PeerId.of("s2"))).isEmpty();
  }
}
