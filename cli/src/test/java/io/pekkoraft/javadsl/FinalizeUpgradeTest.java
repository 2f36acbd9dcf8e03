package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_4_0;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_5_0;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the groups, the data directory and the backups of a node get the new format. */
@FullTier
class FinalizeUpgradeTest {
  @TempDir Path directory;

  @Test
  @DisplayName("a directory that has no data yet starts its groups finalized, also after a restart")
  void newNode() throws Exception {
    FormatMarker.checkOrCreate(directory.resolve("data"));
    assertThat(marker()).isEqualTo(OF_0_4_0);

    try (var systems = new PersistenceSystems(directory)) {
      var system = systems.start("data", "");
      var group = spawn(system, "sum");

      assertThat(activeIn(group)).isEqualTo(OF_0_5_0);
      assertThat(marker()).isEqualTo(OF_0_5_0);

      await(group.delete()); // The log of the replacement does not begin at index 1.
      assertThat(activeIn(spawn(system, "sum"))).isEqualTo(OF_0_5_0);
    }
  }

  @Test
  @DisplayName("on a node with old data, nothing has the new format until ctl finalizes all of it")
  void upgradedNode() throws Exception {
    FormatMarker.raise(directory.resolve("data"), OF_0_4_0);
    try (var systems = new PersistenceSystems(directory)) {
      var system = systems.start("data", "");
      var group = spawn(system, "sum");
      await(RaftStore.get(system).ready());
      var events = RaftStore.get(system).groups().getFirst();
      var port = await(RaftManagement.bind(system, "127.0.0.1", 0)).localAddress().getPort();
      var url = "http://127.0.0.1:" + port;

      assertThat(Shell.run("ctl", "-e", url, "upgrade").exits(0).out())
          .contains("Format version 9 is active", "activates version 10")
          .containsPattern("sum +9 +p1 +up to 10");
      assertThat(activeIn(events)).isEqualTo(OF_0_4_0);
      assertThat(backupFormat(system, "before")).isEqualTo(OF_0_4_0);
      assertThat(marker()).isEqualTo(OF_0_4_0);

      assertThat(Shell.run("ctl", "-e", url, "upgrade", "finalize").exits(0).out())
          .contains("Format version 10 is active", "There is nothing to finalize");
      assertThat(activeIn(group)).isEqualTo(OF_0_5_0);
      awaitValue(() -> activeIn(events), active -> active == OF_0_5_0);
      assertThat(activeIn(spawn(system, "later"))).isEqualTo(OF_0_5_0);
      assertThat(marker()).isEqualTo(OF_0_5_0);
    }
  }

  @Test
  @DisplayName("finalizing one plain group marks its directory and its backups")
  void plainGroup() throws Exception {
    FormatMarker.raise(directory.resolve("data"), OF_0_4_0);
    try (var systems = new PersistenceSystems(directory)) {
      var system = systems.start("data", "");
      var group = spawn(system, "sum");
      assertThat(backupFormat(system, "before")).isEqualTo(OF_0_4_0);

      await(group.admin().finalizeUpgrade());

      assertThat(marker()).isEqualTo(OF_0_5_0);
      assertThat(backupFormat(system, "after")).isEqualTo(OF_0_5_0);
    }
  }

  private static RaftGroup spawn(ActorSystem<?> system, String name) throws Exception {
    var group = RaftGroup.spawn(system, name, PeerId.setOf("p1"), SumMachine::new);
    await(group.propose(new SumMachine.Add(1)));
    return group;
  }

  private static int activeIn(RaftGroup group) throws Exception {
    return await(group.admin().formatStatus()).active();
  }

  private int marker() {
    return FormatMarker.check(directory.resolve("data")).orElseThrow().version();
  }

  private int backupFormat(ActorSystem<?> system, String name) throws Exception {
    await(Backups.of(system).create(directory.resolve(name)));
    return BackupDirectory.open(directory.resolve(name)).format();
  }
}
