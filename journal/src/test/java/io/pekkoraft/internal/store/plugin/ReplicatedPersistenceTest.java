package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Notebook.TIMEOUT;
import static io.pekkoraft.Notebook.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Effect;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.Repairs;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.plugin.state.ReplicatedDurableStateStore;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.store.javadsl.StoredEntities;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.EffectBuilder;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the replicated persistence plugins in a single JVM, with the data on disk. Pekko's TCK runs
 * separately, in the build in the directory {@code tck}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class ReplicatedPersistenceTest {
  @AutoClose private PersistenceSystems systems;
  private ActorSystem<Void> system;

  @BeforeAll
  void start(@TempDir Path directory) {
    systems = new PersistenceSystems(directory);
    system = systems.start("data", "");
  }

  private StoredEntities stored() {
    return RaftStore.get(system).storedEntities();
  }

  private void assertStopsAtWrite(ActorRef<Notebook.Write> notebook) {
    var probe = TestProbe.<String>create(system);
    notebook.tell(new Notebook.Write(List.of("stale"), probe.ref()));
    probe.expectTerminated(notebook, TIMEOUT);
  }

  @Test
  @DisplayName("after a restart, many entities recover at once, while the replicas recover too")
  void coldStart() throws Exception {
    var ids = IntStream.range(0, 300).mapToObj(i -> "Cold|" + i).toList();
    for (var written : ids.stream().map(id -> write(system, id, "a", "b")).toList()) {
      await(written);
    }

    PersistenceSystems.stop(system);
    system = systems.start("data", "");

    assertThat(system.settings().config().getInt("pekko.persistence.max-concurrent-recoveries"))
        .isEqualTo(50);
    for (var read : ids.stream().map(id -> write(system, id)).toList()) {
      assertThat(await(read)).isEqualTo("ab");
    }
  }

  @Test
  @DisplayName("a second writer of an id stops, and the first goes on")
  void secondWriter() throws Exception {
    var first = Notebook.spawn(system, "Twice|1");
    var second = Notebook.spawn(system, "Twice|1");
    await(write(system, second));
    await(write(system, first, "a"));

    assertStopsAtWrite(second);

    await(write(system, first, "b"));
    assertThat(await(write(system, "Twice|1"))).isEqualTo("ab");
  }

  @Test
  @DisplayName("an actor whose entity was deleted can't write, and recovers empty")
  void deleted() throws Exception {
    var notebook = Notebook.spawn(system, "Deleted|1");
    await(write(system, notebook, "a", "."));

    assertThat(await(stored().delete("Deleted|1"))).isTrue();

    assertStopsAtWrite(notebook);
    assertThat(await(write(system, "Deleted|1", "b"))).isEqualTo("b");
  }

  /** Persists each element of a list as an atomic write, all in one call of the journal. */
  private static final class ClassicWriter extends AbstractPersistentActor {
    private final ActorRef<String> outcomes;

    ClassicWriter(ActorRef<String> outcomes) {
      this.outcomes = outcomes;
    }

    @Override
    public String persistenceId() {
      return "Classic|1";
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .matchAny(writes ->
              ((List<?>) writes)
                  .forEach(
                      events -> persistAll((List<?>) events, event -> outcomes.tell("stored"))))
          .build();
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
      outcomes.tell(((CommandRefused) cause).reason().name());
    }
  }

  @Test
  @DisplayName(
      "an atomic write with a bad event is rejected as a whole, and its neighbors are stored")
  void rejections() throws Exception {
    var probe = TestProbe.<String>create(system);
    var actor =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                org.apache.pekko.actor.Props.create(
                    ClassicWriter.class, () -> new ClassicWriter(probe.ref())),
                "classic");
    var large = "x".repeat(120_000);

    Adapter.toTyped(actor)
        .tell(
            List.of(
                List.of(large),
                List.of("a", "x".repeat(SizeLimit.EVENTS.bytes())),
                List.of("b", new Object()),
                List.of(large)));

    assertThat(probe.receiveSeveralMessages(6, TIMEOUT))
        .containsExactly(
            "stored", "TOO_LARGE", "TOO_LARGE", "NOT_SERIALIZABLE", "NOT_SERIALIZABLE", "stored");
    assertThat(await(write(system, "Classic|1")).length()).isEqualTo(2 * large.length());
  }

  /** Like {@link Notebook}. The text "delete" deletes the state. */
  private static final class StateNotebook extends DurableStateBehavior<Notebook.Write, String> {
    StateNotebook() {
      super(PersistenceId.of("State", "1"));
    }

    /** Pekko 1.7 has this effect only in its Scala API. */
    @SuppressWarnings("unchecked")
    private static EffectBuilder<String> delete() {
      return (EffectBuilder<String>)
          org.apache.pekko.persistence.typed.state.scaladsl.Effect$.MODULE$.<String>delete();
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public org.apache.pekko.persistence.typed.state.javadsl.CommandHandler<Notebook.Write, String>
        commandHandler() {
      return (state, write) ->
          (write.texts().contains("delete")
                  ? delete()
                  : Effect().persist(state + String.join("", write.texts())))
              .thenReply(write.replyTo(), text -> text);
    }
  }

  private ActorRef<Notebook.Write> spawnStateNotebook() {
    return system.systemActorOf(new StateNotebook(), UUID.randomUUID().toString(), Props.empty());
  }

  @Test
  @DisplayName("a durable state counts on after a deletion, and refuses a second writer")
  void durableState() throws Exception {
    var first = spawnStateNotebook();
    write(system, first, "a");
    write(system, first, "delete");
    await(write(system, first, "b"));

    var second = spawnStateNotebook();
    assertThat(await(write(system, second, "c"))).isEqualTo("bc");
    assertStopsAtWrite(first);
    await(write(system, second, "delete"));
    assertThat(await(write(system, spawnStateNotebook(), "d"))).isEqualTo("d");

    var store =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(
                ReplicatedDurableStateStore.class, "pekko-raft.persistence.state");
    assertThatThrownBy(() -> await(store.deleteObject("State|1", 3)))
        .hasCauseInstanceOf(DeleteRevisionException.class);
    assertThat(await(store.getObject("State|1")).value()).contains("d");
  }

  @Test
  @DisplayName("a durable state that can't be deserialized fails the read")
  void unreadableState() throws Exception {
    var store = PluginStore.get(system);
    await(store.ask(new SaveState("State|bad", TestEvents.state(1, 1, 5))));

    assertThatThrownBy(() ->
            await(
                new ReplicatedDurableStateStore(store, Persistence.get(system))
                    .getObject("State|bad")))
        .isInstanceOf(ExecutionException.class);
  }

  @Test
  @DisplayName("the stored events of an entity are shown with tags and times, without deleted ones")
  void storedEvents() throws Exception {
    await(write(system, "Shown|1", "a", "b", "c", "d", "e"));
    await(PluginStore.get(system).ask(new DeleteEvents("Shown|1", 2)));

    var events = await(EntityReader.of(system).events("Shown|1", 1, 10));
    assertThat(events)
        .extracting(EntityReader.of(system)::deserialize)
        .containsExactly("C", "D", "E");
    assertThat(events).extracting(StoredEvent::tags).containsOnly(Set.of("notes"));
    assertThat(events).allMatch(event -> event.timestamp().toEpochMilli() >= system.startTime());
  }

  @Test
  @DisplayName(
      "a type is listed page by page without its deleted entities, and removed without others")
  void listsAndRemoves() throws Exception {
    var store = PluginStore.get(system);
    var ids = IntStream.range(0, 4000).mapToObj(id -> "Old|" + id).sorted().toList();
    for (var written : ids.stream().map(id -> store.ask(TestEvents.append(id, 1, 1))).toList()) {
      await(written);
    }
    await(write(system, "Older|1", "a"));
    var old = stored();
    await(old.delete("Old|0"));

    var listed = new ArrayList<>(await(old.ids("Old|", Optional.empty(), 2500)));
    listed.addAll(await(old.ids("Old|", Optional.of(listed.get(2499)), 2500)));
    listed.sort(Comparator.naturalOrder());
    assertThat(listed).isEqualTo(ids.subList(1, 4000));

    var all =
        CleanupScope.ofPrefix(CleanupScope.Data.ENTITIES, "Old|").with(RepairOption.RESET_NUMBERS);
    assertThat(
            await(new Repairs(system).cleanUp(all, await(new Repairs(system).preview(all))))
                .with(RepairReport.Status.DONE))
        .hasSize(4000);
    assertThat(await(old.ids("Old|", Optional.empty(), 1))).isEmpty();
    assertThat(await(store.ask(new Describe("Old|0"))).highestSequenceNr()).isZero();
    assertThat(await(old.ids("Old", Optional.empty(), 9))).containsExactly("Older|1");
  }

  @Test
  @DisplayName("the replicated journal is refused as the journal of the peers")
  void notForPeers() {
    assertThatThrownBy(() ->
            systems.start(
                "circular", "pekko-raft.wal.journal-plugin-id = pekko-raft.persistence.journal"))
        .hasStackTraceContaining("names the replicated journal");
  }

  private List<String> recoverAnd(String id, Consumer<ScriptedActor> step) throws Exception {
    var report = new CompletableFuture<List<String>>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            org.apache.pekko.actor.Props.create(
                ScriptedActor.class, () -> new ScriptedActor(id, Recovery.create(), step, report)),
            UUID.randomUUID().toString());
    return await(report);
  }

  @Test
  @DisplayName("a snapshot that can't be saved leaves the stored one with the same sequence number")
  void failedSnapshot() throws Exception {
    var id = "Failed|1";
    await(write(system, id, "a"));
    recoverAnd(id, actor -> actor.saveSnapshot("state"));
    recoverAnd(id, actor -> actor.deleteMessages(1));

    assertThat(recoverAnd(id, actor -> actor.saveSnapshot(new Object())))
        .contains("1:SaveSnapshotFailure");

    assertThat(recoverAnd(id, actor -> actor.deleteSnapshot(1))).contains("1:state");
    assertThat(recoverAnd(id, ScriptedActor::finish)).doesNotContain("1:state");
  }
}
