package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the library's main use case, persistent actors with tagged events on three real nodes,
 * while the leader's node is killed. This test is part of the quick test tier. {@code
 * ShopFaultsTest} covers the same case with separate processes.
 */
class KilledLeaderTest {
  /** Longer than any election on a busy machine, so that no timeout decides the result. */
  private static final String PATIENT = "pekko-raft.client.timeout = 60s";

  private static final int EVENTS_PER_PHASE = 10;

  /** Writes 0, 1, 2, ... to one persistent actor, and always has one write in flight. */
  private static final class Writer {
    final String id;
    final AtomicInteger acknowledged = new AtomicInteger();
    final CompletableFuture<String> lastState;
    volatile boolean isStopped;

    Writer(ActorSystem<?> node, String id) {
      this.id = id;
      this.lastState = writeOn(node, Notebook.spawn(node, id)).toCompletableFuture();
    }

    private CompletionStage<String> writeOn(ActorSystem<?> node, ActorRef<Notebook.Write> actor) {
      return Notebook.write(node, actor, acknowledged + ",")
          .thenComposeAsync(
              state -> {
                acknowledged.incrementAndGet();
                return isStopped ? CompletableFuture.completedStage(state) : writeOn(node, actor);
              },
              node.executionContext());
    }

    void awaitProgress() throws Exception {
      var goal = acknowledged.get() + EVENTS_PER_PHASE;
      awaitUntil(() -> acknowledged.get() >= goal || lastState.isDone());
      assertThat(lastState).isNotDone();
    }

    List<String> events() {
      return IntStream.range(0, acknowledged.get()).mapToObj(number -> number + ",").toList();
    }
  }

  @Test
  @DisplayName(
      "when the leader's node is killed, writes go on, none is lost or repeated, and a live query"
          + " by tag gets each once")
  void killedLeader(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory, 1)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", PATIENT))
              .toList();
      var leader = leaderAmong(nodes);
      // By identity, because typed actor systems with the same name are equal.
      var others = nodes.stream().filter(node -> node != leader).toList();
      var delivered = new ConcurrentLinkedQueue<EventEnvelope>();
      var query =
          PersistenceQuery.get(others.get(0))
              .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
              .eventsByTag("notes", Offset.noOffset())
              .runForeach(delivered::add, others.get(0))
              .toCompletableFuture();
      var writers =
          IntStream.range(0, 4).mapToObj(i -> new Writer(others.get(i % 2), "Note|" + i)).toList();
      for (var writer : writers) {
        writer.awaitProgress();
      }

      // Without its connections, the node can neither transfer leadership nor answer a write.
      RaftNode.get(leader).disconnect();
      leader.terminate();

      for (var writer : writers) {
        writer.awaitProgress();
        writer.isStopped = true;
        await(writer.lastState);
      }
      var count = writers.stream().mapToInt(writer -> writer.acknowledged.get()).sum();
      awaitUntil(() -> delivered.size() >= count || query.isDone());
      assertThat(query).isNotDone();
      for (var writer : writers) {
        assertThat(await(Notebook.write(others.get(1), writer.id)))
            .as("the recovered state")
            .isEqualTo(String.join("", writer.events()));
        assertThat(delivered)
            .filteredOn(event -> event.persistenceId().equals(writer.id))
            .map(EventEnvelope::event)
            .isEqualTo(writer.events());
      }
    }
  }

  private static ActorSystem<Void> leaderAmong(List<ActorSystem<Void>> nodes) throws Exception {
    for (var node : nodes) {
      await(RaftStore.get(node).ready());
    }
    var store = RaftStore.get(nodes.get(0));
    var leader =
        awaitValue(() -> await(store.groups().get(0).admin().leader()), Optional::isPresent);
    var address = Node.get(nodes.get(0)).placement().nodeOf(leader.get().id()).orElseThrow();
    return nodes.stream().filter(node -> node.address().equals(address)).findAny().orElseThrow();
  }
}
