package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Starts a restored group, or a node of the replicated journal, on another journal plugin. */
@FullTier
class ForeignJournalTest extends WithRestartedGroup {
  private void restoreInto(String dataDir) throws Exception {
    await(Backups.of(kit.system()).create(directory.resolve("backup")));
    stop();
    Backups.restore(
        directory.resolve("backup"),
        RestoreTarget.of(List.of(directory.resolve(dataDir))).withPeers(List.of(P1)));
  }

  @Test
  @DisplayName("a restored group continues on an empty database, and refuses its former database")
  void restore() throws Exception {
    start("data", jdbc("db"));
    add(42, false);
    restoreInto("restored");

    start("restored", jdbc("db"));
    assertThatThrownBy(this::spawn).hasMessageContaining("needs an empty database");

    start("restored", jdbc("empty"));
    add(1, false);
    start("restored", jdbc("empty"));
    assertThat(sum()).isEqualTo(43);
  }

  @Test
  @DisplayName("a node of the replicated journal does not start on another journal")
  void node() throws Exception {
    start("schema", jdbc("db"));
    var node =
        """
        include classpath("pekko-raft-persistence")
        pekko-raft.placement.allow-ephemeral-storage = on
        """;
    start("data", node);
    await(RaftStore.get(kit.system()).ready());

    assertThatThrownBy(() -> start("data", node + jdbc("db")))
        .hasStackTraceContaining("journal-plugin-id = \"pekko-raft.local-journal\"");
  }

  @Test
  @DisplayName("a restored log that a crash has left in the embedded journal too is never used")
  void interruptedMove() throws Exception {
    start("data", EMBEDDED);
    add(42, false);
    restoreInto("restored");
    var leftover = Files.createDirectory(directory.resolve("leftover"));
    try (var files = Files.list(directory.resolve("restored"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, leftover.resolve(file.getFileName()));
      }
    }
    start("restored", jdbc("db"));
    add(1, false);

    start("leftover", snapshotsOf("restored"));
    assertThatThrownBy(this::spawn).hasMessageContaining("journal-plugin-id = \"jdbc-journal\"");
    assertThat(WalExtension.hasEvents(kit.system(), "raft|g/p1")).isTrue();

    start("leftover", jdbc("db") + snapshotsOf("restored"));
    assertThat(sum()).isEqualTo(43);
    assertThat(WalExtension.hasEvents(kit.system(), "raft|g/p1")).isFalse();
  }
}
