package io.pekkoraft.internal.recovery.archive;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Browser;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.S3Server;
import io.pekkoraft.Transfers;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests archiving and restoring end to end, with three nodes in one JVM that archive to a real S3
 * server.
 */
@FullTier
@FourEventLoops
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ArchiveOverNodesTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final String PATIENT = "pekko-raft.client.timeout = 60s\n";

  @TempDir static Path directory;
  @AutoClose private S3Server s3;
  @AutoClose private PersistenceSystems systems;
  private List<ActorSystem<Void>> nodes;
  private String location;
  private String endpoint;

  @BeforeAll
  void start() throws Exception {
    s3 = new S3Server(directory.resolve("s3"));
    systems = new PersistenceSystems(directory);
    location = s3.location("notes");
    nodes = NODES.stream().map(name -> systems.startNode(name, "store", archiving())).toList();
    endpoint =
        "http://127.0.0.1:"
            + await(RaftManagement.bind(nodes.get(0), "127.0.0.1", 0)).localAddress().getPort();
    awaitArchived();
  }

  private String archiving() {
    return archivingTo(location);
  }

  private static String archivingTo(String archive) {
    return PATIENT + "pekko-raft.archive { interval = 200ms, location = \"" + archive + "\" }";
  }

  private static ArchiveStatus status(ActorSystem<?> node) {
    return RaftStore.get(node).backups().archive().orElseThrow();
  }

  /** Returns the time of the call, when all nodes show that it can be restored. */
  private Instant awaitArchived() throws Exception {
    var now = Instant.now();
    awaitValue(
        () -> nodes.stream().map(ArchiveOverNodesTest::status).toList(),
        all -> all.stream().allMatch(it -> it.newest().filter(now::isBefore).isPresent()));
    return now;
  }

  private void drill() throws Exception {
    Shell.run("backup", "verify", "--restore", location).exits(0);
    awaitUntil(() -> status(nodes.get(0)).lastDrill().isPresent());
  }

  private Shell.Outcome ctl(String command) {
    return Shell.run(("ctl -e " + endpoint + " " + command).split(" "));
  }

  private static RaftReadJournal queries(ActorSystem<?> system) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
  }

  private static List<EventEnvelope> eventsAfter(Offset offset, ActorSystem<?> system)
      throws Exception {
    return await(queries(system).currentAllEvents(offset).runWith(Sink.seq(), system));
  }

  @Test
  @Order(1)
  @DisplayName("objects of any size are stored, with the encryption that the address names")
  void objects() {
    for (var place :
        List.of(
            s3.location("sizes") + "&encryption=AES256", directory.resolve("sizes").toString())) {
      try (var store = ObjectStores.at(place)) {
        store.prepare();
        var chunk = TestEvents.payload(1 << 20).bytes();
        for (var count : List.of(0, 1, 9)) {
          store.put("a/" + count, Collections.nCopies(count, chunk).iterator());
          var content = store.get("a/" + count).orElseThrow();
          assertThat(content.length).isEqualTo(count << 20);
          assertThat(IntStream.range(0, count))
              .allMatch(i -> new Bytes(content, i << 20, 1 << 20).equals(chunk));
        }
        assertThat(store.create("claim", new byte[] {1})).isTrue();
        assertThat(store.create("claim", new byte[] {2})).isFalse();
        assertThat(store.honorsConditionalWrites("")).isTrue();
        assertThat(store.size("claim")).hasValue(1);
        assertThat(store.size("none")).isEmpty();
        store.delete("a/0");
        store.delete("a/0");
        assertThat(store.get("a/0")).isEmpty();
        assertThat(store.list("a/")).isEqualTo(Map.of("a/1", 1L << 20, "a/9", 9L << 20));
      }
    }
    for (var key : List.of("sizes/a/1", "sizes/a/9")) {
      assertThat(
              s3.client
                  .headObject(it -> it.bucket(S3Server.BUCKET).key(key))
                  .serverSideEncryptionAsString())
          .isEqualTo("AES256");
    }
  }

  @Test
  @Order(2)
  @DisplayName(
      "a deleted entity is read as of a time, and put back; a live query gets its events again")
  void undelete() throws Exception {
    var node = nodes.get(1);
    await(Notebook.write(node, "Note|deleted", "a", ".", "b"));
    var time = " --time " + awaitArchived();
    assertThat(ctl("undelete-entity Note|deleted" + time).exits(1).err()).contains("exists");
    var seen = new CopyOnWriteArrayList<Object>();
    var live =
        queries(node)
            .eventsByTag("notes", Offset.noOffset())
            .take(6)
            .runForeach(it -> seen.add(it.event()), node);
    awaitUntil(() -> seen.size() == 3);
    var offset = ((Sequence) eventsAfter(Offset.noOffset(), node).get(0).offset()).value();
    assertThat(ctl("--json events Note|deleted").exits(0).out()).contains("\"" + offset + "\"");
    ctl("delete-entity Note|deleted --yes").exits(0);

    assertThat(ctl("events Note|deleted" + time).exits(0).out()).hasLineCount(3);
    assertThat(ctl("events Note|deleted --time " + awaitArchived()).exits(1).err())
        .contains("has no entity");
    assertThat(ctl("undelete-entity Note|deleted" + time).exits(0).out())
        .contains("3 events and a snapshot");

    await(live);
    assertThat(seen).containsExactly("A", ".", "B", "A", ".", "B");
    assertThat(await(Notebook.write(node, "Note|deleted", "c"))).isEqualTo("a.bc");
  }

  @Test
  @Order(3)
  @DisplayName("in an idle cluster the instant advances")
  void idle() throws Exception {
    for (var round = 0; round < 3; round++) {
      awaitArchived();
    }
    drill();
    assertThat(ctl("status").out())
        .contains("Archive: restorable to", "s3://archives/notes", "\nLast restore drill: passed");
    assertThat(ctl("claim-archive").exits(1).err()).contains("does not need to be claimed");
  }

  @Test
  @Order(3)
  @DisplayName("`ctl request-base` leads to a base backup")
  void requestBase() throws Exception {
    var backups = BackupNode.get(nodes.get(0));
    var first = awaitValue(backups::last, Optional::isPresent);
    // It fails while the archiver changes.
    awaitValue(() -> ctl("request-base").out(), it -> it.contains("is requested"));

    awaitValue(backups::last, it -> !it.equals(first));
  }

  @Test
  @Order(3)
  @DisplayName("the console shows the restorable instant, its age, and the last drill")
  void console() throws Exception {
    drill();
    try (var browser = Browser.open()) {
      browser.visit(endpoint + "/");
      awaitValue(
          () -> browser.text("#t-backup"),
          it -> it.matches("(?is)(?=.*\\d s ago).*Restorable to [\\d:]{8} UTC.*"));
      awaitValue(() -> browser.text("#t-drill"), it -> it.contains("Passed"));
    }
  }

  /**
   * Each of nine actors writes three events at a time, until the fault is over. No write may fail.
   */
  private void underLoad(Callable<?> fault) throws Exception {
    var isOver = new AtomicBoolean();
    var writers =
        IntStream.range(0, 9)
            .mapToObj(i -> {
              var node = nodes.get(i % nodes.size());
              return writeUntil(
                  isOver, node, Notebook.spawn(node, TestEvents.idInGroup("Load" + i, i / 3, 3)));
            })
            .toList();
    try {
      fault.call();
    } finally {
      isOver.set(true);
    }
    for (var writer : writers) {
      await(writer);
    }
  }

  private static CompletionStage<String> writeUntil(
      AtomicBoolean isOver, ActorSystem<?> node, ActorRef<Notebook.Write> notebook) {
    return Notebook.write(node, notebook, "x", "y", "z")
        .thenComposeAsync(
            text ->
                isOver.get()
                    ? CompletableFuture.completedStage(text)
                    : writeUntil(isOver, node, notebook),
            CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS, node.executionContext()));
  }

  @Test
  @Order(5)
  @DisplayName(
      "while S3 is away and the archiver changes, no write fails, and the archive then catches up"
          + " without a gap")
  void away() throws Exception {
    underLoad(() -> {
      awaitArchived();
      s3.kill();
      awaitValue(
          () -> status(nodes.get(0)), it -> it.problem().isPresent() && it.age().toSeconds() >= 1);
      for (var group : JournalNode.get(nodes.get(0)).store().groups()) {
        Transfers.transferLeadership(group.admin());
      }
      s3.start();
      return awaitArchived();
    });

    assertThat(ctl("archive --verify").exits(0).out())
        .contains("is intact")
        .containsOnlyOnce("Restorable");
    assertThat(Shell.run("backup", "list", location).exits(0).out()).containsOnlyOnce("Restorable");
  }

  @Test
  @Order(4)
  @DisplayName(
      "an emptied bucket is a problem on all nodes, until `ctl claim-archive` on any of them")
  void emptied() throws Exception {

    try (var store = ObjectStores.at(location)) {
      for (var names = store.list("").keySet(); !names.isEmpty(); names = store.list("").keySet()) {
        names.forEach(store::delete);
      }
    }
    for (var node : nodes) {
      awaitValue(
          () -> status(node),
          it -> it.newest().isEmpty() && it.problem().orElse("").contains("is empty"));
    }

    ctl("archive").exits(1);
    assertThat(ctl("claim-archive").exits(0).out()).contains("writes the archive");
    awaitArchived();
  }

  @Test
  @Order(6)
  @DisplayName(
      "after the loss of all nodes, an interrupted restore resumes, and a restore to a time is a"
          + " prefix of the order")
  void restores() throws Exception {

    var before = eventsAfter(Offset.noOffset(), nodes.get(0)).size();
    underLoad(() ->
        awaitValue(
            () -> eventsAfter(Offset.noOffset(), nodes.get(0)).size(), it -> it > before + 200));
    var order = eventsAfter(Offset.noOffset(), nodes.get(0));
    awaitArchived();
    systems.close();

    var target = RestoreTarget.of(List.of(directory.resolve("latest"))).withCluster(false);
    var reached = new AtomicLong();
    assertThatThrownBy(() ->
            Backups.restoreArchive(
                location,
                Optional.empty(),
                target,
                step -> {
                  if (step.fraction() > 0.9) {
                    throw new CancellationException();
                  }
                  reached.set(step.bytes());
                }))
        .hasMessageContaining("Repeat it to resume");
    assertThatThrownBy(() ->
            Backups.restoreArchive(
                location, Optional.empty(), target.withCluster(true), step -> {}))
        .hasMessageContaining("another unfinished restore");
    var steps = new ArrayList<Long>();
    Backups.restoreArchive(location, Optional.empty(), target, step -> steps.add(step.bytes()));
    assertThat(steps.get(0)).isGreaterThanOrEqualTo(reached.get());
    var latest = systems.start("latest", PATIENT);
    assertThat(eventsAfter(Offset.noOffset(), latest)).isEqualTo(order);
    PersistenceSystems.stop(latest);

    var random = new Random();
    for (var number = 0; number < 2; number++) {
      restoreToEvent(before + random.nextInt(100), number, order);
    }
  }

  private void restoreToEvent(int index, int number, List<EventEnvelope> order) throws Exception {
    var event = order.get(index);
    var point =
        number % 2 == 0
            ? "--offset=" + ((Sequence) event.offset()).value()
            : "--time=" + Instant.ofEpochMilli(event.timestamp());
    var name = "at-" + number;
    var outcome =
        Shell.run(
                "backup",
                "restore",
                location,
                directory.resolve(name).toString(),
                "--no-cluster",
                "--progress",
                point)
            .exits(0);
    assertThat(outcome.err()).contains("100 %");
    var system = systems.start(name, PATIENT);
    var restored = eventsAfter(Offset.noOffset(), system);

    assertThat(restored).hasSizeGreaterThan(index).isEqualTo(order.subList(0, restored.size()));
    assertThat(restored.get(restored.size() - 1).timestamp())
        .isLessThanOrEqualTo(event.timestamp() + ClusterClock.MAX_SKEW.toMillis());
    var texts = restored.stream().map(EventEnvelope::event).toList();
    assertThat(Collections.frequency(texts, "X")).isEqualTo(Collections.frequency(texts, "Z"));
    var lost = order.get(restored.size());
    await(Notebook.write(system, lost.persistenceId(), "new"));
    assertThat(eventsAfter(order.get(restored.size() - 1).offset(), system)).hasSize(1);
    assertThatThrownBy(() -> eventsAfter(lost.offset(), system)).hasMessageContaining("restore");
    PersistenceSystems.stop(system);
  }

  /** A promotion shuts its cluster out, so this test has a store and an archive of its own. */
  @Test
  @Order(7)
  @DisplayName("a standby follows an archive in S3, and its promotion loses no acknowledged write")
  void standby() throws Exception {
    var archive = s3.location("followed");
    var former = systems.start("former", archivingTo(archive));
    await(Notebook.write(former, "Note|1", "a"));
    awaitValue(() -> status(former).newest(), Optional::isPresent);
    var port = await(RaftManagement.bind(former, "127.0.0.1", 0)).localAddress().getPort();
    var data = directory.resolve("standby").toString();
    var thread = Executors.newSingleThreadExecutor();
    try {
      var standby =
          CompletableFuture.supplyAsync(
              () -> Shell.run("backup", "restore", archive, data, "--follow"), thread);
      Shell.untilSuccess(() -> Shell.run("backup", "standby", archive, "--max-lag", "5m"));
      assertThat(Shell.run("backup", "promote", archive).exits(1).err())
          .contains("no final segment");
      await(Notebook.write(former, "Note|1", "b"));

      Shell.run("ctl", "-e", "http://127.0.0.1:" + port, "close").exits(0);
      assertThat(Shell.run("backup", "promote", archive).exits(0).out())
          .contains("No acknowledged write is lost")
          .doesNotContain("NOT shut out");
      await(standby).exits(0);
    } finally {
      thread.shutdownNow();
    }
    PersistenceSystems.stop(former);

    var promoted = systems.start("standby", PATIENT);
    assertThat(await(Notebook.write(promoted, "Note|1", "c"))).isEqualTo("abc");
  }
}
