package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.Sha256;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.StoreDamage;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests backup and restore as the user guide describes them, on one application with persistent
 * actors and a plain group (a Raft group whose peers the application spawns itself).
 */
@FullTier
class BackupAndRestoreTest {
  private static final String TOKEN = "a-token-for-this-test";
  private static final Set<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");
  private static final String SETTINGS =
      """
      include "long-timeouts"
      pekko-raft.election-timeout { min = 300ms, max = 600ms }
      pekko-raft.heartbeat-interval = 50ms
      """;

  @TempDir static Path shared;
  @TempDir Path directory;

  @AutoClose private static PersistenceSystems systems;
  private static ActorSystem<Void> source;
  private static String endpoint;
  private static Path backup;
  private static Shell.Outcome made;
  private static Offset withinBackup;
  private static Offset afterBackup;

  @BeforeAll
  static void backUp() throws Exception {
    systems = new PersistenceSystems(shared, 3);
    source = systems.start("source", SETTINGS + "pekko-raft.http.admin-token = " + TOKEN);
    var binding = await(RaftManagement.bind(source, "127.0.0.1", 0));
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
    await(RaftGroup.spawn(source, "sum", PEERS, SumMachine::new).propose(new SumMachine.Add(42)));
    await(Notebook.write(source, "Note|1", "a", ".", "b"));
    withinBackup = last(notesAfter(source, Offset.noOffset()));
    await(Notebook.write(source, "Note|700", "c"));

    backup = shared.resolve("backup");
    made = ctlBackup(backup, "--token", TOKEN, "--progress").exits(0);

    await(Notebook.write(source, "Note|1", "lost"));
    afterBackup = last(notesAfter(source, withinBackup));
  }

  private static Shell.Outcome ctlBackup(Path target, String... options) {
    var command = Stream.of("ctl", "backup", target.toString(), "-e", endpoint);
    return Shell.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private static Shell.Outcome restore(Path from, Object... arguments) {
    return Shell.run(
        Stream.concat(Stream.of("backup", "restore", from), Stream.of(arguments))
            .map(Object::toString)
            .toArray(String[]::new));
  }

  private static List<EventEnvelope> notesAfter(ActorSystem<?> system, Offset offset)
      throws Exception {
    return await(
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
            .currentEventsByTag("notes", offset)
            .runWith(Sink.seq(), system));
  }

  private static Offset last(List<EventEnvelope> envelopes) {
    return envelopes.get(envelopes.size() - 1).offset();
  }

  @Test
  @DisplayName("ctl backup shows its progress, verify accepts the result, and the node knows of it")
  void madeAndVerified() {
    assertThat(made.err()).contains("100 %");
    assertThat(made.out()).contains("is complete: 3 event groups, group sum as of");
    assertThat(Shell.run("backup", "verify", backup.toString()).exits(0).out())
        .contains("is intact");
    assertThat(RaftStore.get(source).backups().last()).contains(Backups.verify(backup));
  }

  @Test
  @DisplayName("a backup needs the admin token, and a directory without data")
  void backupRefused() throws IOException {
    assertThat(ctlBackup(directory.resolve("new/backup")).exits(1).err()).contains("admin token");
    assertThat(directory).isEmptyDirectory();

    Files.writeString(directory.resolve("manifest.json"), "mine");
    assertThat(ctlBackup(directory, "--token", TOKEN).exits(1).err()).contains("has data");
    assertThat(directory.resolve("manifest.json")).hasContent("mine");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  @DisplayName("with fewer or more groups, entities recover, and queries continue at their offsets")
  void otherGroups(int groups) throws Exception {
    var name = "groups-" + groups;
    var setting = "pekko-raft.event-store.groups = " + groups;
    assertThat(restore(backup, shared.resolve(name), "--groups", groups).exits(0).out())
        .contains(setting);

    var system = systems.start(name, SETTINGS + setting);
    assertThat(await(Notebook.write(system, "Note|700", "d"))).isEqualTo("cd");
    assertThat(notesAfter(system, withinBackup))
        .extracting(EventEnvelope::event)
        .containsExactly("C", "D");
    assertThat(notesAfter(system, Offset.noOffset()).subList(0, 4))
        .isEqualTo(notesAfter(source, Offset.noOffset()).subList(0, 4));
    assertThatThrownBy(() -> notesAfter(system, afterBackup))
        .hasMessageContaining("can't continue");
    PersistenceSystems.stop(system);
    Shell.run("journal", "verify", shared.resolve(name).toString()).exits(0);
  }

  @Test
  @DisplayName("a cancelled backup deletes its files")
  void cancelled() throws Exception {
    var target = directory.resolve("backup");
    var running = new CompletableFuture<CompletableFuture<BackupInfo>>();
    running.complete(
        RaftStore.get(source)
            .backups()
            .create(target, 1 << 20, step -> running.join().cancel(true)));

    awaitUntil(() -> running.join().isCancelled() && Files.notExists(target));
  }

  @Test
  @DisplayName(
      "after a restore, a query continues from its offset, and refuses one after the backup")
  void offsets() throws Exception {
    assertThat(restore(backup, shared.resolve("same")).exits(0).out())
        .contains("without Pekko Cluster", "replicas = 1", "Projections continue");
    var system = systems.start("same", SETTINGS);
    var sum = RaftGroup.spawn(system, "sum", PEERS, SumMachine::new);

    assertThat(await(Notebook.write(system, "Note|1", "d"))).isEqualTo("a.bd");
    assertThat(await(sum.propose(new SumMachine.Add(1)))).isEqualTo(43);
    assertThat(notesAfter(system, withinBackup))
        .extracting(EventEnvelope::event)
        .containsExactlyInAnyOrder("C", "D");
    assertThatThrownBy(() -> notesAfter(system, afterBackup))
        .hasMessageContaining("can't continue");
    PersistenceSystems.stop(system);
    Shell.run("journal", "verify", shared.resolve("same").toString()).exits(0);
  }

  @Test
  @DisplayName("with --nodes, a node restores its own directory, and writes nothing to the backup")
  void ownDirectory() throws Exception {
    var data = shared.resolve("own");
    var files = filesOfBackup();
    assertThat(restore(backup, data, "--nodes", 1, "--node", "n1").exits(2).err())
        .contains("needs --coordination");
    assertThat(restore(backup, data, "--follow").exits(2).err()).contains("needs an archive");

    restore(backup, data, "--nodes", 1, "--node", "n1", "--coordination", directory).exits(0);

    var system = systems.start("own", SETTINGS);
    var sum = RaftGroup.spawn(system, "sum", PEERS, SumMachine::new);
    assertThat(await(Notebook.write(system, "Note|1", "d"))).isEqualTo("a.bd");
    assertThat(await(sum.read(new SumMachine.Get()))).isEqualTo(42);
    assertThat(filesOfBackup()).isEqualTo(files);
    PersistenceSystems.stop(system);
  }

  @Test
  @DisplayName("plain groups can get other peers")
  void otherPeers() throws Exception {
    restore(backup, shared.resolve("other"), "--replicas", 1, "--peers", "x").exits(0);
    var system = systems.start("other", SETTINGS + "pekko-raft.placement { replicas = 1 }");
    assertThat(JournalNode.get(system).store().groups()).hasSize(3);
    var sum = RaftGroup.spawn(system, "sum", PeerId.setOf("x"), SumMachine::new);
    assertThat(await(sum.read(new SumMachine.Get()))).isEqualTo(42);
    await(Notebook.write(system, "Note|1", "d"));
    assertThatThrownBy(() -> notesAfter(system, afterBackup))
        .hasMessageContaining("can't continue");
    assertThat(notesAfter(system, withinBackup))
        .extracting(EventEnvelope::event)
        .containsExactly("C", "D");
    assertThat(notesAfter(system, Offset.noOffset()))
        .extracting(EventEnvelope::event)
        .containsExactly("A", ".", "B", "C", "D");
    PersistenceSystems.stop(system);
  }

  @Test
  @DisplayName("an offset that a restore has discarded stays refused after a second one")
  void repeatedRestore() throws Exception {
    var discarded = new ArrayList<Offset>();
    restore(backup, shared.resolve("abandoned")).exits(0);
    var abandoned = systems.start("abandoned", SETTINGS);
    for (var group = 0; group < 3; group++) {
      await(Notebook.write(abandoned, TestEvents.idInGroup("Note", group, 3), "lost"));
      discarded.add(last(notesAfter(abandoned, withinBackup)));
    }
    PersistenceSystems.stop(abandoned);
    restore(backup, shared.resolve("first")).exits(0);
    var first = systems.start("first", SETTINGS);
    await(Notebook.write(first, "Note|1", "d"));
    var kept = last(notesAfter(first, withinBackup));
    await(RaftStore.get(first).backups().withoutGroups(Set.of("sum")).create(directory));
    PersistenceSystems.stop(first);

    restore(directory, shared.resolve("second")).exits(0);
    var second = systems.start("second", SETTINGS);
    await(Notebook.write(second, "Note|1", "e"));

    for (var offset : discarded) {
      assertThatThrownBy(() -> notesAfter(second, offset)).hasMessageContaining("can't continue");
    }
    assertThat(notesAfter(second, kept)).extracting(EventEnvelope::event).containsExactly("E");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  @DisplayName(
      "each restored group continues above the offsets of all groups, whatever the clocks say")
  void ceilings(int count) {
    restore(backup, directory, "--groups", count).exits(0);

    var groups = StoreDamage.readAll(directory, WriterHandover::read);
    var highest = groups.stream().mapToLong(WriterHandover::lastOffset).max().orElseThrow();
    assertThat(groups)
        .hasSize(count)
        .allMatch(
            group -> group.ceiling() >= highest && group.ceiling() == groups.get(0).ceiling());
  }

  @Test
  @DisplayName(
      "a restored cluster begins above the discarded offsets, also if they are a day ahead")
  void discardedWithLead() throws Exception {
    var ahead = systems.start("ahead", SETTINGS);
    await(Node.get(ahead).ready());
    LogicalClock.get(ahead).observe(Offsets.at(EpochMicros.now() + 86_400_000_000L));
    await(Notebook.write(ahead, "Note|1", "a"));
    await(RaftStore.get(ahead).backups().create(directory.resolve("backup")));
    await(Notebook.write(ahead, "Note|1", "lost"));
    var discarded = (Sequence) last(notesAfter(ahead, Offset.noOffset()));
    PersistenceSystems.stop(ahead);

    restore(directory.resolve("backup"), directory.resolve("data")).exits(0);

    assertThat(StoreDamage.readAll(directory.resolve("data"), WriterHandover::read))
        .allMatch(group -> group.ceiling() > discarded.value());
  }

  private enum Damage {
    FLIPPED_BIT,
    TRUNCATED,
    MISSING;

    void applyTo(Path file) throws IOException {
      var bytes = Files.readAllBytes(file);
      if (this == MISSING) {
        Files.delete(file);
      } else if (bytes.length == 0) {
        Files.write(file, new byte[1]);
      } else if (this == TRUNCATED) {
        Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
      } else {
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  private static List<Path> filesOfBackup() throws IOException {
    try (var files = Files.walk(backup)) {
      return files.filter(Files::isRegularFile).map(backup::relativize).toList();
    }
  }

  private Path copyOfBackup(String name) throws IOException {
    var copy = directory.resolve(name);
    for (var file : filesOfBackup()) {
      Files.createDirectories(copy.resolve(file).getParent());
      Files.copy(backup.resolve(file), copy.resolve(file));
    }
    return copy;
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("verify and restore refuse a backup with any damaged file, and nothing is created")
  void damaged(Damage damage) throws IOException {
    assertThat(backup.toFile().list()).hasSize(6);
    for (var file : filesOfBackup()) {
      if (file.startsWith("events-1") || file.startsWith("events-2")) {
        continue;
      }
      var copy = copyOfBackup(file.toString().replace('/', '-'));
      damage.applyTo(copy.resolve(file));

      Shell.run("backup", "verify", copy.toString()).exits(5);
      assertThat(restore(copy, directory.resolve("data/n1")).exits(5).err())
          .containsAnyOf("damaged", "incomplete");
      assertThat(directory.resolve("data")).doesNotExist();
    }
  }

  @Test
  @DisplayName("a backup of a later format is refused")
  void laterFormat() throws IOException {
    var copy = copyOfBackup("later");
    var manifest = "{\"format\": 99}".getBytes(UTF_8);
    Files.write(copy.resolve("manifest.json"), manifest);
    Files.writeString(
        copy.resolve("checksums"),
        "manifest.json " + HexFormat.of().formatHex(Sha256.newDigest().digest(manifest)));

    assertThat(restore(copy, directory.resolve("n1")).exits(1).err())
        .contains("has format version 99");
  }

  @Test
  @DisplayName(
      "a target that has data or does not suit the backup is refused, and nothing is created")
  void targetRefused() {
    var n1 = directory.resolve("n1");
    var n2 = directory.resolve("n2");
    assertThat(restore(backup, n1, n2, shared.resolve("source")).exits(1).err())
        .contains("has data");
    assertThat(restore(backup, n1, n2).exits(1).err()).contains("--peers");
    assertThat(restore(backup, n1, n2, n1.resolve("n3")).exits(1).err()).contains("separate");

    assertThat(restore(backup, n1, "--cluster", "--replicas", 3).exits(1).err())
        .contains("1 to 1,");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName(
      "no node starts during a restore, and a restore that fails deletes what it has written")
  void unfinished() {
    var target = directory.resolve("data");
    var directories = Stream.of("n1", "n2", "n3").map(target::resolve).toList();
    Consumer<BackupProgress> startNode =
        step -> {
          if (step.bytes() > 0) {
            try (var early = new PersistenceSystems(target, 3)) {
              var system = early.start("n1", "");
              assertThatThrownBy(() -> Node.get(system)).hasMessageContaining("A restore");
              WalExtension.open(system);
            }
          }
        };

    assertThatThrownBy(() -> Backups.restore(backup, RestoreTarget.of(directories), startNode))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("is running or was interrupted");
    assertThat(directory).isEmptyDirectory();
  }
}
