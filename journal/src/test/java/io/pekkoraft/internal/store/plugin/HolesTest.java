package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Repairs;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.journal.WriteEventAdapter;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the journal handles holes in an entity's sequence numbers. A running actor whose last
 * events have disappeared from the store must not change anything until it has recovered. The holes
 * that Pekko allows, for example after a rejected event, must not stop an actor from writing.
 */
@FullTier
class HolesTest {
  @AutoClose private static PersistenceSystems systems;
  private static ActorSystem<Void> system;

  private final String id = "Holes|" + UUID.randomUUID();
  private final TestProbe<String> outcomes = TestProbe.create(system);

  @BeforeAll
  static void start(@TempDir Path directory) {
    systems = new PersistenceSystems(directory);
    system =
        systems.start(
            "data",
            """
            pekko-raft.persistence.journal {
              event-adapters.failing = "io.pekkoraft.internal.store.plugin.HolesTest$FailingAdapter"
              event-adapter-bindings."java.lang.Integer" = failing
            }
            """);
  }

  public static final class FailingAdapter implements WriteEventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      throw new IllegalArgumentException("no numbers");
    }
  }

  /** A classic actor, which goes on after a rejection. */
  private final class Writer extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return id;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .matchEquals("snapshot", command -> saveSnapshot("state"))
          .matchEquals("delete", command -> deleteMessages(lastSequenceNr()))
          .match(
              List.class,
              events ->
                  persistAll(
                      (List<?>) events, event -> outcomes.ref().tell("stored " + lastSequenceNr())))
          .matchAny(result -> outcomes.ref().tell(result.getClass().getSimpleName()))
          .build();
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
      outcomes.ref().tell("rejected");
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      outcomes.ref().tell("failed");
    }
  }

  private ActorRef spawn() {
    return ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(Props.create(Writer.class, Writer::new), UUID.randomUUID().toString());
  }

  private void expect(ActorRef writer, Object command, String outcome) {
    writer.tell(command, ActorRef.noSender());
    outcomes.expectMessage(Notebook.TIMEOUT, outcome);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  @DisplayName("an actor whose last events have gone changes nothing until it has recovered")
  void lostEvents(int kept) throws Exception {
    var writer = spawn();
    for (var number = 1; number <= 5; number++) {
      expect(writer, List.of("a"), "stored " + number);
    }
    var store = PluginStore.get(system);
    var events = await(store.ask(TestEvents.replay(id, 1))).events();
    await(store.ask(new Purge(id)));
    for (var event : events.subList(0, kept)) {
      await(store.ask(new Append(id, Append.ANY, List.of(event))));
    }

    expect(writer, "snapshot", "SaveSnapshotFailure");
    expect(writer, "delete", "DeleteMessagesFailure");
    expect(writer, List.of("b"), "failed");
    expect(spawn(), List.of("b"), "stored " + (kept + 1));
  }

  @Test
  @DisplayName("an actor from before a repair can't undo it, even after another has recovered")
  void repaired() throws Exception {
    var writer = spawn();
    expect(writer, List.of("wrong"), "stored 1");
    var entities = EntityReader.of(system);
    await(new Repairs(system).replaceEvent(await(entities.events(id, 1, 1)).get(0), "right"));

    var recovered = spawn();
    expect(recovered, "snapshot", "SaveSnapshotSuccess");
    expect(writer, "snapshot", "SaveSnapshotFailure");
    expect(writer, "delete", "DeleteMessagesFailure");
    expect(recovered, "delete", "DeleteMessagesSuccess");
  }

  @Test
  @DisplayName(
      "an actor goes on after events that its serializer, the store or its adapter rejects")
  void rejectedEvents() {
    var writer = spawn();
    var number = 0;
    for (var bad : List.of(new Object(), "x".repeat(SizeLimit.EVENTS.bytes() + 1), 7)) {
      expect(writer, List.of(bad), "rejected");
      expect(writer, List.of(bad), "rejected");
      expect(writer, "snapshot", "SaveSnapshotSuccess");
      expect(writer, "delete", "DeleteMessagesSuccess");
      number += 3;
      expect(writer, List.of("a"), "stored " + number);
    }
  }

  @Test
  @DisplayName("an actor goes on from a snapshot that is ahead of its journal")
  void snapshotAhead() throws Exception {
    var store = PluginStore.get(system);
    await(
        store.ask(
            new SaveSnapshot(
                id, new SnapshotRecord(9, 0, new PayloadCodec(system).encodeAsync("old").join()))));

    assertThat(await(Notebook.write(system, id, "a"))).isEqualTo("olda");
    expect(spawn(), List.of("b"), "stored 11");
  }

  @Test
  @DisplayName("an actor with a rejected event also notices a second writer on its own node")
  void gapFilledOnSameNode() {
    var writer = spawn();
    expect(writer, List.of(7), "rejected");
    expect(spawn(), List.of("a"), "stored 1");

    expect(writer, List.of("b"), "failed");
  }

  @Test
  @DisplayName("an actor notices a second writer that has used the number of its rejected event")
  void filledGap() throws Exception {
    var writer = spawn();
    expect(writer, List.of(7), "rejected");
    var store = PluginStore.get(system);
    var event =
        new EventRecord(
            1,
            0,
            "other node",
            new PayloadCodec(system).encodeAsync("a").join(),
            "",
            Optional.empty(),
            Set.of());
    await(store.ask(new Append(id, 0, List.of(event))));

    expect(writer, List.of("b"), "failed");
    expect(spawn(), List.of("b"), "stored 2");
  }
}
