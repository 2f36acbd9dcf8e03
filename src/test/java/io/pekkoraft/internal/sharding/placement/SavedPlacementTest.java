package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.TABLE_ID;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.store;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import io.pekkoraft.internal.sharding.placement.SavedPlacement.RemovedPeer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store under test has the number 1. At first it has the only replicas of two groups. */
class SavedPlacementTest {
  private static final RemovedPeer FIRST_PEER = new RemovedPeer("Show-0", 1);
  private static final Move SECOND_MOVE = new Move("Show-1", 1, 2);

  @TempDir private Path directory;
  private SavedPlacement placement;
  private PlacementTable firstTable;

  @BeforeEach
  void saveFirstTable() {
    placement = readFromDisk();
    firstTable =
        PlacementTable.create(TABLE_ID)
            .withNewStore(new Store(placement.storeId(), "n1", "", 100, StoreState.UP))
            .withNewStore(store(2))
            .withGroup("Show-0", new TreeSet<>(Set.of(1)))
            .withGroup("Show-1", new TreeSet<>(Set.of(1)));
    placement.save(firstTable);
  }

  private SavedPlacement readFromDisk() {
    return new SavedPlacement(StoreFiles.in(directory.toString()));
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
  @DisplayName("while no replica moves, the deletion of a peer is saved at once")
  void savesDeletionAtOnce() {
    placement.save(withFirstPeerMovedAway());

    placement.recordDeleted(FIRST_PEER);

    assertThat(readFromDisk().removedPeers()).isEmpty();
  }

  @Test
  @DisplayName("while replicas move, the deletion of a peer is saved only with the next table")
  void savesDeletionWithNextTable() {
    var moving = withFirstPeerMovedAway().withMoves(List.of(SECOND_MOVE));
    placement.save(moving);

    placement.recordDeleted(FIRST_PEER);
    assertThat(placement.removedPeers()).isEmpty();
    assertThat(readFromDisk().removedPeers()).containsExactly(FIRST_PEER);

    placement.save(moving.withCancelled(SECOND_MOVE));
    assertThat(readFromDisk().removedPeers()).isEmpty();
  }
}
