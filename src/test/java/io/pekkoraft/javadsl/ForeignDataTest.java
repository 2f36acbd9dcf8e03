package io.pekkoraft.javadsl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import java.nio.file.Files;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Starts a group with a journal or a directory that does not belong to the rest of its data. */
@FullTier
class ForeignDataTest extends WithRestartedGroup {
  @Test
  @DisplayName("a group in the embedded journal does not start on an empty database")
  void embeddedToDatabase() throws Exception {
    start("data", EMBEDDED);
    add(42, true);
    var before = snapshots();

    start("data", jdbc("db"));
    assertThatThrownBy(this::spawn)
        .hasMessageContaining("journal-plugin-id = \"pekko-raft.local-journal\"");

    assertThat(snapshots()).isEqualTo(before);
    start("data", EMBEDDED);
    assertThat(sum()).isEqualTo(42);
  }

  @Test
  @DisplayName("a group in a database starts on no other journal, even if it has no snapshot")
  void databaseToOthers() throws Exception {
    start("data", jdbc("db"));
    add(42, false);

    start("data", EMBEDDED);
    assertThatThrownBy(this::spawn).hasMessageContaining("journal-plugin-id = \"jdbc-journal\"");
    start("data", jdbc("empty"));
    assertThat(failure()).contains("the database that this peer used before");

    start("data", jdbc("db"));
    assertThat(sum()).isEqualTo(42);
  }

  @Test
  @DisplayName("neither a new group nor an existing one starts on the snapshots of another group")
  void foreignSnapshots() throws Exception {
    start("other", EMBEDDED);
    add(7, false);
    start("data", EMBEDDED);
    add(42, true);
    var before = snapshots();
    var foreign = snapshotsOf("data");

    start("new", foreign);
    assertThatThrownBy(this::spawn).hasMessageContaining("belongs to the group with id");
    start("other", foreign);
    assertThat(failure()).contains("belongs to the group with id");

    assertThat(snapshots()).isEqualTo(before);
  }

  @Test
  @DisplayName("a start with a journal in memory leaves the snapshots of a durable group alone")
  void journalInMemory() throws Exception {
    start("data", EMBEDDED);
    add(42, true);

    start("data", "include classpath(\"in-memory\")");
    add(7, true);

    start("data", EMBEDDED);
    assertThat(sum()).isEqualTo(42);
  }

  @Test
  @DisplayName("peers with new ids do not found an empty group beside the stored one")
  void renamedPeers() throws Exception {
    start("data", EMBEDDED);
    add(42, false);

    start("data", EMBEDDED);
    assertThatThrownBy(() -> RaftGroup.spawn(kit.system(), "g", PeerId.setOf("a"), SumMachine::new))
        .hasMessageContaining("holds group g with the peers [p1]");
  }

  @Test
  @DisplayName("a new group does not start on snapshots whose headers can't be read")
  void unreadableSnapshots() throws Exception {
    start("data", EMBEDDED);
    add(42, true);
    var before = snapshots();
    for (var file : before) {
      Files.writeString(file, "damaged");
    }

    start("new", snapshotsOf("data"));
    assertThatThrownBy(this::spawn).hasMessageContainingAll(".snapshot", "move that directory");

    assertThat(snapshots()).isEqualTo(before);
  }
}
