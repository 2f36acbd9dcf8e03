package io.pekkoraft.internal.recovery.archive;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.StoreDamage;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the archive (the continuous backup) on real nodes that use a directory as the archive
 * location. Other tests in this package cover the rules of the archive in detail.
 */
@FullTier
class ArchiveInDirectoryTest {
  private static final String ID = "Note|1";
  private static final String ONE_GROUP = "pekko-raft.event-store.groups = 1\n";

  /** No round comes by itself. */
  private static final String RARE_ROUNDS =
      """
      pekko-raft.archive.interval = 1h
      pekko.coordinated-shutdown.phases {
        cluster-exiting-done.timeout = 90s
        cluster-shutdown.timeout = 90s
        before-actor-system-terminate.timeout = 90s
      }
      """;

  @TempDir Path directory;
  @AutoClose private PersistenceSystems systems;
  private Path archive;

  @BeforeEach
  void prepare() {
    systems = new PersistenceSystems(directory);
    archive = directory.resolve("mount/shop");
  }

  private String archiving() {
    return "pekko-raft { client.timeout = 60s, archive { interval = 100ms, location = \"%s\" } }\n"
        .formatted(archive);
  }

  private static ArchiveStatus status(ActorSystem<?> node) {
    return RaftStore.get(node).backups().archive().orElseThrow();
  }

  /** Returns an instant after all writes so far, when it can be restored. */
  private static Instant awaitArchived(ActorSystem<?> node) throws Exception {
    var now = Instant.now();
    awaitValue(() -> status(node), it -> it.newest().filter(now::isBefore).isPresent());
    return status(node).newest().orElseThrow();
  }

  private static void awaitProblem(ActorSystem<?> node, String problem) throws Exception {
    awaitValue(
        () -> status(node),
        it -> it.newest().isEmpty() && it.problem().orElse("").contains(problem));
  }

  private String restored(Optional<Instant> time) throws Exception {
    var name = UUID.randomUUID().toString();
    var target = RestoreTarget.of(List.of(directory.resolve(name))).withCluster(false);
    Backups.restoreArchive(archive.toString(), time, target, progress -> {});
    return await(Notebook.write(systems.start(name, "pekko-raft.client.timeout = 60s"), ID));
  }

  @Test
  @DisplayName("a node that starts without its share creates nothing, and catches up on its return")
  void missingMount() throws Exception {
    var first = systems.start("data", archiving());
    await(Notebook.write(first, ID, "a"));
    awaitArchived(first);
    PersistenceSystems.stop(first);
    Files.move(archive.getParent(), directory.resolve("share"));

    var node = systems.start("data", archiving());
    await(Notebook.write(node, ID, "b"));
    awaitProblem(node, "has vanished");
    assertThatThrownBy(() -> await(RaftStore.get(node).backups().requestBase()))
        .hasMessageContainingAll("has not confirmed", "has vanished");
    assertThat(archive.getParent()).doesNotExist();

    Files.move(directory.resolve("share"), archive.getParent());
    assertThat(restored(Optional.of(awaitArchived(node)))).isEqualTo("ab");
    assertThat(status(node).warnings()).isEmpty();
  }

  @Test
  @DisplayName("a restore that was interrupted after its last segment resumes")
  void interruptedAtEnd() throws Exception {
    var first = systems.start("data", archiving() + ONE_GROUP);
    await(Notebook.write(first, ID, "a"));
    awaitArchived(first);
    await(Notebook.write(first, ID, "b"));
    awaitArchived(first);
    PersistenceSystems.stop(first);
    var target = RestoreTarget.of(List.of(directory.resolve("new")));
    Consumer<BackupProgress> endWhenFilled =
        progress -> {
          if (progress.fraction() == 1) {
            throw new CancellationException();
          }
        };
    assertThatThrownBy(() ->
            Backups.restoreArchive(archive.toString(), Optional.empty(), target, endWhenFilled))
        .hasMessageContaining("Repeat it to resume");

    Backups.restoreArchive(archive.toString(), Optional.empty(), target, progress -> {});

    assertThat(await(Notebook.write(systems.start("new", ONE_GROUP), ID, "c"))).isEqualTo("abc");
  }

  @Test
  @DisplayName("a restored node starts only with an archive location of its own")
  void restoredWithFormerLocation() throws Exception {
    var first = systems.start("data", archiving() + ONE_GROUP);
    await(Notebook.write(first, ID, "a"));
    awaitArchived(first);
    PersistenceSystems.stop(first);
    var data = directory.resolve("new");
    Backups.restoreArchive(
        archive.toString(), Optional.empty(), RestoreTarget.of(List.of(data)), progress -> {});

    assertThatThrownBy(() -> systems.start("new", archiving() + ONE_GROUP))
        .hasMessageContainingAll("belongs to another cluster", "pekko-raft.archive.location =");

    archive = directory.resolve("second");
    var node = awaitValue(this::startUnlessLocked, Optional::isPresent).orElseThrow();
    assertThat(await(Notebook.write(node, ID, "b"))).isEqualTo("ab");
    awaitArchived(node);
    PersistenceSystems.stop(node);

    // A node that starts after the others finds their segments, without a record of its own.
    Files.delete(data.resolve("archive-mark"));
    awaitArchived(systems.start("new", archiving() + ONE_GROUP));
  }

  @Test
  @DisplayName("a new cluster with the location of another one is not ready, and rejects writes")
  void newWithForeignLocation() throws Exception {
    awaitArchived(systems.start("data", archiving() + ONE_GROUP));

    var node = systems.start("new", archiving() + ONE_GROUP);

    assertThat(PeerRegistry.get(node).gate().refusal()).as("from the start").isPresent();
    awaitValue(
        () -> await(Health.get(node).ready()).toString(), it -> it.contains("has no backup"));
    var client = JournalNode.get(node).client();
    var append = TestEvents.append(ID, 1, 1);
    awaitValue(
        () ->
            await(client.ask(append, Duration.ofMillis(500)).handle((_, failure) -> "" + failure)),
        it -> it.contains("has no backup") && it.contains("pekko-raft.archive.location"));
    var own = JournalNode.get(node).archive().orElseThrow();
    assertThatThrownBy(() -> await(own.orderlyStop().open(/* isForced= */ true)))
        .hasMessageContaining("belongs to another cluster");
    assertThat(archive.resolve("reopenings")).doesNotExist();
  }

  /** A system whose start has failed releases its directory in the background. */
  private Optional<ActorSystem<Void>> startUnlessLocked() {
    try {
      return Optional.of(systems.start("new", archiving() + ONE_GROUP));
    } catch (RuntimeException e) {
      assertThat(e).hasMessageNotContaining("belongs to another cluster");
      return Optional.empty();
    }
  }

  @Test
  @DisplayName("a promoted node does not start with its former archive if that is unreachable")
  void promotedWithUnreachableLocation() throws Exception {
    var unreadable = Files.createFile(directory.resolve("unreadable")).toString();
    var source = new ChecksummedFile(directory.resolve(RestoredLocationCheck.RESTORED_FROM));
    Runnable start = () -> RestoredLocationCheck.run(directory.toString(), unreadable, Set.of(1L));

    source.write("another location");
    start.run();

    source.write(unreadable);
    assertThatThrownBy(start::run).hasMessageContaining("belongs to another cluster");
  }

  @Test
  @DisplayName("an erasure fails on a closed node, which may not see a promotion yet")
  void erasureWhileClosed() throws Exception {
    var node = systems.start("data", archiving() + ONE_GROUP);
    awaitArchived(node);
    var own = JournalNode.get(node).archive().orElseThrow();
    await(own.orderlyStop().close());

    assertThatThrownBy(() -> await(own.noteErasure(Optional.empty())))
        .hasMessageContaining("may have a promoted standby");

    await(own.orderlyStop().open(/* isForced= */ false));
    await(own.noteErasure(Optional.empty()));
  }

  @Test
  @DisplayName("a data directory under another path writes the archive only after an override")
  void moved() throws Exception {
    var first = systems.start("data", archiving());
    await(Notebook.write(first, ID, "a"));
    awaitArchived(first);
    PersistenceSystems.stop(first);
    Files.move(directory.resolve("data"), directory.resolve("moved"));

    var node = systems.start("moved", archiving());
    awaitProblem(node, "other node names or paths");
    var gate = PeerRegistry.get(node).gate();
    awaitUntil(() -> gate.refusal().isPresent());

    assertThat(await(RaftStore.get(node).backups().claimArchive()).newest()).isPresent();
    awaitUntil(() -> gate.refusal().isEmpty());
    await(Notebook.write(node, ID, "b"));
    awaitArchived(node);
    assertThat(restored(Optional.empty())).isEqualTo("ab");
  }

  @Test
  @DisplayName(
      "when no node remembers the archive's end, the backlog proves it without an override")
  void forgottenEnd() throws Exception {
    var first = systems.start("data", archiving());
    await(Notebook.write(first, ID, "a"));
    awaitArchived(first);
    PersistenceSystems.stop(first);
    try (var files = Files.newDirectoryStream(directory.resolve("data"), "archive-mark*")) {
      Files.delete(files.iterator().next());
    }
    // A file in its place delays the ownership check until the store is ahead of the archive.
    var share = Files.move(archive, directory.resolve("share"));
    var obstacle = Files.createFile(directory.resolve("obstacle"));
    Files.createSymbolicLink(archive, obstacle);
    var node = systems.start("data", archiving());
    await(Notebook.write(node, ID, "b"));
    Files.move(Files.createSymbolicLink(directory.resolve("link"), share), archive, ATOMIC_MOVE);

    assertThat(restored(Optional.of(awaitArchived(node)))).isEqualTo("ab");
  }

  @Test
  @DisplayName("a restored cluster begins above the discarded offsets, even if they were ahead")
  void discardedOffsets() throws Exception {
    var node = systems.start("data", archiving());
    await(Notebook.write(node, ID, "a"));
    var time = awaitArchived(node);
    awaitArchived(node);
    var ahead = Offsets.at(EpochMicros.of(time.plus(Duration.ofDays(1))));
    LogicalClock.get(node).observe(ahead);
    await(Notebook.write(node, ID, "lost"));
    awaitArchived(node);

    var target = RestoreTarget.of(List.of(directory.resolve("new")));
    Backups.restoreArchive(archive.toString(), Optional.of(time), target, progress -> {});

    assertThat(StoreDamage.readAll(directory.resolve("new"), WriterHandover::read))
        .allMatch(it -> it.ceiling() > ahead);
  }

  @Test
  @DisplayName("an orderly stop uploads the last writes")
  void orderlyStop() throws Exception {
    var node = systems.start("data", archiving() + RARE_ROUNDS);
    await(Notebook.write(node, ID, "a", "b"));
    PersistenceSystems.stop(node);

    assertThat(restored(Optional.empty())).isEqualTo("ab");
  }

  @Test
  @DisplayName("an orderly stop of all nodes at once uploads the last writes")
  void orderlyStopOfCluster() throws Exception {
    var nodes =
        Stream.of("n1", "n2", "n3")
            .map(name -> systems.startNode(name, "store", archiving() + RARE_ROUNDS))
            .toList();
    for (var node : nodes) {
      await(Notebook.write(node, ID, "a"));
    }

    nodes.forEach(
        node -> CoordinatedShutdown.get(node).runAll(CoordinatedShutdown.unknownReason()));
    for (var node : nodes) {
      await(node.getWhenTerminated());
    }

    assertThat(restored(Optional.empty())).isEqualTo("aaa");
  }

  @Test
  @DisplayName("each node can ask for a base")
  void baseRequests() throws Exception {
    var nodes =
        Stream.of("n1", "n2", "n3")
            .map(name -> systems.startNode(name, "store", archiving()))
            .toList();
    await(Notebook.write(nodes.get(0), ID, "a"));
    awaitArchived(nodes.get(0));

    for (var each : nodes) {
      var backups = RaftStore.get(each).backups();
      awaitUntil(() -> await(backups.requestBase().handle((status, failure) -> failure == null)));
    }
    assertThat(restored(Optional.empty())).isEqualTo("a");
  }

  @Test
  @DisplayName(
      "a stop does not wait for an archive that is away for longer than its phase, and warns")
  void stopWithoutArchive() throws Exception {
    Files.writeString(archive.getParent(), "no directory");
    var node =
        systems.start(
            "data",
            archiving()
                + "pekko.coordinated-shutdown.phases { cluster-exiting-done.timeout = 200ms,"
                + " cluster-shutdown.timeout = 200ms,"
                + " before-actor-system-terminate.timeout = 200ms }");
    await(Notebook.write(node, ID, "a"));
    awaitProblem(node, "can't be accessed");
    var log = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger(ArchiveNode.class);
    log.start();
    logger.addAppender(log);
    try {
      PersistenceSystems.stop(node);

      awaitUntil(() -> List.copyOf(log.list).toString().contains("may lack its last writes"));
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  @DisplayName("an entity that exceeds the usual limit of a request is undeleted")
  void largeUndelete() throws Exception {
    systems = new PersistenceSystems(directory, 1);
    var node = systems.start("node", archiving());
    awaitValue(() -> status(node).newest(), Optional::isPresent);
    var text = "x".repeat(300_000);
    await(Notebook.write(node, ID, text));
    var time = Instant.now().plusMillis(1);
    awaitValue(() -> status(node).newest(), it -> it.filter(time::isBefore).isPresent());
    var port = await(RaftManagement.bind(node, "127.0.0.1", 0)).localAddress().getPort();
    var endpoint = "--endpoint=http://127.0.0.1:" + port;
    Shell.run("ctl", endpoint, "delete-entity", ID, "--yes").exits(0);

    Shell.run("ctl", endpoint, "undelete-entity", ID, "--time=" + time).exits(0);

    assertThat(await(Notebook.write(node, ID, "y"))).hasSize(text.length() + 1);
  }

  @Test
  @DisplayName(
      "damage that a job's verification finds is a warning on all nodes and starts a base; the job"
          + " then leaves without a problem")
  void verifiedByJob() throws Exception {
    systems = new PersistenceSystems(directory, 1); // With more groups, the job would get replicas.
    var nodes =
        Stream.of("n1", "n2", "n3")
            .map(name -> systems.startNode(name, "store", archiving()))
            .toList();
    await(Notebook.write(nodes.get(0), ID, "a"));
    var job = systems.startNode("job", "store", archiving());
    awaitValue(() -> status(job).newest(), Optional::isPresent);
    var first = Archive.at(archive.toString()).planner().catalog().inventory().bases().get(0);
    BitFlips.flipMiddle(archive.resolve(first.folder() + "manifest.json"));

    var port = await(RaftManagement.bind(job, "127.0.0.1", 0)).localAddress().getPort();
    assertThat(Shell.run("ctl", "-e", "http://127.0.0.1:" + port, "archive", "--verify").err())
        .contains("is damaged");
    assertThat(status(job).warnings()).anyMatch(it -> it.contains(first.folder()));
    for (var node : nodes) {
      awaitValue(() -> status(node).warnings().toString(), it -> it.contains(first.folder()));
    }
    awaitUntil(() ->
        NewestSegment.search(Archive.at(archive.toString()))
            .catalog()
            .flatMap(ArchiveCatalog::currentChain)
            .filter(it -> !it.base().folder().equals(first.folder()))
            .isPresent());
    assertThat(Archive.at(archive.toString()).planner().verify(progress -> {})).hasSize(1);

    awaitUntil(() -> await(PlacementAdmin.of(nodes.get(0)).status()).dataDirs().size() == 4);
    await(CoordinatedShutdown.get(job).runAll(CoordinatedShutdown.unknownReason()));
    awaitValue(
        () -> await(ClusterMonitor.get(nodes.get(0)).status()),
        it ->
            it.nodes().stream().anyMatch(node -> node.state() == PlacementStatus.State.DOWN)
                && it.condition() == ClusterStatus.Condition.HEALTHY);
  }
}
