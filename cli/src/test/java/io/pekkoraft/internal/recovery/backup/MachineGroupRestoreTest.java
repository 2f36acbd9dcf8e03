package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.Tickets;
import io.pekkoraft.Tickets.Count;
import io.pekkoraft.Tickets.Draw;
import io.pekkoraft.Tickets.DrawLater;
import io.pekkoraft.Tickets.Ticket;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests, in a single JVM, how Raft groups that run an application's state machine are restored from
 * backups and archives. The tests cover both machine groups, which the library places on nodes, and
 * plain groups, whose peers the application spawns itself.
 */
@FullTier
class MachineGroupRestoreTest {
  @TempDir private Path directory;
  private ActorTestKit kit;

  private Config withData(String data, String settings) {
    return ConfigFactory.parseString(settings)
        .withValue(
            "pekko-raft.data-dir",
            ConfigValueFactory.fromAnyRef(directory.resolve(data).toString()))
        .withFallback(ConfigFactory.parseResources("long-timeouts.conf"));
  }

  private void start(String data, String settings) {
    stop();
    kit =
        ActorTestKit.create(
            withData(data, settings).withFallback(ConfigFactory.load("pekko-raft-persistence")));
  }

  private void startWithoutStore(String data) {
    stop();
    kit = ActorTestKit.create(withData(data, "").withFallback(ConfigFactory.load()));
  }

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
    }
  }

  private RaftGroup init(String name) {
    return ClusterRaft.get(kit.system()).init(name, Tickets::new);
  }

  private RaftGroup spawnPlain() {
    return RaftGroup.spawn(kit.system(), "plain", PeerId.setOf("p1"), Tickets::new);
  }

  private Backups backups() {
    return RaftStore.get(kit.system()).backups();
  }

  private RestoreTarget target(String data) {
    return RestoreTarget.of(List.of(directory.resolve(data)));
  }

  private static List<Ticket> drawFrom(List<RaftGroup> groups) throws Exception {
    return await(
        CompletionStages.all(groups.stream().map(group -> group.propose(new Draw())).toList()));
  }

  @Test
  @DisplayName("each restore outranks all groups before it, and their subscribers get an error")
  void tokensRise() throws Exception {
    var backup = directory.resolve("backup");
    start("former", "");
    var before = List.of(init("machine"), spawnPlain());
    drawFrom(before);
    await(backups().create(backup));
    var former = drawFrom(List.of(before.get(0), before.get(1), init("newer-than-backup")));

    for (var data : List.of("first", "second")) {
      Backups.restore(backup, target(data));
      start(data, "");
      var groups = List.of(init("machine"), spawnPlain(), init("newer-than-backup"));
      var tickets = drawFrom(groups);

      assertThat(tickets).extracting(Ticket::count).containsExactly(2L, 2L, 1L);
      for (var i = 0; i < groups.size(); i++) {
        tickets.get(i).assertSupersedes(former.get(i));
        var resumed =
            groups
                .get(i)
                .subscribe(Ticket.class, LogIndex.of(former.get(i).index()))
                .runWith(Sink.head(), kit.system());
        assertThatThrownBy(() -> await(resumed))
            .cause()
            .isInstanceOfSatisfying(
                SubscriptionFailed.class,
                failure ->
                    assertThat(failure.reason()).isEqualTo(SubscriptionFailed.Reason.OTHER_GROUP));
      }
      former = drawFrom(groups);
    }
  }

  @Test
  @DisplayName(
      "a backup has the timers, and is refused with advice while a group lacks its machine")
  void timersAndMissingMachine() throws Exception {
    var backup = directory.resolve("backup");
    start("former", "");
    await(init("machine").propose(new DrawLater(2_000)));
    await(backups().create(backup));
    Backups.restore(backup, target("restored"));

    start("restored", "");
    assertThatThrownBy(() -> await(backups().create(directory.resolve("refused"))))
        .hasMessageContaining("waits for ClusterRaft.init");
    var group = init("machine");
    awaitValue(() -> await(group.read(new Count())), count -> count == 1);
  }

  @Test
  @DisplayName(
      "a plain group that continues from an old copy of one peer outranks the former group")
  void plainGroupAfterLostQuorum() throws Exception {
    var draws = new ArrayList<Ticket>();
    for (var data : List.of("former", "survivor")) {
      startWithoutStore(data);
      var group = spawnPlain();
      await(group.propose(new Draw()));
      await(group.admin().takeSnapshot(PeerId.of("p1"), Duration.ofMinutes(1)));
      // The former group is far ahead. Each log needs several steps to be applied.
      draws.add(
          drawFrom(Collections.nCopies(data.equals("former") ? 900 : 600, group)).stream()
              .max(Comparator.comparing(Ticket::index))
              .orElseThrow());
    }
    stop();

    Shell.run("recover", "--new-group", "--yes", "--data", directory.resolve("survivor").toString())
        .exits(0);

    for (var count : List.of(602, 603)) {
      startWithoutStore("survivor");
      var ticket = await(spawnPlain().propose(new Draw()));
      assertThat(ticket.count()).isEqualTo((long) count);
      ticket.assertSupersedes(draws.get(0));
    }
  }

  @Test
  @DisplayName("a restore is refused while the clock is before the backup, and writes nothing")
  void clockBehindBackup() throws Exception {
    var manifest =
        new BackupManifest(
            FormatVersions.SUPPORTED.newest(),
            "id",
            Instant.now().plus(Duration.ofDays(1)).toString(),
            List.of(),
            0,
            false,
            List.of(new BackupManifest.PlainGroup("plain", 1, 1, 0, List.of("p1"), true)),
            List.of(),
            List.of(),
            Map.of(),
            Optional.empty());
    var backup = Files.createDirectory(directory.resolve("backup"));
    var upload = new BackupUpload(new DirectoryStore(backup), "");
    upload.put(BackupManifest.FILE, AdminJson.write(manifest));
    upload.put("plain.snapshot", new byte[0]);
    upload.finish();

    assertThatThrownBy(() -> Backups.restore(backup, target("restored")))
        .hasMessageContainingAll("clock of this machine", "fencing tokens");
    assertThat(directory.resolve("restored")).doesNotExist();
  }

  private void awaitSetWith(String name, Ticket ticket) throws Exception {
    awaitUntil(() -> {
      try (var files = Files.walk(directory.resolve("archive"))) {
        return files
            .filter(file ->
                file.endsWith(BackupDirectory.CHECKSUMS) && file.toString().contains("machines-"))
            .flatMap(
                file -> BackupDirectory.open(file.getParent()).manifest().machineGroups().stream())
            .anyMatch(group -> group.name().equals(name) && group.index() >= ticket.index());
      } catch (NoSuchFileException | UncheckedIOException notYetWrittenOrRenamed) {
        return false;
      }
    });
  }

  /** Waits until the archive can restore the present, and returns that instant. */
  private Instant awaitRestorable() throws Exception {
    var now = Instant.now().plusMillis(2);
    return awaitValue(
        () -> backups().archive().flatMap(ArchiveStatus::newest).orElse(Instant.MIN),
        now::isBefore);
  }

  @Test
  @DisplayName(
      "the archive restores the last snapshot before the time, and reports a group that it lacks")
  void archive() throws Exception {
    var archive = directory.resolve("archive").toString();
    start("former", "");
    await(init("retired").propose(new Draw()));
    start(
        "former",
        "pekko-raft.archive { location = \""
            + archive
            + "\", interval = 100ms, machine-interval = 100ms }");
    var group = init("machine");
    awaitSetWith("machine", await(group.propose(new Draw())));
    var afterFirst = awaitRestorable();
    var last = await(group.propose(new Draw()));
    awaitSetWith("machine", last);
    awaitValue(
        () -> backups().archive().orElseThrow().problem().orElse(""),
        it -> it.contains("delete-group retired"));
    stop();
    Backups.verifyArchive(archive, progress -> {});

    var result =
        Backups.restoreArchive(
            archive,
            Optional.of(afterFirst),
            target("earlier").withoutGroups(List.of("retired")),
            progress -> {});
    assertThat(result.machineGroups().get("machine")).isBeforeOrEqualTo(afterFirst);
    assertThat(result.missingMachineGroups()).containsExactly("retired");
    start("earlier", "");
    var ticket = await(init("machine").propose(new Draw()));
    assertThat(ticket.count()).isEqualTo(2);
    ticket.assertSupersedes(last);

    var newest = directory.resolve("newest").toString();
    assertThat(Shell.run("backup", "restore", archive, newest).exits(1).err())
        .contains("--without-group retired");
    assertThat(
            Shell.run("backup", "restore", archive, newest, "--without-group=retired")
                .exits(0)
                .out())
        .contains("The machine group machine is as of", "retired is NOT restored");
    start("newest", "");
    assertThat(await(init("machine").read(new Count()))).isEqualTo(2);
  }

  private long archivedSnapshotsOf(String group) throws Exception {
    try (var files = Files.walk(directory.resolve("archive"))) {
      return files
          .filter(it -> it.endsWith(group + ".snapshot") && it.toString().contains("machines-"))
          .count();
    }
  }

  @Test
  @DisplayName("an idle group is not archived again when another group changes, and is restored")
  void idleGroup() throws Exception {
    var archive = directory.resolve("archive").toString();
    start("former", "");
    await(init("idle").propose(new Draw()));
    await(init("busy").propose(new Draw()));
    start(
        "former",
        "pekko-raft.archive { location = \""
            + archive
            + "\", interval = 100ms, machine-interval = 100ms }");
    var idle = init("idle");
    var busy = init("busy");
    var lastOfIdle = await(idle.propose(new Draw()));
    awaitSetWith("idle", lastOfIdle);

    for (var round = 0; round < 5; round++) {
      awaitSetWith("busy", await(busy.propose(new Draw())));
    }
    awaitRestorable();
    stop();

    assertThat(archivedSnapshotsOf("idle")).isLessThan(archivedSnapshotsOf("busy"));
    Backups.verifyArchive(archive, progress -> {});
    var result =
        Backups.restoreArchive(archive, Optional.empty(), target("restored"), progress -> {});
    assertThat(result.missingMachineGroups()).isEmpty();
    start("restored", "");
    assertThat(await(init("idle").read(new Count()))).isEqualTo(2);
    assertThat(await(init("busy").read(new Count()))).isEqualTo(6);
  }

  /**
   * Lets the archiver store a set that refers to the snapshot of an idle group, and damages all
   * snapshots of that group.
   *
   * @return the number of the damaged files
   */
  private int damageIdleGroup(String scrubInterval) throws Exception {
    var archive = directory.resolve("archive");
    start(
        "former",
        """
        pekko-raft.archive { location = "%s", interval = 100ms, machine-interval = 100ms }
        pekko-raft.limits-for-tests.archive.scrub-interval = %s
        """
            .formatted(archive, scrubInterval));
    var busy = init("busy");
    awaitSetWith("idle", await(init("idle").propose(new Draw())));
    awaitSetWith("busy", await(busy.propose(new Draw())));
    awaitRestorable();
    var snapshots = awaitValue(this::snapshotsOfIdleGroup, files -> !files.isEmpty());
    for (var file : snapshots) {
      var content = Files.readAllBytes(file);
      content[content.length - 1] ^= 1;
      Files.write(file, content);
    }
    return snapshots.size();
  }

  /** The snapshots in complete sets; none if a file was renamed during the search. */
  private List<Path> snapshotsOfIdleGroup() {
    try (var files = Files.walk(directory.resolve("archive"))) {
      return files
          .filter(it -> it.endsWith("idle.snapshot") && it.toString().contains("machines-"))
          .filter(it -> Files.exists(it.resolveSibling(BackupDirectory.CHECKSUMS)))
          .toList();
    } catch (IOException | UncheckedIOException renamed) {
      return List.of();
    }
  }

  private void assertRestoresIdleGroup() throws Exception {
    stop();
    var archive = directory.resolve("archive").toString();
    Backups.restoreArchive(archive, Optional.empty(), target("restored"), progress -> {});
    start("restored", "");
    assertThat(await(init("idle").read(new Count()))).isEqualTo(1);
  }

  @Test
  @DisplayName("the archiver finds a damaged snapshot of an idle group, and uploads it again")
  void damagedIdleGroup() throws Exception {
    var damaged = damageIdleGroup("1s");

    awaitUntil(() -> snapshotsOfIdleGroup().size() > damaged);

    assertRestoresIdleGroup();
  }

  @Test
  @DisplayName("the final set of a closed cluster does not refer to a damaged snapshot")
  void damagedIdleGroupAtClose() throws Exception {
    damageIdleGroup("7d");

    await(JournalNode.get(kit.system()).archive().orElseThrow().orderlyStop().close());

    stop();
    assertThat(snapshotsOfIdleGroup())
        .anyMatch(file -> BackupDirectory.open(file.getParent()).hasIntactSnapshotOf("idle"));
    assertRestoresIdleGroup();
  }
}
