package io.pekkoraft.internal.cluster.placement.node;

import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.TABLE_ID;
import static io.pekkoraft.internal.cluster.placement.plan.SamplePlacement.dataDir;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.node.SavedPlacement.RemovedPeer;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how {@link SavedPlacement} keeps track of the peers that were moved away from a data
 * directory and whose data must still be deleted. The data directory under test has the number 1,
 * and initially holds the only replicas of two groups.
 */
class SavedPlacementTest {
  private static final RemovedPeer FIRST_PEER = new RemovedPeer("events-0", 1);

  @TempDir private Path directory;
  private SavedPlacement placement;
  private PlacementTable firstTable;

  @BeforeEach
  void saveFirstTable() {
    placement = readFromDisk();
    firstTable =
        PlacementTable.create(TABLE_ID)
            .withNewDataDir(new DataDir(placement.dataDirId(), "n1", "", 100, "", DataDirState.UP))
            .withNewDataDir(dataDir(2))
            .withGroup("events-0", new TreeSet<>(Set.of(1)))
            .withGroup("events-1", new TreeSet<>(Set.of(1)));
    placement.save(firstTable);
  }

  private SavedPlacement readFromDisk() {
    return new SavedPlacement(PlacementFiles.in(directory.resolve("placement").toString()));
  }

  private PlacementTable withFirstPeerMovedAway() {
    return firstTable.withGroup(FIRST_PEER.group(), new TreeSet<>(Set.of(2)));
  }

  @Test
  @DisplayName("a peer that was moved away still counts as removed after a restart")
  void remembersRemovedPeer() {
    placement.save(withFirstPeerMovedAway());

    assertThat(readFromDisk().removedPeers()).containsExactly(FIRST_PEER);
  }

  @Test
  @DisplayName("a peer that moves back before its data is deleted no longer counts as removed")
  void peerMovesBack() {
    placement.save(withFirstPeerMovedAway());

    placement.save(firstTable);

    assertThat(placement.removedPeers()).isEmpty();
  }

  @Test
  @DisplayName("the deletion of a peer is saved at once")
  void savesDeletionAtOnce() {
    placement.save(withFirstPeerMovedAway());

    placement.recordDeleted(FIRST_PEER);

    assertThat(readFromDisk().removedPeers()).isEmpty();
  }
}
