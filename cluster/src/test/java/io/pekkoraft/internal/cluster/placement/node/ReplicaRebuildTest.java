package io.pekkoraft.internal.cluster.placement.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.cluster.placement.plan.PlacementTable.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the snapshots of earlier rebuilds don't count as the data of a foreign group. */
class ReplicaRebuildTest {
  private static final PeerId PEER = PlacementTable.peerOn(1);

  @TempDir private Path directory;
  private ActorTestKit kit;
  private PeerSettings settings;

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString())));
    settings = PeerSettings.create(kit.system());
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private Recovered edit(Function<Recovered, List<PeerEvent>> edit) throws Exception {
    return await(PeerStorage.edit(kit.system(), GROUP, PEER, settings, edit));
  }

  private PeerEvent prepare(Recovered journal, long id) {
    return new ReplicaRebuild(kit.system(), GROUP, PEER, settings, GroupId.of(id))
        .prepare(journal, PlacementTable.create("cluster" + id), () -> null);
  }

  private void rebuild(long id) throws Exception {
    edit(journal -> List.of(prepare(journal, id)));
  }

  /** Commits the snapshot, but does not write to the journal. */
  private void interruptedRebuild(long id) throws Exception {
    prepare(edit(_ -> List.of()), id);
  }

  private Optional<GroupId> storedGroup() throws Exception {
    return edit(_ -> List.of()).identity().map(PeerIdentity::group);
  }

  @Test
  @DisplayName("an interrupted rebuild leaves the old replica readable, and can be repeated")
  void interrupted() throws Exception {
    rebuild(5);
    interruptedRebuild(7);
    assertThat(storedGroup()).contains(GroupId.of(5));

    interruptedRebuild(9);
    rebuild(9);

    assertThat(storedGroup()).contains(GroupId.of(9));
  }

  @Test
  @DisplayName("an interrupted rebuild can be repeated on a node that had no replica")
  void interruptedWithoutReplica() throws Exception {
    interruptedRebuild(7);
    assertThat(storedGroup()).isEmpty();

    rebuild(9);

    assertThat(storedGroup()).contains(GroupId.of(9));
  }

  @Test
  @DisplayName("a replica can be rebuilt several times without a start in between")
  void severalRebuilds() throws Exception {
    rebuild(5);
    rebuild(7);
    rebuild(9);

    assertThat(storedGroup()).contains(GroupId.of(9));
  }

  @Test
  @DisplayName("the snapshots of a rebuilt replica are foreign to an empty journal")
  void lostJournal() throws Exception {
    rebuild(5);
    rebuild(7);
    var snapshots = directory.resolve("snapshots");
    var elsewhere = Files.move(snapshots, directory.resolve("elsewhere"));
    await(PeerStorage.erase(kit.system(), GROUP, PEER, settings));
    Files.move(elsewhere, snapshots);

    assertThatThrownBy(this::storedGroup).hasMessageContaining("belongs to the group with id");
  }
}
