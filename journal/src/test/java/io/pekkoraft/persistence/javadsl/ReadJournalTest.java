package io.pekkoraft.persistence.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Notebook.write;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.apache.pekko.persistence.query.Offset.noOffset;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.opentelemetry.context.Context;
import io.opentelemetry.context.ContextKey;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.adminapi.ReaderLag;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.state.ScalaDurableStateStore;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.FutureConverters;

/**
 * Tests {@link RaftReadJournal} through Pekko's persistence query interfaces. The tests run the
 * library's persistence plugins in one JVM.
 */
@FullTier
class ReadJournalTest {
  @AutoClose private static PersistenceSystems systems;
  private static ActorSystem<Void> system;
  private static RaftReadJournal journal;
  private static RaftReadJournal skipping;

  @BeforeAll
  static void start(@TempDir Path directory) {
    systems = new PersistenceSystems(directory, 3);
    system =
        systems.start(
            "node",
            """
            skipping = ${pekko-raft.persistence.query} {
              write-plugin = pekko-raft.persistence.journal
              skip-unreadable = ["Broken|1#1", "Sound|1#2", "Sound|1#3"]
            }
            skipping-state = ${pekko-raft.persistence.state} {
              namespace = b
              skip-unreadable = ["@b:Cart|1#1"]
            }
            """
                + LocalPlacement.TEST_REPLICAS
                + " = 3");
    journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    skipping = PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, "skipping");
  }

  private static <T> List<T> all(Source<T, NotUsed> source) throws Exception {
    return await(source.runWith(Sink.seq(), system));
  }

  private static <T> T next(SinkQueueWithCancel<T> queue) throws Exception {
    return await(queue.pull()).orElseThrow();
  }

  @Test
  @DisplayName("live queries let the groups sleep, and follow a leader that is replaced or stops")
  void live() throws Exception {

    var id = "Live|1";
    var ids = journal.persistenceIds().filter(id::equals).runWith(Sink.head(), system);
    var byId =
        journal
            .eventsByPersistenceId(id, 2, 3)
            .map(EventEnvelope::event)
            .runWith(Sink.seq(), system);
    var bySlices =
        journal
            .<String>eventsBySlices("Live", 0, 1023, noOffset())
            .map(envelope -> envelope.event())
            .runWith(Sink.queue(), system);
    var group = RaftStore.get(system).groups().get(Slices.groupOf(id, 3)).admin();

    await(write(system, id, "a"));
    assertThat(next(bySlices)).as("typed adapters are not applied").isEqualTo("A");
    var leader = transferLeadership(group);
    await(write(system, id, "b"));
    assertThat(next(bySlices)).isEqualTo("B");
    await(group.stopPeer(leader));
    await(write(system, id, "c"));
    assertThat(next(bySlices)).isEqualTo("C");

    assertThat(await(ids)).isEqualTo(id);
    assertThat(await(byId)).containsExactly("B", "C");
    bySlices.cancel();
    await(group.startPeer(leader));
  }

  @Test
  @DisplayName("the Scala interfaces find events, their times and their slices")
  void scala() throws Exception {

    io.pekkoraft.persistence.scaladsl.RaftReadJournal scala =
        PersistenceQuery.get(system)
            .readJournalFor(io.pekkoraft.persistence.scaladsl.RaftReadJournal.Identifier());
    var id = "Scala|1";
    await(write(system, id, "a", "b"));
    var slice = scala.sliceForPersistenceId(id);

    var second = await(FutureConverters.asJava(scala.<String>loadEnvelope(id, 2)));
    assertThat(List.of(second.event(), second.entityType(), second.slice()))
        .isEqualTo(List.of("B", "Scala", Persistence.get(system).sliceForPersistenceId(id)));
    assertThat(await(FutureConverters.asJava(scala.timestampOf(id, 2))).get().toEpochMilli())
        .isEqualTo(second.timestamp())
        .isPositive();
    assertThat(
            await(FutureConverters.asJava(scala.currentLastSequenceNumberByPersistenceId(id)))
                .get())
        .isEqualTo(2L);
    assertThat(all(scala.currentEventsBySlices("Scala", slice, slice, noOffset()).asJava()))
        .hasSize(2);
    assertThat(all(scala.eventsByTag("notes", noOffset()).asJava().take(2))).hasSize(2);
    assertThat(await(journal.timestampOf(id, 3))).isEmpty();
    assertThat(await(journal.currentLastSequenceNumberByPersistenceId("none"))).isEmpty();
    assertThatThrownBy(() -> await(journal.loadEnvelope(id, 3)))
        .hasCauseInstanceOf(NoSuchElementException.class);
  }

  @Test
  @DisplayName("the pages of ids hold each id once, also one whose events are all deleted")
  void ids() throws Exception {

    for (var id = 0; id < 7; id++) {
      await(write(system, "Id|" + id * 7919, "a"));
    }
    await(PluginStore.get(system).ask(new DeleteEvents("Id|0", 1)));

    var paged = new ArrayList<String>();
    for (var page = all(journal.currentPersistenceIds(Optional.empty(), 3)); !page.isEmpty(); ) {
      assertThat(page).hasSizeLessThanOrEqualTo(3);
      paged.addAll(page);
      page = all(journal.currentPersistenceIds(Optional.of(page.get(page.size() - 1)), 3));
    }

    assertThat(paged)
        .contains("Id|0")
        .containsExactlyInAnyOrderElementsOf(all(journal.currentPersistenceIds()));
  }

  @Test
  @DisplayName("the readers of durable states get the last change of each, also a deletion")
  void states() throws Exception {

    ScalaDurableStateStore scala =
        DurableStateStoreRegistry.get(system).durableStateStoreFor("pekko-raft.persistence.state");
    var store = scala.store();
    await(store.upsertObject("State|1", 1, "a", "tag"));
    await(store.upsertObject("State|1", 2, "b", "tag"));
    var live = scala.changes("tag", noOffset()).asJava().runWith(Sink.queue(), system);

    var update = (UpdatedDurableState<Object>) next(live);
    assertThat(update.value()).isEqualTo("b");
    assertThat(all(store.currentChanges("tag", update.offset()))).isEmpty();
    await(store.deleteObject("State|1", 3));
    assertThat(((DeletedDurableState<Object>) next(live)).revision()).isEqualTo(3);
    assertThat(all(scala.currentChangesBySlices("State", 0, 1023, noOffset()).asJava())).hasSize(1);
    assertThat(all(store.currentPersistenceIds(Optional.empty(), Long.MAX_VALUE)))
        .containsExactly("State|1");
    live.cancel();
  }

  @Test
  @DisplayName("an event that can't be read fails the query, whose error says how to skip it")
  void unreadable() throws Exception {
    var before = await(journal.currentOffset());
    await(PluginStore.get(system).ask(TestEvents.append("Broken|1", 1, 2)));

    var failure = catchThrowable(() -> all(journal.currentAllEvents(before)));

    assertThat(failure)
        .hasMessageContainingAll(
            "1 of Broken|1 can't be deserialized",
            "\"Broken|1#1\" to pekko-raft.persistence.query.skip-unreadable");
    assertThatThrownBy(() -> all(skipping.currentAllEvents(before)))
        .hasMessageContaining("\"Broken|1#2\" to skipping.skip-unreadable");
  }

  @Test
  @DisplayName("a reader that groups events gets all but the named one that can't be read")
  void skipsEvent() throws Exception {
    var before = await(journal.currentOffset());
    await(write(system, "Sound|1", "a", "b"));
    await(PluginStore.get(system).ask(TestEvents.append("Sound|1", 3, 3)));
    await(write(system, "Sound|2", "c"));

    assertThat(all(skipping.currentAllEvents(before).map(EventEnvelope::event).grouped(20)))
        .containsExactly(List.of("A", "B", "C"));
    assertThat(all(skipping.currentEventsByPersistenceId("Sound|1", 0, 9))).hasSize(2);
  }

  @Test
  @DisplayName("a query for durable states skips the named revision that can't be read")
  void skipsState() throws Exception {
    ScalaDurableStateStore states =
        DurableStateStoreRegistry.get(system).durableStateStoreFor("skipping-state");
    await(PluginStore.get(system).ask(new SaveState("@b:Cart|1", TestEvents.state(1, 1, 1))));
    await(states.store().upsertObject("Cart|2", 1, "a", "t"));

    assertThat(all(states.store().currentChanges("t", noOffset()).map(it -> it.persistenceId())))
        .containsExactly("Cart|2");
  }

  @Test
  @DisplayName("no order precedes its customer, for a reader that starts at 0, now, or at a time")
  void oneOrder() throws Exception {
    await(write(system, "Earlier|1", "a"));
    var now = await(journal.currentOffset());
    var time = Offset.timestamp(Instant.now());
    var live =
        journal
            .allEvents(now)
            .map(EventEnvelope::persistenceId)
            .take(40)
            .runWith(Sink.seq(), system);
    var ids = new ArrayList<String>();
    for (var i = 0; i < 40; i++) {
      ids.add((i % 2 == 0 ? "Customer|" : "Order|") + i * 7919);
      await(write(system, ids.get(i), "a"));
    }

    assertThat(await(live)).isEqualTo(ids);
    assertThat(idsAfter(time)).isEqualTo(ids);
    assertThat(idsAfter(Offset.sequence(0))).contains("Earlier|1").containsSequence(ids);
    var byId = all(journal.currentEventsByPersistenceId("Earlier|1", 0, 9)).get(0);
    assertThat(idsAfter(byId.offset())).isEqualTo(ids);
  }

  private static List<String> idsAfter(Offset offset) throws Exception {
    return all(journal.currentEventsByTag("notes", offset).map(EventEnvelope::persistenceId));
  }

  @Test
  @DisplayName("the status has the lag of a stalled reader, until its stream ends")
  void lag() throws Exception {
    await(write(system, "Lag|1", "a", "b", "c"));
    var stalled =
        journal
            .eventsBySlices("Lag", 0, 1023, noOffset())
            .mapAsync(1, event -> new CompletableFuture<>())
            .runWith(Sink.queue(), system);

    awaitUntil(() -> lagOf("events by type Lag").filter(millis -> millis > 100).isPresent());
    stalled.cancel();
    awaitUntil(() -> lagOf("events by type Lag").isEmpty());
  }

  private static Optional<Long> lagOf(String query) throws Exception {
    return await(ClusterMonitor.get(system).freshStatus()).readers().stream()
        .filter(reader -> reader.query().equals(query))
        .map(ReaderLag::lagMillis)
        .findFirst();
  }

  @Test
  @DisplayName("the results of plugins and groups arrive in the trace of their caller")
  void traceContext() throws Exception {
    ScalaDurableStateStore states =
        DurableStateStoreRegistry.get(system).durableStateStoreFor("pekko-raft.persistence.state");
    var caller = Context.root().with(ContextKey.named("user"), "ann");
    List<Supplier<CompletionStage<?>>> calls =
        List.of(
            () -> states.store().getObject("Traced|1"),
            journal::currentOffset,
            RaftStore.get(system).groups().get(0).admin()::members);

    for (var call : calls) {
      var seen = caller.wrapSupplier(() -> call.get().thenApply(result -> Context.current())).get();
      assertThat(await(seen)).isSameAs(caller);
    }

    var reply = new CompletableFuture<String>();
    var seenByPekko =
        caller
            .wrapSupplier(() -> PluginStore.toScala(reply))
            .get()
            .map(result -> Context.current(), ExecutionContext.fromExecutor(Runnable::run));
    reply.complete("a snapshot");
    assertThat(seenByPekko.value().get().get()).isSameAs(caller);
  }
}
