package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.state.ReplicatedDurableStateStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.serialization.AsyncSerializerWithStringManifestCS;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/**
 * Tests the persistence plugins in an application that has two tenants in separate namespaces, a
 * slow serializer, and non-default Pekko settings.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class PluginSettingsTest {
  private static final String SETTINGS =
      """
      b.journal = ${pekko-raft.persistence.journal} {
        namespace = b
        event-adapters.words = "io.pekkoraft.internal.store.plugin.ScriptedActor$Words"
        event-adapter-bindings."java.lang.String" = words
      }
      b.snapshots = ${pekko-raft.persistence.snapshot-store} {
        namespace = b
        snapshot-is-optional = on
      }
      b.former-snapshots = ${pekko-raft.persistence.snapshot-store} { namespace = "" }
      a.snapshots = ${pekko-raft.persistence.snapshot-store} { namespace = "" }
      pekko.persistence.snapshot-store.plugin = a.snapshots
      b.state = ${pekko-raft.persistence.state} { namespace = b }
      b.query = ${pekko-raft.persistence.query} { write-plugin = b.journal }
      pekko.persistence.max-concurrent-recoveries = 2
      pekko.persistence.journal.auto-start-journals = [b.journal]
      pekko.actor {
        serialize-messages = on
        serializers.keys = "io.pekkoraft.internal.store.plugin.PluginSettingsTest$KeyService"
        serialization-bindings."io.pekkoraft.internal.store.plugin.PluginSettingsTest$Secret" = keys
      }
      """;

  @AutoClose private PersistenceSystems systems;
  private ActorSystem<Void> system;

  record Secret(String text) {}

  /** Answers once {@link #available} is complete. For the text "blocking", it blocks until then. */
  public static final class KeyService extends AsyncSerializerWithStringManifestCS {
    static final AtomicInteger CALLS = new AtomicInteger();
    static volatile CompletableFuture<Done> available;

    public KeyService(ExtendedActorSystem system) {
      super(system);
    }

    static void pause() {
      CALLS.set(0);
      available = new CompletableFuture<>();
    }

    @Override
    public int identifier() {
      return 9001;
    }

    @Override
    public String manifest(Object value) {
      return "";
    }

    @Override
    public CompletionStage<byte[]> toBinaryAsyncCS(Object value) {
      CALLS.incrementAndGet();
      if (value.equals(new Secret("blocking"))) {
        available.join();
      }
      return available.thenApplyAsync(
          done -> ((Secret) value).text().getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public CompletionStage<Object> fromBinaryAsyncCS(byte[] bytes, String manifest) {
      CALLS.incrementAndGet();
      return available.thenApplyAsync(
          done -> new Secret(new String(bytes, StandardCharsets.UTF_8)));
    }
  }

  private static final class OfTenantB extends ScriptedActor {
    OfTenantB(String id, Consumer<ScriptedActor> step, CompletableFuture<List<String>> report) {
      super(id, Recovery.create(), step, report);
    }

    @Override
    public String journalPluginId() {
      return "b.journal";
    }

    @Override
    public String snapshotPluginId() {
      return "b.snapshots";
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) {
    systems = new PersistenceSystems(directory);
    system = systems.start("data", SETTINGS);
  }

  @AfterEach
  void resume() {
    Optional.ofNullable(KeyService.available).ifPresent(it -> it.complete(Done.done()));
  }

  private CompletableFuture<List<String>> ofA(String id, Consumer<ScriptedActor> step) {
    return ScriptedActor.start(
        system, report -> new ScriptedActor(id, Recovery.create(), step, report));
  }

  private CompletableFuture<List<String>> ofB(String id, Consumer<ScriptedActor> step) {
    return ScriptedActor.start(system, report -> new OfTenantB(id, step, report));
  }

  private static Consumer<ScriptedActor> writing(String tag, Object... events) {
    return actor ->
        actor.write(Stream.of(events).map(event -> new Tagged(event, Set.of(tag))).toList());
  }

  private RaftReadJournal queries(String id) {
    return PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, id);
  }

  private ReplicatedDurableStateStore states(String id) {
    return DurableStateStoreRegistry.get(system)
        .getDurableStateStoreFor(ReplicatedDurableStateStore.class, id);
  }

  private <T> List<T> all(Source<T, ?> source) throws Exception {
    return await(source.runWith(Sink.seq(), system));
  }

  private List<String> events(Source<EventEnvelope, ?> source) throws Exception {
    return all(source.map(envelope -> envelope.persistenceId() + "=" + envelope.event()));
  }

  @Test
  @DisplayName("two tenants with the same ids and tags have their own data, adapters and settings")
  void tenants() throws Exception {
    var a = queries(RaftReadJournal.Identifier());
    var b = queries("b.query");
    var start = Offset.noOffset();
    var live = b.eventsByTag("t", start).map(EventEnvelope::event).runWith(Sink.head(), system);
    await(ofA("Cart|1", writing("t", "a a", "a")));
    await(ofA("Cart|1", actor -> actor.saveSnapshot("of a")));
    await(ofA("@b:Cart|1", writing("@b:t", "disguised")));

    assertThat(await(ofB("Cart|1", writing("t", "b c")))).startsWith("0:recovered", "1:b c");
    assertThat(await(live)).isEqualTo("b");
    assertThat(events(a.currentEventsByTag("t", start))).containsExactly("Cart|1=a a", "Cart|1=a");
    assertThat(events(a.currentAllEvents(start)))
        .contains("@b:Cart|1=disguised")
        .doesNotContain("Cart|1=b c");
    for (var query :
        List.of(
            b.currentEventsByTag("t", start),
            b.currentAllEvents(start),
            b.currentEventsByPersistenceId("Cart|1", 0, 9))) {
      assertThat(events(query)).containsExactly("Cart|1=b", "Cart|1=c");
    }
    var slice = b.sliceForPersistenceId("Cart|1");
    assertThat(
            all(
                b.currentEventsBySlices("Cart", slice, slice, start)
                    .map(it -> it.entityType() + it.slice())))
        .containsExactly("Cart" + slice, "Cart" + slice);
    assertThat(all(b.currentPersistenceIds())).containsExactly("Cart|1");
    assertThat(all(b.currentPersistenceIds(Optional.empty(), 9))).containsExactly("Cart|1");
    assertThat(all(a.currentPersistenceIds(Optional.empty(), 999)))
        .containsOnlyOnce("Cart|1", "@b:Cart|1");

    await(PluginStore.get(system).ask(new SaveSnapshot("@b:Cart|1", TestEvents.snapshot(1, 5))));
    assertThat(await(ofB("Cart|1", actor -> actor.deleteSnapshot(2))))
        .as("an unreadable snapshot is optional")
        .startsWith("1:b", "1:c");
    assertThat(await(RaftStore.get(system).storedEntities().inNamespace("b").delete("Cart|1")))
        .isTrue();
    assertThat(all(b.currentPersistenceIds())).isEmpty();
    assertThat(await(ofA("Cart|1", ScriptedActor::finish))).startsWith("2:of a", "2:recovered");
  }

  private List<String> recover(String journal, String snapshots, Recovery recovery)
      throws Exception {
    return await(
        ScriptedActor.start(
            system,
            report ->
                new ScriptedActor("Mixed|1", recovery, ScriptedActor::finish, report) {
                  @Override
                  public String journalPluginId() {
                    return journal;
                  }

                  @Override
                  public String snapshotPluginId() {
                    return snapshots;
                  }

                  @Override
                  public void onRecoveryFailure(Throwable cause, Option<Object> event) {
                    report.complete(List.of(cause.getMessage()));
                  }
                }));
  }

  @Test
  @DisplayName("an entity whose journal and snapshot store have different namespaces is refused")
  void mixedNamespaces() throws Exception {
    await(ofA("Mixed|1", writing("mixed", "a")));
    await(ofA("Mixed|1", actor -> actor.saveSnapshot("of a")));

    // An entity that loads no snapshot would still overwrite those of the other tenant.
    for (var recovery : List.of(Recovery.create(), Recovery.none())) {
      assertThat(recover("b.journal", "", recovery).getFirst())
          .contains("Mixed|1", "namespace b", "default namespace", "snapshotPluginId");
      assertThat(recover("b.journal", "pekko-raft.persistence.snapshot-store", recovery).getFirst())
          .contains("snapshotPluginId");
      assertThat(recover("", "b.snapshots", recovery).getFirst()).contains("journalPluginId");
    }
    assertThat(recover("b.journal", "b.snapshots", Recovery.create())).startsWith("0:recovered");
    assertThat(recover("b.journal", "b.former-snapshots", Recovery.create()))
        .as("a copy that names the default namespace opens the snapshots that are there")
        .startsWith("1:of a", "1:recovered");
  }

  @Test
  @DisplayName("only the readers of its own tenant get the rows of a view")
  void viewOfOneTenant() throws Exception {
    var view = View.of("of-b", String.class);
    var source = EventSourcedProvider.<String>eventsByTag(system, "b.query", "viewed");
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(view.name(), "all"),
            source,
            view,
            (rows, envelope) -> rows.put("last", envelope.event()));
    var instance =
        system.systemActorOf(
            ProjectionBehavior.create(projection),
            view.name(),
            org.apache.pekko.actor.typed.Props.empty());
    var other = ViewReader.of(system, view);
    assertThat(await(other.get("last"))).isEmpty();

    await(ofB("Viewed|1", writing("viewed", "secret")));
    var own = ViewReader.of(system, view, "b.journal");
    awaitValue(() -> await(own.get("last")), Optional.of("secret")::equals);

    for (var read :
        List.of(
            other.get("last"),
            other.getAll(List.of("last")),
            other.page(view.byKey(), 1),
            other.count(view.byKey()),
            other.stream(view.byKey()).runWith(Sink.ignore(), system))) {
      assertThatThrownBy(() -> await(read))
          .hasCauseInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll("namespace b", "ViewReader.of");
    }
    instance.tell(ProjectionBehavior.stopMessage());
    await(RaftStore.get(system).storedEntities().inNamespace("b").delete("Viewed|1"));
  }

  @Test
  @DisplayName("two tenants have their own durable states")
  void tenantsWithStates() throws Exception {
    var a = states("pekko-raft.persistence.state");
    var b = states("b.state");
    await(a.upsertObject("State|1", 1, "a", "t"));
    await(b.upsertObject("State|1", 1, "b", "t"));
    await(b.deleteObject("State|1", 2));

    assertThat(await(a.getObject("State|1")).value()).contains("a");
    assertThat(await(b.getObject("State|1")).value()).isEmpty();
    for (var tenant : List.of(a, b)) {
      assertThat(all(tenant.currentChanges("t", Offset.noOffset()).map(it -> it.persistenceId())))
          .containsExactly("State|1");
    }
  }

  @Test
  @DisplayName("a copied section without a namespace is refused, at the start or at its first use")
  void copyWithoutNamespace() {
    assertThatThrownBy(() -> systems.start("copy", "c = ${pekko-raft.persistence.journal}"))
        .hasStackTraceContaining("Set c.namespace");

    var copy = system.settings().config().getConfig("b.query").atKey("c");
    var queries = PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, "c", copy);
    assertThatThrownBy(queries::currentPersistenceIds).hasMessageContaining("b.query and c take");
  }

  @Test
  @DisplayName(
      "more serializations than threads wait at once, hold up no other id, and keep their order")
  void slowSerializer() throws Exception {
    KeyService.pause();
    var waiting =
        IntStream.range(0, 100)
            .mapToObj(i -> ofA("Secret|" + i, writing("secret", new Secret("x"), "y")))
            .toList();
    var blocked = ofA("Blocked|1", writing("blocked", new Secret("blocking")));
    var snapshot = ofA("Blocked|2", actor -> actor.saveSnapshot(new Secret("blocking")));
    var states = states("pekko-raft.persistence.state");
    states.upsertObject("Secret|state", 1, new Secret("s"), "");
    var state = states.getObject("Secret|state");
    awaitUntil(() -> KeyService.CALLS.get() == 103);
    var successor = ofA("Secret|0", ScriptedActor::finish);

    assertThat(await(ofA("Other|1", writing("other", "z")))).contains("1:z");
    resume();

    for (var report : waiting) {
      assertThat(await(report)).contains("2:y");
    }
    assertThat(await(successor)).startsWith("1:Secret[text=x]", "2:y", "2:recovered");
    assertThat(await(blocked)).contains("1:Secret[text=blocking]");
    assertThat(await(snapshot)).contains("0:SaveSnapshotSuccess");
    assertThat(await(state).value()).contains(new Secret("s"));

    KeyService.pause();
    var read =
        queries(RaftReadJournal.Identifier())
            .currentEventsByTag("secret", Offset.noOffset())
            .runWith(Sink.seq(), system);
    awaitUntil(() -> KeyService.CALLS.get() > 1);
    resume();
    assertThat(await(read)).hasSize(200);
  }

  @Test
  @DisplayName("while actors hold all recovery permits, a further actor waits, and a peer does not")
  void recoveryPermits() throws Exception {
    KeyService.pause();
    resume();
    await(ofA("Permit|1", writing("permit", new Secret("x"))));
    KeyService.pause();
    var recoveries =
        Stream.generate(() -> ofA("Permit|1", ScriptedActor::finish)).limit(5).toList();
    awaitUntil(() -> KeyService.CALLS.get() >= 2);

    var probe = TestProbe.<SelfMessage>create(system);
    var persistence =
        new PeerPersistence("raft|late/p1", "pekko-raft.local-journal", 0).factory(() -> 0);
    system.systemActorOf(
        Behaviors.setup(peer -> {
          persistence.spawn(peer, probe.ref(), RaftDispatchers.PEERS_ID);
          return Behaviors.empty();
        }),
        "late-peer",
        org.apache.pekko.actor.typed.Props.empty());
    probe.expectMessageClass(SelfMessage.Recovered.class, Duration.ofSeconds(20));

    assertThat(KeyService.CALLS).hasValue(2);
    resume();
    for (var recovery : recoveries) {
      assertThat(await(recovery)).contains("1:recovered");
    }
  }
}
