package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.Notebook.write;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Repairs;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the persistence plugins in a cluster under load, while replicas move and nodes leave, are
 * killed or are evicted.
 */
@FourEventLoops
@FullTier
class ClusterPersistenceTest {
  /** Lets an evicted node run on, so that only the fence stops its requests. */
  private static final String MANUAL_DOWNING =
      "pekko.cluster.downing-provider-class = org.apache.pekko.cluster.NoDowning";

  private static final int ENTITIES = 12;

  private final AtomicLongArray acknowledged = new AtomicLongArray(ENTITIES);
  private volatile boolean isWriting = true;
  private final Map<String, Long> delivered = new ConcurrentHashMap<>();
  private CompletableFuture<Done> query;

  private static String id(int entity) {
    return TestEvents.idInGroup("Note", entity, ENTITIES);
  }

  private CompletionStage<String> keepWriting(
      ActorSystem<?> system, ActorRef<Notebook.Write> notebook, int entity) {
    return write(system, notebook, "x")
        .thenCompose(text -> {
          acknowledged.incrementAndGet(entity);
          return isWriting
              ? keepWriting(system, notebook, entity)
              : CompletableFuture.completedStage(text);
        });
  }

  /** Starts a live query, which fails at a gap or a repetition. */
  private void followEvents(ActorSystem<?> node) {
    query =
        queries(node)
            .eventsByTag("notes", Offset.noOffset())
            .runForeach(
                event ->
                    assertThat(event.sequenceNr())
                        .isEqualTo(delivered.merge(event.persistenceId(), 1L, Long::sum)),
                node)
            .toCompletableFuture();
  }

  private void awaitProgress() throws Exception {
    for (var entity : IntStream.range(0, ENTITIES).toArray()) {
      var before = acknowledged.get(entity);
      awaitValue(() -> acknowledged.get(entity), count -> count > before + 1);
      awaitUntil(() -> query.isDone() || delivered.getOrDefault(id(entity), 0L) > before + 1);
      assertThat(query).isNotDone();
    }
  }

  @Test
  @DisplayName(
      "moving replicas, a leaving node and a killed node stop no entity and no query, and each"
          + " event is stored once; an evicted node is fenced")
  void survives(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var stores =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", MANUAL_DOWNING))
              .toList();
      var app = systems.startNode("app", "app", MANUAL_DOWNING);
      followEvents(app);
      var writers =
          IntStream.range(0, ENTITIES)
              .mapToObj(entity -> keepWriting(app, Notebook.spawn(app, id(entity)), entity))
              .toList();
      awaitProgress();

      var added = systems.startNode("n4", "store", MANUAL_DOWNING);
      var placement = PlacementAdmin.of(stores.get(0));
      await(placement.drain("n3"));
      awaitValue(
          () -> await(placement.status()).dataDirs(),
          all -> all.stream().anyMatch(store -> store.state() == PlacementStatus.State.DRAINED));

      // Shard regions and singletons stop up to this phase, and their actors may still persist.
      var leaving = stores.get(2);
      var peersStillServe = new CompletableFuture<Boolean>();
      var lastWrite = new CompletableFuture<String>();
      CoordinatedShutdown.get(leaving)
          .addTask(
              CoordinatedShutdown.PhaseClusterExiting(),
              "persist",
              () ->
                  write(leaving, "Last|1", "bye")
                      .thenApply(lastWrite::complete)
                      .thenApply(written ->
                          peersStillServe.complete(
                              RaftNode.get(app).uidOf(RaftNode.get(leaving).address()).isPresent()))
                      .thenApply(written -> Done.done()));
      await(CoordinatedShutdown.get(leaving).runAll(CoordinatedShutdown.unknownReason()));
      await(leaving.getWhenTerminated());
      assertThat(lastWrite).isCompletedWithValue("bye");
      assertThat(peersStillServe).isCompletedWithValue(true);
      awaitProgress();

      PersistenceSystems.stop(stores.get(1));
      awaitProgress();

      isWriting = false;
      for (var entity = 0; entity < ENTITIES; entity++) {
        var text = await(writers.get(entity));
        assertThat(await(write(added, id(entity)))).isEqualTo(text);
      }
      assertAdministrationThrough(app, stores.get(1).address());
      assertLargeDataThrough(app, "Large|1");
      EvictedNode.assertFenced(app, added, "Evicted|1");
      assertThatThrownBy(() -> await(query)).hasMessageContaining("evicted");
      EvictedNode.assertFenced(stores.get(0), added, "Evicted|2");
    }
  }

  private static void assertAdministrationThrough(ActorSystem<?> node, Address killed)
      throws Exception {
    var store = PluginStore.get(node);

    assertThatThrownBy(() -> await(store.ask(TestEvents.append(id(0), 1, 1))))
        .hasCauseInstanceOf(SequenceConflict.class);

    var notes = RaftStore.get(node).storedEntities();
    var ids = await(notes.ids("Note|", Optional.empty(), 100));
    assertThat(ids).hasSize(ENTITIES);
    assertThat(await(EntityReader.of(node).events(ids.get(0), 1, 2))).hasSize(2);
    assertThat(await(notes.delete(ids.get(0)))).isTrue();
    var all = CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, "Note|");
    assertThatThrownBy(() -> await(new Repairs(node).preview(all)))
        .hasMessageContaining("n2 has not reported which entity types it runs");
    Cluster.get(node).down(killed);
    awaitValue(() -> Node.get(node).placement().roster().get("n2"), NodeRoster.Entry::hasStopped);
    assertThatThrownBy(() -> await(new Repairs(node).preview(all)))
        .hasMessageContaining("was written at");
    var inUse = all.with(RepairOption.IN_USE);
    assertThat(
            await(new Repairs(node).cleanUp(inUse, await(new Repairs(node).preview(inUse))))
                .with(RepairReport.Status.DONE))
        .hasSize(ENTITIES - 1);
  }

  /** Writes 20 000 events at once, an event of 16 MiB and a snapshot of 64 MiB, and reads them. */
  private static void assertLargeDataThrough(ActorSystem<?> node, String id) throws Exception {
    var tags = Set.of(id);
    run(node, id, actor -> actor.write(Collections.nCopies(20_000, new Tagged(bytes(20), tags))));
    run(node, id, actor -> actor.write(List.of(new Tagged(bytes(16 << 20), tags))));
    var tagged = queries(node).currentEventsByTag(id, Offset.noOffset());
    assertThat(await(tagged.runFold(0, (count, event) -> count + 1, node))).isEqualTo(20_001);

    var state = bytes(64 << 20);
    assertThat(run(node, id, actor -> actor.saveSnapshot(state)))
        .hasSize(20_003)
        .endsWith(
            "20001:" + Arrays.hashCode(bytes(16 << 20)),
            "20001:recovered",
            "20001:SaveSnapshotSuccess");
    assertThat(run(node, id, ScriptedActor::finish)).startsWith("20001:" + Arrays.hashCode(state));
  }

  private static byte[] bytes(int size) {
    return TestEvents.payload(size).bytes().array();
  }

  private static List<String> run(ActorSystem<?> node, String id, Consumer<ScriptedActor> step)
      throws Exception {
    return ScriptedActor.run(node, id, Recovery.create(), step);
  }

  private static RaftReadJournal queries(ActorSystem<?> node) {
    return PersistenceQuery.get(node)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
  }
}
