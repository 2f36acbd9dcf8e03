package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Notebook.write;
import static io.pekkoraft.internal.projection.protocol.ProjectionRequestFormat.FORMAT;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.LoadedEntity;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.SnapshotProtocol;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests that the recovery of an entity reads the snapshot and the first events with a single
 * request, and never uses prefetched events that are outdated. The plugins run on an in-memory
 * event store that records the requests it receives.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecoveryPrefetchTest implements TestClient {
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile CompletableFuture<Done> mayAppend =
      CompletableFuture.completedFuture(Done.done());
  private ActorSystem<Void> system;

  @BeforeAll
  void start() {
    var config =
        ConfigFactory.parseString(
            """
            include "pekko-raft-persistence"
            pekko.actor.typed.library-extensions = []
            """);
    system = ActorSystem.create(Behaviors.empty(), "app", ConfigFactory.load(config));
    PluginServices.get(system).connect(this, Long.MAX_VALUE);
  }

  @AfterAll
  void stop() {
    PersistenceSystems.stop(system);
  }

  @Override
  public GroupLayout layout() {
    return new GroupLayout(1);
  }

  @Override
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    requests.add(request.getClass().getSimpleName());
    return request instanceof Append
        ? mayAppend.thenApply(done -> execute(request))
        : CompletableFuture.completedStage(execute(request));
  }

  /** Unknown to the plugins, like the request of another node. */
  private synchronized <R> R execute(EventRequest<R> request) {
    return store.execute(request);
  }

  /** Takes the steps of a persistent actor one by one. */
  private final class Steps {
    final TestProbe<Object> probe = TestProbe.create(system);
    final ActorRef self = Adapter.toClassic(probe.ref());
    final ActorRef journal = Persistence.get(system).journalFor("", ConfigFactory.empty());
    final String id;

    Steps(String id) {
      this.id = id;
    }

    Steps load(SnapshotSelectionCriteria criteria) {
      Persistence.get(system)
          .snapshotStoreFor("", ConfigFactory.empty())
          .tell(new SnapshotProtocol.LoadSnapshot(id, criteria, Long.MAX_VALUE), self);
      probe.expectMessageClass(SnapshotProtocol.LoadSnapshotResult.class);
      return this;
    }

    void persistFirst(String event) {
      PersistentEnvelope write =
          AtomicWrite.apply(PersistentRepr.apply(event, 1, id, "", false, null, "w"));
      journal.tell(
          new JournalProtocol.WriteMessages(
              CollectionConverters.asScala(List.of(write)).toList(), self, 1),
          self);
    }

    List<Object> replay() {
      journal.tell(
          new JournalProtocol.ReplayMessages(1, Long.MAX_VALUE, Long.MAX_VALUE, id, self), self);
      var events = new ArrayList<>();
      for (Object reply = null; !(reply instanceof JournalProtocol.RecoverySuccess); ) {
        reply = probe.receiveMessage();
        if (reply instanceof JournalProtocol.ReplayedMessage replayed) {
          events.add(replayed.persistent().payload());
        }
      }
      return events;
    }
  }

  private List<String> recover(String id, Recovery recovery) throws Exception {
    return ScriptedActor.run(system, id, recovery, ScriptedActor::finish);
  }

  @Test
  @DisplayName("a typed or classic actor recovers with one request")
  void oneRequest() throws Exception {
    await(write(system, "One|1", "a", "."));
    await(write(system, "One|1", "b", "c"));
    requests.clear();

    assertThat(await(write(system, "One|1"))).isEqualTo("a.bc");
    assertThat(await(write(system, "One|new"))).isEmpty();
    assertThat(recover("One|1", Recovery.create())).startsWith("2:a.", "3:B", "4:C");
    assertThat(requests).containsExactly("Recover", "Recover", "Recover");
  }

  @Test
  @DisplayName("a recovery keeps its bounds, and reads a large event with a further request")
  void otherRanges() throws Exception {
    var large = "x".repeat(40_000);
    await(write(system, "Range|1", "a", "b", large, "c"));
    await(write(system, "Range|2", large, "a"));
    var latest = SnapshotSelectionCriteria.latest();

    assertThat(recover("Range|1", Recovery.create(1))).contains("1:A").doesNotContain("2:B");
    assertThat(recover("Range|1", Recovery.create(latest, 9, 1)))
        .contains("1:A")
        .doesNotContain("2:B");
    requests.clear();
    assertThat(await(write(system, "Range|1"))).isEqualTo("ab" + large + "c");
    assertThat(await(write(system, "Range|2"))).isEqualTo(large + "a");
    assertThat(requests).containsExactly("Recover", "Replay", "Recover", "Replay");
  }

  @Test
  @DisplayName("a restarted actor replays the write that was under way while its snapshot was read")
  void writeUnderWay() {
    var actor = new Steps("Restarted|1");
    mayAppend = new CompletableFuture<>();
    actor.persistFirst("a");
    actor.load(SnapshotSelectionCriteria.latest());
    mayAppend.complete(Done.done());

    assertThat(actor.replay()).containsExactly("a");
  }

  @Test
  @DisplayName("the events of an abandoned recovery serve neither another actor nor a restart")
  void abandoned() throws Exception {
    await(write(system, "Left|1", "a", "b", "c"));

    var actor = new Steps("Left|1").load(SnapshotSelectionCriteria.latest());
    execute(new DeleteEvents("Left|1", 1));
    assertThat(new Steps("Left|1").replay()).containsExactly("B", "C");

    actor.load(SnapshotSelectionCriteria.latest());
    execute(new DeleteEvents("Left|1", 2));
    assertThat(actor.load(SnapshotSelectionCriteria.none()).replay()).containsExactly("C");
  }

  @Test
  @DisplayName("the oldest events make room for new ones")
  void bounded() {
    execute(TestEvents.append("Full|1", 1, 20));
    var loaded = execute(new Recover("Full|1", SnapshotCriteria.ALL));
    var prefetch = new RecoveryPrefetch(10_000);
    var actors = List.of(new Steps("a"), new Steps("b"));

    actors.forEach(actor -> prefetch.begin(actor.id, actor.self).accept(loaded));

    assertThat(actors)
        .map(actor -> prefetch.takeHighest(actor.id, actor.self).isPresent())
        .containsExactly(false, true);
  }

  @Test
  @DisplayName("events from another node count with the snapshot whose array they share")
  void sharedArray() throws Exception {
    await(write(system, "Shared|1", "x".repeat(20_000), "."));
    await(write(system, "Shared|1", "a"));
    var prefetch = new RecoveryPrefetch(10_000);
    var actors = List.of(new Steps("Shared|new"), new Steps("Shared|1"));

    for (var actor : actors) {
      var request = new Recover(actor.id, SnapshotCriteria.ALL);
      var reply = new RecordOutput();
      FORMAT.writeOutcome(reply, request, execute(request), null);
      var fill = prefetch.begin(actor.id, actor.self);
      FORMAT.readOutcome(
          new RecordInput(reply.toArray()),
          request,
          (loaded, failure) -> fill.accept((LoadedEntity) loaded));
    }

    assertThat(actors)
        .map(actor -> prefetch.takeHighest(actor.id, actor.self).isPresent())
        .containsExactly(true, false);
  }
}
