package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.Slow;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a group with a journal or a directory that does not belong to the rest of its data. */
@Slow
class ForeignDataTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final String EMBEDDED = "";

  @TempDir private Path directory;
  private ActorTestKit kit;

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
      kit = null;
    }
  }

  private void start(String dataDir, String settings) throws Exception {
    stop();
    var data = Map.of("pekko-raft.data-dir", directory.resolve(dataDir).toString());
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(data)
                .withFallback(ConfigFactory.parseString(settings))
                .withFallback(ConfigFactory.load("long-timeouts.conf"))
                .resolve());
    if (settings.contains("jdbc")) {
      await(SchemaUtils.createIfNotExists(kit.system()));
    }
  }

  private String jdbc(String database) {
    return """
    include classpath("jdbc")
    pekko-persistence-jdbc.shared-databases.slick.db.url = "jdbc:h2:file:%s;DATABASE_TO_UPPER=false"
    """
        .formatted(directory.resolve(database));
  }

  private String snapshotsOf(String dataDir) {
    return "pekko-raft.snapshots.dir = \"" + directory.resolve(dataDir + "/snapshots") + "\"";
  }

  private void restoreInto(String dataDir) throws Exception {
    await(Backups.of(kit.system()).create(directory.resolve("backup")));
    stop();
    Backups.restore(
        directory.resolve("backup"),
        RestoreTarget.of(List.of(directory.resolve(dataDir))).withPeers(List.of(P1)));
  }

  private RaftGroup spawn() {
    return RaftGroup.spawn(kit.system(), "g", Set.of(P1), SumMachine::new);
  }

  private void add(long value, boolean withSnapshot) throws Exception {
    var group = spawn();
    await(group.propose(new Add(value)));
    if (withSnapshot) {
      await(group.admin().takeSnapshot(P1, Duration.ofSeconds(20)));
    }
  }

  private long sum() throws Exception {
    return await(spawn().read(new Get()));
  }

  /** Spawns the group, and returns why its peer has failed. */
  private String failure() throws Exception {
    var failures = kit.createTestProbe(RaftEvent.PeerFailed.class);
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.PeerFailed.class, failures.ref()));
    spawn();
    return failures.receiveMessage().description();
  }

  private List<Path> snapshots() throws IOException {
    stop();
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".snapshot")).sorted().toList();
    }
  }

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
