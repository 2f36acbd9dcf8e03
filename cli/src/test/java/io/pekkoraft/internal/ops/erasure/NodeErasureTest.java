package io.pekkoraft.internal.ops.erasure;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.ops.adminapi.ErasureApi;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests erasure, which removes the bytes of deleted data from disk. The tests search all files of
 * running nodes for deleted payloads, view rows and row keys.
 */
@FullTier
@FourEventLoops
class NodeErasureTest {
  private static final String SETTINGS =
      "pekko-raft { client.timeout = 60s, limits-for-tests.wal.segment-size = 256 KiB }\n";
  private static final String SHORT_DEADLINE = "pekko-raft.event-store.erase-within = 2s\n";

  @TempDir Path directory;

  private final Marker secret = Marker.random();
  private final Marker kept = Marker.random();
  private final Logger auditLog = (Logger) LoggerFactory.getLogger("io.pekkoraft.audit");
  private final ListAppender<ILoggingEvent> audit = new ListAppender<>();
  private PersistenceSystems systems;
  private String endpoint;

  @BeforeEach
  void start() {
    systems = new PersistenceSystems(directory);
    audit.start();
    auditLog.setLevel(Level.INFO);
    auditLog.addAppender(audit);
  }

  @AfterEach
  void stop() {
    auditLog.detachAppender(audit);
    auditLog.setLevel(null);
    systems.close();
  }

  private void serve(ActorSystem<?> node) throws Exception {
    endpoint =
        "http://127.0.0.1:"
            + await(RaftManagement.bind(node, "127.0.0.1", 0)).localAddress().getPort();
  }

  private Shell.Outcome ctl(String command) {
    return Shell.run(("ctl -e " + endpoint + " " + command).split(" "));
  }

  private static void store(ActorSystem<?> node, EventRequest.IdRequest<?> request)
      throws Exception {
    await(JournalNode.get(node).client().ask(request, Notebook.TIMEOUT));
  }

  private static Payload payload(Marker marker) {
    return new Payload(20, "", Bytes.wrap(marker.bytes()));
  }

  private static EventRequest.IdRequest<?> state(long revision, Marker marker) {
    return new EventRequest.SaveState(
        "State|a", new StateRecord(revision, 0, revision, Optional.of(payload(marker)), ""));
  }

  private static EventRequest.IdRequest<?> snapshot(Marker marker) {
    return new EventRequest.SaveSnapshot(
        "Note|b", new SnapshotRecord(1, 0, payload(marker), Optional.empty()));
  }

  /** Has the secret in its key, its value and its index key. */
  private RowChange secretRow(String suffix) {
    return TestRows.put(secret.text() + suffix, secret.text(), secret.text());
  }

  private void assertErased(Path place) throws IOException {
    assertThat(secret.filesIn(place)).as("files of %s", place).isEmpty();
    assertThat(kept.filesIn(place)).as("the control in %s", place).isNotEmpty();
  }

  private static void awaitErasure(ActorSystem<?> node) throws Exception {
    awaitValue(NodeStore.get(node)::pendingErasure, Optional::isEmpty);
  }

  private ActorSystem<?> startNode(String name, String settings) {
    return systems.startNode(
        name,
        "store",
        SETTINGS
            + settings
            + "pekko-raft.archive { interval = 200ms, base-interval = 2s, location = \"%s\" }"
                .formatted(directory.resolve("archive")));
  }

  /** The folder of a base backup that begins after this call. */
  private Path nextBase(ActorSystem<?> node) throws Exception {
    var now = Instant.now();
    await(Notebook.write(node, "Note|base", "x"));
    awaitUntil(() ->
        RaftStore.get(node).backups().last().filter(it -> it.time().isAfter(now)).isPresent());
    var archive = directory.resolve("archive");
    return archive.resolve(
        kept.filesIn(archive).stream()
            .filter(it -> it.contains("/base-"))
            .max(
                Comparator.comparing(
                    it -> Integer.valueOf(it.replaceFirst("generation-(\\d+).*", "$1"))))
            .orElseThrow()
            .replaceFirst("/[^/]+$", ""));
  }

  private static CompletionStage<String> writeUntil(
      AtomicBoolean isOver, ActorSystem<?> node, ActorRef<Notebook.Write> notebook) {
    return Notebook.write(node, notebook, "x")
        .thenCompose(text ->
            isOver.get()
                ? CompletableFuture.completedStage(text)
                : writeUntil(isOver, node, notebook));
  }

  @Test
  @DisplayName(
      "the command erases under load and names the node that is down, which erases when it returns")
  void cluster() throws Exception {
    var n1 = startNode("n1", "");
    startNode("n2", "");
    var n3 = startNode("n3", "");
    serve(n1);
    await(Notebook.write(n1, "Note|kept", kept.text()));
    // Events for several sweeps, one that is stored in pieces, and a snapshot of them all.
    var notebook = Notebook.spawn(n1, "Note|a");
    await(
        Notebook.write(
            n1, notebook, Collections.nCopies(1000, secret.text()).toArray(String[]::new)));
    await(Notebook.write(n1, notebook, secret.text().repeat(3000), "."));
    store(n1, state(1, secret));
    store(n1, TestRows.commit("view", secretRow("")));
    assertThat(secret.filesIn(nextBase(n1))).isNotEmpty();
    awaitUntil(() ->
        secret.filesIn(directory.resolve("n3")).stream().anyMatch(it -> it.endsWith(".segment")));
    await(CoordinatedShutdown.get(n3).runAll(CoordinatedShutdown.unknownReason()));
    PersistenceSystems.stop(n3);
    await(Notebook.write(n1, notebook, secret.text())); // The logs retain this entry for n3.
    store(n1, state(2, kept));
    store(n1, TestRows.commit("view", TestRows.delete(secret.text())));
    var isOver = new AtomicBoolean();
    var load =
        IntStream.range(0, 6)
            .mapToObj(i ->
                writeUntil(
                    isOver, n1, Notebook.spawn(n1, TestEvents.idInGroup("Load" + i, i % 3, 3))))
            .toList();

    // For the durable state. The entity's erasure is then not the first.
    assertThatThrownBy(() -> await(RaftStore.get(n1).erase()))
        .hasMessageContaining("Node n3 has not erased the deleted data.")
        .hasMessageNotContaining("n2");
    ctl("delete-entity Note|a --yes").exits(0);
    assertThat(ctl("erase --wait 90").exits(1).out())
        .contains("Nodes that have not finished erasing: n3.");

    isOver.set(true);
    assertErased(directory.resolve("n1"));
    assertErased(directory.resolve("n2"));
    for (var writer : load) {
      await(writer);
    }
    assertErased(nextBase(n1));
    assertThat(secret.filesIn(directory.resolve("n3"))).anyMatch(it -> it.endsWith(".sst"));

    var returned = startNode("n3", SHORT_DEADLINE);
    awaitValue(() -> secret.filesIn(directory.resolve("n3")), List::isEmpty);
    awaitValue(() -> ctl("erase --wait 90").out(), it -> it.contains("All nodes have erased"));
    assertErased(directory.resolve("n3"));
    assertThat(await(Notebook.write(returned, "Note|kept", "!")))
        .isEqualToIgnoringCase(kept.text() + "!");

    ctl("request-base");
    assertThat(
            String.join("\n", audit.list.stream().map(ILoggingEvent::getFormattedMessage).toList()))
        .containsSubsequence(
            "from 127.0.0.1: /raft/entities/cleanup {",
            "Change of Note|a: delete the entity.",
            "status 200",
            "/raft/placement/erase",
            "/raft/archive/base",
            "Request for a base backup")
        .doesNotContain("/erasure");
  }

  @Test
  @DisplayName("an erasure waits and says so while its note can't be written to the archive")
  void unwritableArchive() throws Exception {
    var archive = directory.resolve("archive");
    var notes = archive.resolve("erasures");
    var node =
        systems.start(
            "one",
            SETTINGS
                + "pekko-raft.archive { interval = 200ms, location = \"%s\" }".formatted(archive));
    store(node, snapshot(kept));
    awaitUntil(() -> Files.exists(notes.resolve("1"))); // The archiver writes the first note.
    Files.move(notes, directory.resolve("moved"));
    Files.createFile(notes);

    var erasure = JournalNode.get(node).maintenance().erasure();
    var request = ErasureApi.ErasureRequest.ofAll();
    await(erasure.begin(request));
    awaitUntil(() ->
        erasure.progress(request).toCompletableFuture().join().erasing().stream()
            .anyMatch(it -> it.progress().detail().contains("must be noted in the archive")));
    assertThat(await(erasure.progress(request)).erasing())
        .extracting(ErasureApi.NodeProgress::node)
        .containsExactly("archive");

    Files.delete(notes);
    awaitUntil(() -> erasure.progress(request).toCompletableFuture().join().remaining().isEmpty());
    assertThat(notes.resolve("2")).exists();

    Files.writeString(archive.resolve("promoted"), "standby.1");
    assertThatThrownBy(() -> await(RaftStore.get(node).erase()))
        .hasMessageContaining("on the promoted cluster");
  }

  @Test
  @DisplayName(
      "an idle JVM erases by itself, also after a restart, and is overdue while a read keeps the"
          + " data")
  void oneJvm() throws Exception {
    var data = directory.resolve("one");
    var first = systems.start("one", SETTINGS);
    serve(first);
    store(first, snapshot(secret));
    var files = secret.filesIn(data);
    await(RaftStore.get(first).erase());
    assertThat(secret.filesIn(data))
        .as("without a deletion, no file is rewritten")
        .isNotEmpty()
        .isEqualTo(files);
    store(first, snapshot(kept));
    PersistenceSystems.stop(first);

    var node = systems.start("one", SETTINGS + SHORT_DEADLINE);
    // No erasure is pending until the peer has replayed the deletion from its log.
    awaitValue(() -> secret.filesIn(data), List::isEmpty);
    awaitErasure(node);
    assertErased(data);

    serve(node);
    store(node, state(1, secret));
    var backup = NodeStore.get(node).pin("events-0", LocalPlacement.PEER);
    store(node, new EventRequest.DeleteState("State|a", 2, 2));
    awaitUntil(() -> !NodeErasure.get(node).overdue().isZero());
    awaitValue(
        () -> ctl("erase --wait 0").exits(1).out(),
        it -> it.contains("waits for a read of events-0"));
    backup.close();
    awaitUntil(() -> NodeErasure.get(node).overdue().isZero());
    assertErased(data);
  }

  @Test
  @DisplayName("a replica that can't be opened does not hold up the erasure of the others")
  void besideDamage() throws Exception {
    var twoGroups = "pekko-raft.event-store.groups = 2\n";
    var node = systems.start("one", SETTINGS + SHORT_DEADLINE + twoGroups);
    var sound = JournalNode.get(node).client().layout().numberOfSlice(Slices.sliceOf("State|a"));
    store(node, state(1, secret));
    var other = NodeStore.get(node).replica(RaftStore.groupName(1 - sound), LocalPlacement.PEER);
    other.markDamaged(awaitValue(other::databaseNumber, it -> it > 0), "is wrong", false);

    store(node, state(2, kept));

    awaitErasure(node);
    assertErased(directory.resolve("one"));
    assertThat(catchThrowable(other::stored)).hasMessageContaining("No other node");
  }

  /**
   * Leaves a view that has started and stalled, and an entity with the secret that this view would
   * read. A view that had not started yet would ignore an erased entity.
   */
  private void secretForStalledView(ActorSystem<?> node) throws Exception {
    store(node, snapshot(kept));
    var registration = TestRows.register("stalled", List.of());
    store(node, registration);
    var start = new ProjectionGap.Start(registration.sources().get(0), SourceStarts.BEGINNING);
    store(node, new FixStart("stalled", 0, start, SourceStarts.PENDING));
    var event = new EventRecord(1, 0, "w", payload(secret), "", Optional.empty(), Set.of("a"));
    store(node, new EventRequest.Append("Note|a", 0, List.of(event)));
  }

  @Test
  @DisplayName("an erasure names the projection for which it waits, unless it is forced")
  void waitsForProjection() throws Exception {
    var data = directory.resolve("one");
    var node = systems.start("one", SETTINGS);
    serve(node);
    secretForStalledView(node);
    store(node, state(1, kept));

    ctl("erase Note|typo --yes").exits(1);
    ctl("erase Note|a").exits(1);
    awaitValue(
        () -> ctl("erase Note|a --yes --wait 1").exits(1).out(), it -> it.contains("stalled"));
    awaitValue(() -> ctl("erase --wait 1").exits(1).out(), it -> it.contains("stalled"));
    ctl("erase State|a --yes --wait 90").exits(0);
    assertThat(secret.filesIn(data)).isNotEmpty();
    awaitValue(() -> ctl("projections").out(), it -> it.contains("holds back 1 deleted event"));

    ctl("erase --force --yes --wait 90").exits(0);

    assertErased(data);
    assertThat(ctl("projections").out()).contains("it has missed events");
  }

  @Test
  @DisplayName(
      "the deadline counts from the deletion, although a projection never takes the events")
  void stalledProjection() throws Exception {
    var data = directory.resolve("one");
    var node = systems.start("one", SETTINGS + SHORT_DEADLINE);
    secretForStalledView(node);
    // It keeps the mark of the erasure from being removed.
    var slice = Slices.sliceOf("Note|a");
    var group = RaftStore.groupName(JournalNode.get(node).client().layout().numberOfSlice(slice));
    var backup = NodeStore.get(node).pin(group, LocalPlacement.PEER);

    store(node, new EventRequest.DeleteEvents("Note|a", 1));
    var deleted = Instant.now();

    var pending = awaitValue(NodeStore.get(node)::pendingErasure, Optional::isPresent);
    assertThat(pending.orElseThrow().since()).isBefore(deleted.plusMillis(500));
    backup.close();
    awaitValue(() -> secret.filesIn(data), List::isEmpty);
  }

  @Test
  @DisplayName("replaced, deleted and cleared rows are erased with their keys and index keys")
  void rows() throws Exception {
    var node = systems.start("one", SETTINGS);
    store(node, TestRows.commit("view", TestRows.put("a", secret.text())));
    assertErases(node, TestRows.commit("view", TestRows.put("a", kept.text())), ".sst");

    store(node, TestRows.commit("view", TestRows.put("b", "", secret.text())));
    assertErases(node, TestRows.commit("view", TestRows.put("b", "", "new")), "MANIFEST");

    store(node, TestRows.commit("view", secretRow("")));
    assertErases(node, TestRows.commit("view", TestRows.delete(secret.text())), "MANIFEST");

    // Each of these two commits is staged, so its pieces have the secret too.
    var many = IntStream.range(0, 4000).mapToObj(i -> secretRow("/" + i)).toList();
    store(node, TestRows.commit("large", many.toArray(RowChange[]::new)));
    assertThat(secret.filesIn(directory.resolve("one"))).isNotEmpty();
    var deletions = many.stream().map(it -> TestRows.delete(RowKeys.keyInTable(it.key())));
    var offset =
        StoredOffset.initial("k", false).next(1, Optional.of(SourcePositions.payloadOf(1)));
    var transaction = TestRows.commit("large", deletions.toArray(RowChange[]::new)).transaction();
    store(node, new Commit("large", 0, List.of(offset), transaction));
    await(RaftStore.get(node).erase());
    assertThat(secret.filesIn(directory.resolve("one"))).isEmpty();

    for (var view : List.of("rebuilt", "dropped")) {
      for (var from = 0; from < 600; from += 100) { // For several sweeps.
        var rows = IntStream.range(from, from + 100).mapToObj(i -> secretRow("-" + i));
        store(node, TestRows.commit(view, rows.toArray(RowChange[]::new)));
      }
      assertErases(node, new Clear(view, 0, view.equals("dropped")), "MANIFEST");
    }
  }

  /**
   * @param file has the secret before. An index entry is the last key of its table, so it gets into
   *     the MANIFEST
   */
  private void assertErases(ActorSystem<?> node, EventRequest.IdRequest<?> change, String file)
      throws Exception {
    var data = directory.resolve("one");
    var group =
        Node.get(node)
            .placement()
            .group(JournalNode.get(node).client().layout().numberOfSlice(change.slice()));
    assertThat(secret.filesIn(data)).anyMatch(it -> it.endsWith(".segment"));
    await(group.admin().takeSnapshot(LocalPlacement.PEER, Notebook.TIMEOUT));
    assertThat(secret.filesIn(data)).anyMatch(it -> it.contains(file));
    assertThat(NodeStore.get(node).pendingErasure()).isEmpty();

    store(node, change);
    awaitValue(NodeStore.get(node)::pendingErasure, Optional::isPresent); // The deadline runs.
    await(RaftStore.get(node).erase());

    assertErased(data);
  }
}
