package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.backup.RestoreTarget;
import io.pekkoraft.backup.javadsl.Backups;
import io.pekkoraft.internal.entity.region.Account;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.persistence.RaftOffset;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Reads the data directory and the backup that each release has written. Never change such a file.
 * {@code -Dformats.write=VERSION} adds that of a new release.
 */
class StoredFormatsTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final PeerId PEER = PeerId.of("p1");

  /** Above the size at which a state is stored in pieces. */
  private static final String LARGE = "0123456789".repeat(4000);

  @TempDir Path directory;

  /** One node of a Pekko Cluster, with all kinds of data. */
  private static final class Application implements AutoCloseable {
    final PersistenceSystems systems;
    final ActorSystem<Void> system;
    final RaftGroup sum;

    Application(Path directory, String name) throws Exception {
      var port = FreePorts.next();
      systems = new PersistenceSystems(directory);
      system =
          systems.start(
              name,
              """
              include "pekko-raft-cluster"
              pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %d }
              pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%d"], jmx.enabled = off }
              pekko.coordinated-shutdown.run-by-actor-system-terminate = off
              pekko-raft { event-store.replicas = 1, client.timeout = 60s, wal.segment-size = 64 KiB }
              """
                  .formatted(port, port));
      sum = RaftGroup.spawn(system, "sum", Set.of(PEER), SumMachine::new);
      await(RaftSharding.get(system).init(Entity.of(Account.KEY, context -> new Account())));
    }

    long deposit(String id, long amount) throws Exception {
      var account = RaftSharding.get(system).entityRefFor(Account.KEY, id);
      return await(
              account.<Account.Balance>askWithStatus(
                  replyTo -> new Account.Deposit(amount, replyTo), TIMEOUT))
          .amount();
    }

    @SuppressWarnings("unchecked")
    DurableStateUpdateStore<String> states() {
      return DurableStateStoreRegistry.get(system)
          .getDurableStateStoreFor(DurableStateUpdateStore.class, "pekko-raft.persistence.state");
    }

    List<EventEnvelope> notesAfter(Offset offset) throws Exception {
      return await(
          PersistenceQuery.get(system)
              .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
              .currentEventsByTag("notes", offset)
              .runWith(Sink.seq(), system));
    }

    @Override
    public void close() {
      systems.close();
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "formats.write", matches = ".+")
  @DisplayName("writes the test data of a new release")
  void write() throws Exception {
    try (var app = new Application(directory, "data")) {
      await(Notebook.write(app.system, "Note|1", "a", ".", "b"));
      Files.writeString(
          directory.resolve("offset"),
          app.notesAfter(Offset.noOffset()).get(2).offset().toString());
      await(app.states().upsertObject("State|1", 1, LARGE, "states"));
      app.deposit("kept", 5);
      app.deposit("deleted", 9);
      await(RaftSharding.get(app.system).storedEntities("Account").delete("deleted"));
      await(app.sum.propose(new SumMachine.Add(40)));
      for (var group : Node.get(app.system).groups()) {
        await(group.admin().takeSnapshot(group.admin().peers().first(), TIMEOUT));
      }
      await(app.sum.admin().takeSnapshot(PEER, TIMEOUT));

      // These writes come after the checkpoints, so a start replays them from the log.
      await(Notebook.write(app.system, "Note|700", "c"));
      app.deposit("kept", 2);
      await(app.sum.propose(new SumMachine.Add(2)));
      await(Backups.get(app.system).create(directory.resolve("backup")));
      await(app.sum.propose(new SumMachine.Add(100)));
    }
    // It names the machine, and is not needed for a start.
    Files.delete(directory.resolve("data/last-backup"));
    zip(RELEASES.resolve(System.getProperty("formats.write") + ".zip"));
  }

  static Stream<String> releases() {
    return Stream.of(RELEASES.toFile().list()).sorted();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("a node starts on the data directory of each release")
  void dataDirectory(String release) throws Exception {
    unzip(release);
    Shell.run("journal", "verify", directory.resolve("data").toString()).exits(0);
    assertContent("data", 142);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("releases")
  @DisplayName("the backup of each release can be restored")
  void backup(String release) throws Exception {
    unzip(release);
    Backups.restore(
        directory.resolve("backup"), RestoreTarget.of(List.of(directory.resolve("new"))));
    assertContent("new", 42);
  }

  private void assertContent(String name, long sum) throws Exception {
    try (var app = new Application(directory, name)) {
      assertThat(await(Notebook.write(app.system, "Note|1", "d"))).isEqualTo("a.bd");
      assertThat(app.notesAfter(RaftOffset.parse(Files.readString(directory.resolve("offset")))))
          .extracting(EventEnvelope::event)
          .containsExactlyInAnyOrder("C", "D");
      assertThat(await(app.states().getObject("State|1")).value()).contains(LARGE);
      assertThat(app.deposit("kept", 1)).isEqualTo(8);
      assertThat(app.deposit("deleted", 1)).isEqualTo(1);
      assertThat(await(app.sum.read(new SumMachine.Get()))).isEqualTo(sum);
    }
  }

  private void zip(Path target) throws IOException {
    Files.createDirectories(RELEASES);
    try (var out =
            new ZipOutputStream(Files.newOutputStream(target, StandardOpenOption.CREATE_NEW));
        var files = Files.walk(directory)) {
      for (var file : files.filter(StoredFormatsTest::isData).sorted().toList()) {
        out.putNextEntry(new ZipEntry(directory.relativize(file).toString()));
        Files.copy(file, out);
      }
    }
  }

  /** Leaves out RocksDB's text log and native library. */
  private static boolean isData(Path file) {
    return Files.isRegularFile(file)
        && !file.getFileName().toString().matches("LOG(\\.old.*)?|librocksdb.*");
  }

  private void unzip(String release) throws IOException {
    try (var in = new ZipInputStream(Files.newInputStream(RELEASES.resolve(release)))) {
      for (var entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        var file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(in, file);
      }
    }
  }
}
