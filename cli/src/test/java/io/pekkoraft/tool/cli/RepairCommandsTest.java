package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Repairs;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.DurableStateCleanup;
import io.pekkoraft.persistence.javadsl.EventSourcedCleanup;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.store.javadsl.StoredEntities;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests the repair and cleanup of stored data, both through the command line and through the API.
 * The tests share one store, which runs on a single node.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class RepairCommandsTest {
  @TempDir static Path directory;
  @AutoClose private PersistenceSystems systems;
  private final ListAppender<ILoggingEvent> audit = new ListAppender<>();
  private final Logger auditLogger = (Logger) LoggerFactory.getLogger("io.pekkoraft.audit");
  private final Level auditLevel = auditLogger.getLevel();
  private ActorSystem<Void> system;
  private StoredEntities entities;
  private String endpoint;

  record Paid(
      String payer,
      int items,
      BigDecimal amount,
      double rate,
      UUID order,
      byte[] receipt,
      Instant time)
      implements CborSerializable {
    static Paid by(String payer) {
      return new Paid(
          payer,
          2,
          new BigDecimal("1.50"),
          0.1,
          new UUID(7, 8),
          new byte[] {-1, 2},
          Instant.ofEpochSecond(9, 1));
    }
  }

  @BeforeAll
  void serve() throws Exception {
    systems = new PersistenceSystems(directory, 2);
    system =
        systems.start(
            "node",
            """
            include "long-timeouts"
            pekko-raft.client.timeout = 60s
            pekko-raft.limits-for-tests.wal.segment-size = 256 KiB
            pekko-raft.archive { interval = 200ms, location = "%s" }
            b.journal = ${pekko-raft.persistence.journal} { namespace = b }
            """
                .formatted(directory.resolve("archive")));
    await(RaftStore.get(system).ready());
    entities = RaftStore.get(system).storedEntities();
    endpoint =
        "http://127.0.0.1:"
            + await(RaftManagement.bind(system, "127.0.0.1", 0)).localAddress().getPort();
    audit.list = new CopyOnWriteArrayList<>();
    audit.start();
    auditLogger.addAppender(audit);
    auditLogger.setLevel(Level.INFO);
  }

  @AfterAll
  void restoreLogger() {
    auditLogger.detachAppender(audit);
    auditLogger.setLevel(auditLevel);
  }

  private String auditLog() {
    return String.join("\n", audit.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
  }

  private Shell.Outcome ctl(String command) {
    return Shell.run(("ctl --timeout 90 -e " + endpoint + " " + command).split(" "));
  }

  private <R> R store(IdRequest<R> request) throws Exception {
    return await(PluginStore.get(system).ask(request));
  }

  private EntityInventory inventory(String id) throws Exception {
    return store(new Inspect(id));
  }

  private Payload payload(Object value) {
    // Not through the journal's check, which release 0.4.0 did not have.
    var serializer = SerializationExtension.get(system).findSerializerFor(value);
    return new Payload(
        serializer.identifier(),
        Serializers.manifestFor(serializer, value),
        Bytes.wrap(serializer.toBinary(value)));
  }

  /** Appends events from 1970, with the id as their tag. */
  private void append(String id, Object... values) throws Exception {
    for (var value : values) {
      var highest = inventory(id).highest();
      store(
          new Append(
              id,
              highest,
              List.of(
                  new EventRecord(
                      highest + 1, 7, "w", payload(value), "", Optional.empty(), Set.of(id)))));
    }
  }

  private void snapshot(String id, long sequenceNr, String state) throws Exception {
    store(new SaveSnapshot(id, new SnapshotRecord(sequenceNr, 100 + sequenceNr, payload(state))));
  }

  private String recover(String id) throws Exception {
    return await(Notebook.write(system, id));
  }

  /** The command for an event whose JSON an operator has edited. */
  private String replace(String id, long sequenceNr, String from, String to) throws Exception {
    var line =
        ctl("events " + id + " --json --from " + sequenceNr)
            .exits(0)
            .out()
            .lines()
            .findFirst()
            .orElseThrow();
    assertThat(line).contains(from);
    return "replace-event "
        + Files.writeString(
            Files.createTempFile(directory, "event", ".json"), line.replace(from, to));
  }

  private Instant awaitArchived() throws Exception {
    Callable<Optional<Instant>> newest =
        () -> RaftStore.get(system).backups().archive().orElseThrow().newest();
    awaitValue(newest, Optional::isPresent);
    var now = Instant.now();
    // A restore has a precision of one second.
    awaitValue(newest, it -> it.filter(now.plusSeconds(1)::isBefore).isPresent());
    return now;
  }

  @Test
  @DisplayName(
      "a wrong snapshot is dropped after a preview, and the entity recovers from its events")
  void wrongSnapshot() throws Exception {
    append("lamp:1", "a", "b", "c");
    snapshot("lamp:1", 1, "a");
    snapshot("lamp:1", 2, "wrong");

    assertThat(ctl("drop-snapshots lamp:1 --from 2").exits(1).out())
        .contains("lamp:1: delete snapshot 2", "running actor");
    assertThat(recover("lamp:1")).isEqualTo("wrongc");
    ctl("drop-snapshots lamp:1 --from 2 --yes").exits(0);

    assertThat(recover("lamp:1")).isEqualTo("abc");
    assertThat(inventory("lamp:1").snapshotsIn(0, 9)).containsExactly(1L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"replace", "drop"})
  @DisplayName(
      "a running actor cannot persist an event that follows from its state before a repair")
  void runningActor(String repair) throws Exception {
    var id = "running-" + repair;
    append(id, "a", "b");
    snapshot(id, 2, "wrong");
    var actor = Notebook.spawn(system, id);
    assertThat(await(Notebook.write(system, actor, "c"))).isEqualTo("wrongc");
    var command = repair.equals("drop") ? "drop-snapshots " + id : replace(id, 1, "\"a\"", "\"x\"");
    ctl(command + " --yes").exits(0);

    var probe = TestProbe.<String>create(system);
    actor.tell(new Notebook.Write(List.of("stale"), probe.ref()));
    probe.expectTerminated(actor, Notebook.TIMEOUT);

    assertThat(await(Notebook.write(system, id, "d")))
        .isEqualTo(repair.equals("drop") ? "abcd" : "xbcd");
  }

  @Test
  @DisplayName("what a recovery needs is only deleted by force")
  void recovery() throws Exception {
    append("need-1", "a", "b", "c");
    snapshot("need-1", 2, "ab");
    assertThat(ctl("delete-events need-1 --to 3 --yes").exits(1).out()).contains("without event 3");
    ctl("delete-events need-1 --to 1 --yes").exits(0);
    var replace = replace("need-1", 2, "\"b\"", "\"x\"");
    assertThat(ctl(replace + " --yes").exits(1).out()).contains("without event 1");
    assertThat(ctl(replace + " --yes --keep-snapshots").exits(0).out())
        .contains("stays part of snapshot 2");
    snapshot("need-only-snapshot", 0, "s");
    append("need-unreadable", "a");
    store(new SaveSnapshot("need-unreadable", TestEvents.snapshot(1, 3)));
    assertThat(ctl("delete-events need-unreadable --yes").exits(1).out())
        .contains("could not recover from snapshot 1");

    assertThat(ctl("cleanup --prefix need- --delete snapshots --yes").exits(1).out())
        .contains("Changed: 1. Refused: 2.");

    assertThat(recover("need-1")).isEqualTo("abc");
    assertThat(recover("need-unreadable")).isEqualTo("a");
    ctl("drop-snapshots need-1 --yes --force").exits(0);
    assertThat(recover("need-1")).isEqualTo("xc");
  }

  @Test
  @DisplayName(
      "only the payload of an edited event changes, and the old one stays only in the archive")
  void wrongEvent() throws Exception {
    var secret = Marker.random();
    for (var number = 1; number <= 10; number++) {
      append("pay-1", Paid.by(number == 5 ? secret.text() : "ann"));
    }
    var before = store(TestEvents.replay("pay-1", 1));
    var earlier = " --even-if-erased --time " + awaitArchived();
    await(RaftStore.get(system).erase()); // So that no other deletion leads to the next one.
    assertThat(secret.filesIn(directory.resolve("node"))).isNotEmpty();
    var outdated = replace("pay-1", 5, secret.text(), "bob");
    var command = replace("pay-1", 5, secret.text(), "anonymous");
    assertThat(ctl(command).exits(1).out()).contains(secret.text(), "anonymous");
    assertThat(store(TestEvents.replay("pay-1", 1))).isEqualTo(before);

    ctl(command + " --yes").exits(0);
    ctl(command + " --yes").exits(0);
    assertThat(ctl(outdated + " --yes --force").exits(1).err()).contains("read the event again");

    var expected = new ArrayList<>(before.events());
    expected.set(4, expected.get(4).withPayload(payload(Paid.by("anonymous"))));
    assertThat(store(TestEvents.replay("pay-1", 1)))
        .isEqualTo(new EventPage(expected, before.offsets(), false, 10, 0, 0));
    await(RaftStore.get(system).erase());
    assertThat(secret.filesIn(directory.resolve("node"))).isEmpty();
    assertThat(auditLog())
        .contains("pay-1: replace the payload of event 5")
        .doesNotContain(secret.text(), "anonymous", before.events().get(4).payload().sha256());

    var later = " --even-if-erased --time " + awaitArchived();
    ctl("delete-entity pay-1 --reset --yes").exits(0);
    assertThat(ctl("undelete-entity pay-1" + earlier).exits(1).err()).contains("was replaced");
    ctl("undelete-entity pay-1" + later).exits(0);
    assertThat(ctl("events pay-1").out()).contains("anonymous").doesNotContain(secret.text());
    ctl("delete-entity pay-1 --yes").exits(0);
    ctl("undelete-entity pay-1 --force" + earlier).exits(0);
    assertThat(ctl("events pay-1").out()).contains(secret.text());
  }

  @Test
  @DisplayName("the archive does not give an erased entity back")
  void undeleteErased() throws Exception {
    append("erased-1", Paid.by("ann"));
    append("deleted-1", Paid.by("bob"));
    var time = " --time " + awaitArchived();
    ctl("delete-entity deleted-1 --yes").exits(0);
    ctl("erase erased-1 --yes --confirm-deleted last").exits(0);

    for (var command : List.of("events", "undelete-entity --force --even-if-erased")) {
      assertThat(ctl(command + " erased-1" + time).exits(1).err()).contains("was erased after");
    }
    assertThat(store(TestEvents.replay("erased-1", 1)).events()).isEmpty();

    var other = "undelete-entity deleted-1" + time;
    assertThat(ctl(other + " --force").exits(1).err())
        .contains("may have been erased", "--even-if-erased");
    ctl(other + " --even-if-erased").exits(0);
    assertThat(store(TestEvents.replay("deleted-1", 1)).events()).hasSize(1);
  }

  record Measured(String owner, List<Object> values, long serial) implements CborSerializable {}

  @Test
  @DisplayName("the fields that are not edited keep their types, and the digits that jq rounds")
  void untypedFields() throws Exception {
    List<Object> values = List.of(2.5, new BigDecimal("2.5"), 0.1f, 1.0, Map.of("nested", 0.3));
    append("measured-1", new Measured("ann", values, 9007199254740993L));
    var command = replace("measured-1", 1, "\"ann\"", "\"bob\"");
    var file = Path.of(command.substring(command.indexOf(' ') + 1));
    Files.writeString(file, Files.readString(file).replace("740993", "740992"));

    ctl(command + " --yes").exits(0);

    assertThat(store(TestEvents.replay("measured-1", 1)).events().get(0).payload())
        .isEqualTo(payload(new Measured("bob", values, 9007199254740993L)));
    assertThat(ctl(replace("measured-1", 1, "\"serial\"", "\"typo\":1,\"serial\"")).exits(1).out())
        .contains("may ignore the edited field");
  }

  @Test
  @DisplayName(
      "a payload that can't be deserialized is only stored by force, and can be replaced again")
  void unreadable() throws Exception {
    append("bad-1", Paid.by("ann"));
    var command = replace("bad-1", 1, "\"items\":2", "\"items\":\"two\"");
    assertThat(ctl(command + " --yes").exits(1).out()).contains("can't be deserialized");
    ctl(command + " --yes --force").exits(0);

    var bytes = Files.write(directory.resolve("bytes"), payload(Paid.by("eve")).bytes().toArray());
    ctl(replace("bad-1", 1, "two", "two") + " --yes --bytes " + bytes).exits(0);
    assertThat(ctl("events bad-1").out()).contains("\"eve\"");
    ctl("replace-event " + bytes).exits(ExitCode.USAGE);
  }

  @Test
  @DisplayName("a cleanup unlists the ids without data, beyond a page, and spares the open ones")
  void emptyIds() throws Exception {
    var plugin = PluginStore.get(system);
    var ids = IntStream.range(0, 600).mapToObj(it -> "Order|" + it);
    await(
        CompletionStages.all(
            ids.map(id ->
                    plugin
                        .ask(TestEvents.append(id, 1, 1))
                        .thenCompose(done -> plugin.ask(new DeleteEvents(id, 1))))
                .toList()));
    await(Notebook.write(system, "Order|open", "a"));

    var outcome = ctl("cleanup --prefix Order| --only-empty --yes --progress").exits(0);

    assertThat(outcome.out()).contains("and 580 more", "Changed: 600.");
    assertThat(outcome.err()).contains("100 %");
    var queries =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    assertThat(
            await(
                queries
                    .currentPersistenceIds()
                    .filter(id -> id.startsWith("Order|"))
                    .runWith(Sink.seq(), system)))
        .containsExactly("Order|open");
    assertThatThrownBy(() -> store(TestEvents.append("Order|7", 2, 2)))
        .hasMessageContaining("deleted");
    ctl("cleanup --prefix Order|7 --reset --yes").exits(0);
    store(TestEvents.append("Order|7", 1, 1));
  }

  @Test
  @DisplayName("a cleanup by age needs consent for a prefix in use, and keeps to its namespace")
  void age() throws Exception {
    for (var id : List.of("age-old", "age-event", "age-snapshot", "age-state", "@b:age-old")) {
      append(id, "a");
    }
    await(Notebook.write(system, "age-event", "b"));
    store(new SaveSnapshot("age-snapshot", new SnapshotRecord(1, 0, payload("a"))));
    store(new SaveState("age-state", new StateRecord(1, 0, 5, Optional.of(payload("a")), "")));

    assertThat(ctl("cleanup --prefix age- --yes --force").exits(1).err())
        .contains("was written at", "--in-use");
    assertThat(ctl("cleanup --prefix= --in-use --yes").exits(1).err()).contains("all entities");
    ctl("cleanup --prefix age- --older-than 30 --in-use --yes").exits(ExitCode.USAGE);
    ctl("cleanup --prefix age- --older-than 30d --in-use --yes").exits(0);

    assertThat(await(entities.ids("age-", Optional.empty(), 9)))
        .containsExactlyInAnyOrder("age-event", "age-snapshot", "age-state");
    assertThat(
            ctl("cleanup -n b --prefix age- --yes --json")
                .exits(0)
                .json()
                .findValuesAsText("status"))
        .containsExactly("done");
  }

  @Test
  @DisplayName("a cleanup changes only what its preview has shown")
  void writtenSincePreview() throws Exception {
    append("late-1", "a");
    append("late-2", "a");
    var cleanup = CleanupScope.ofPrefix(Data.ENTITIES, "late-");
    var preview = await(new Repairs(system).preview(cleanup));
    append("late-2", "b");
    append("late-3", "a");

    assertThat(await(new Repairs(system).cleanUp(cleanup, preview)).with(Status.SKIPPED))
        .hasSize(1);
    assertThat(await(entities.ids("late-", Optional.empty(), 9)))
        .containsExactlyInAnyOrder("late-2", "late-3");
  }

  @Test
  @DisplayName("a deletion names the projections that read its events, which still get them")
  void projection() throws Exception {
    append("seen", "a", "b");
    snapshot("seen", 2, "ab");
    var projection =
        RaftProjection
            .<Offset, org.apache.pekko.projection.eventsourced.EventEnvelope<String>, String>
                exactlyOnce(
                    ProjectionId.of("last", "1"),
                    EventSourcedProvider.eventsByTag(system, RaftReadJournal.Identifier(), "seen"),
                    View.of("last", String.class),
                    (rows, envelope) -> rows.put(envelope.event(), ""));
    system.systemActorOf(ProjectionBehavior.create(projection), "last", Props.empty());
    awaitValue(() -> ctl("rows last --json").out(), it -> it.contains("\"b\""));
    ctl("pause last").exits(0);
    append("seen", "c");
    append("unseen", "a");

    assertThat(ctl("delete-entity unseen --yes").exits(0).out()).doesNotContain("View last");
    assertThat(ctl("delete-events seen --yes").exits(0).out())
        .contains("events 1 to 2", "View last may keep");
    ctl("delete-entity seen --yes").exits(0);
    ctl("resume last").exits(0);

    awaitValue(() -> ctl("rows last --json").out(), it -> it.contains("\"c\""));
    // A rebuild would get events that are not swept.
    ctl("erase seen --yes --wait 90 --confirm-deleted last").exits(0);
    assertThat(ctl("rebuild last --yes").exits(1).err()).contains("were deleted");
  }

  @Test
  @DisplayName("EventSourcedCleanup keeps snapshots by number and time, as the other plugins do")
  void beforeSnapshot() throws Exception {
    var cleanup = new EventSourcedCleanup(system);
    append("keep", "a", "b", "c", "d", "e");
    await(cleanup.cleanupBeforeSnapshot("keep"));
    assertThat(await(cleanup.deleteBeforeSnapshot("keep", 1))).isEmpty();
    assertThat(recover("keep")).isEqualTo("abcde");
    for (var number = 1; number <= 4; number++) {
      snapshot("keep", number, "ABCD".substring(0, number));
    }

    assertThat(await(cleanup.deleteBeforeSnapshot("keep", 1, 101)).orElseThrow().sequenceNr())
        .isEqualTo(2);
    await(cleanup.cleanupBeforeSnapshot("keep", 2));
    assertThat(inventory("keep").firstEvent()).isEqualTo(4);
    await(cleanup.cleanupBeforeSnapshot(List.of("keep", "unknown")));
    assertThat(inventory("keep").firstEvent()).isEqualTo(5);
    await(cleanup.deleteAllEvents("keep", false));
    assertThat(inventory("keep").highest()).isEqualTo(5);
    await(cleanup.deleteAllEvents("keep", true));
    assertThat(inventory("keep").highest()).isZero();
    assertThat(inventory("keep").snapshotsIn(0, 9)).containsExactly(4L, 3L);
    assertThat(await(Notebook.write(system, "keep", "f"))).isEqualTo("ABCDf");
    await(cleanup.deleteSnapshot("keep"));
    assertThat(recover("keep")).isEqualTo("f");
    assertThat(auditLog()).contains("keep: delete the events up to 3");
  }

  @Test
  @DisplayName("the cleanups for Java and Scala delete only their kind of data, in their namespace")
  void eventsAndStateUnderOneId() throws Exception {
    append("both", "a");
    append("@b:both", "a");
    store(new SaveState("both", TestEvents.state(1, 5, 100_000)));
    var ids = CollectionConverters.asScala(List.of("both", "unknown")).toSeq();

    await(
        PayloadCodec.toJava(
            new io.pekkoraft.persistence.scaladsl.EventSourcedCleanup(system, "b.journal")
                .deleteAll(ids, true)));
    assertThat(inventory("@b:both").summary()).isEqualTo(new IdSummary("@b:both", 0, 0, false));
    await(new EventSourcedCleanup(system).deleteAll(List.of("both", "both"), false));
    assertThat(store(new LoadState("both"))).contains(TestEvents.state(1, 5, 100_000));
    assertThat(await(Notebook.write(system, "both", "b"))).isEqualTo("b");

    await(new DurableStateCleanup(system).deleteStates(List.of("both", "both"), false));
    assertThat(inventory("both").summary()).isEqualTo(new IdSummary("both", 3, 2, true));
    await(
        PayloadCodec.toJava(
            new io.pekkoraft.persistence.scaladsl.DurableStateCleanup(system)
                .deleteStates(ids, true)));
    assertThat(store(new LoadState("both"))).isEmpty();
    assertThat(recover("both")).isEqualTo("b");
    assertThatThrownBy(() -> new EventSourcedCleanup(system, "pekko.persistence.journal.inmem"))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
