package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.internal.raft.role.SnapshotDsl.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.TestMatrix;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * The long forms, with the default settings. {@link ClusterPersistenceTest} always runs a short
 * one.
 */
@EnabledIfSystemProperty(named = "large", matches = "true")
class LargeDataTest {
  private static final String DEFAULTS =
      """
      pekko-raft.node.unreachable-after = 400ms
      pekko-raft.election-timeout { min = 150ms, max = 300ms }
      """;

  private static byte[] bytes(int size) {
    return TestEvents.payload(size).bytes().array();
  }

  private static List<String> run(ActorSystem<?> node, String id, Consumer<ScriptedActor> step)
      throws Exception {
    return ScriptedActor.run(node, id, Recovery.create(), step);
  }

  private static List<String> write(ActorSystem<?> node, String id, int events, int size)
      throws Exception {
    return run(
        node,
        id,
        actor -> actor.write(Collections.nCopies(events, new Tagged(bytes(size), Set.of(id)))));
  }

  private static long countByTag(ActorSystem<?> node, String tag) throws Exception {
    return await(
        PersistenceQuery.get(node)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
            .currentEventsByTag(tag, Offset.noOffset())
            .runFold(0L, (count, event) -> count + 1, node));
  }

  /** Writes 20 000 events at once, an event of 16 MiB and a snapshot of 64 MiB, and reads them. */
  static void assertStoredThrough(ActorSystem<?> node, String id) throws Exception {
    write(node, id, 20_000, 20);
    write(node, id, 1, 16 << 20);
    assertThat(countByTag(node, id)).isEqualTo(20_001);
    var state = bytes(64 << 20);
    assertThat(run(node, id, actor -> actor.saveSnapshot(state)))
        .hasSize(20_003)
        .endsWith(
            "20001:" + Arrays.hashCode(bytes(16 << 20)),
            "20001:recovered",
            "20001:SaveSnapshotSuccess");
    assertThat(run(node, id, ScriptedActor::finish)).startsWith("20001:" + Arrays.hashCode(state));
  }

  private static List<Long> terms(ActorSystem<?> node) throws Exception {
    var terms = new ArrayList<Long>();
    for (var group : Node.get(node).groups()) {
      terms.add(
          await(group.admin().status()).values().stream()
              .mapToLong(status -> status.term().value())
              .max()
              .orElseThrow());
    }
    return terms;
  }

  @Test
  @DisplayName(
      "each node of three stores large writes and rejects larger ones, without an election")
  void largeWrites(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", DEFAULTS))
              .toList();
      for (var node : nodes) {
        await(Node.get(node).ready());
      }
      // The leaders move to their planned nodes first.
      for (var round = 0; round < 300; round++) {
        write(nodes.get(round % 3), "Warm|" + round, 1, 1);
      }
      var before = terms(nodes.get(0));

      for (var i = 0; i < nodes.size(); i++) {
        var node = nodes.get(i);
        // The ids share a group, so one node writes locally, and two through the network.
        var id = TestEvents.idInGroup("Large" + i, 0, TestMatrix.groups());
        assertStoredThrough(node, id);
        var many = TestEvents.idInGroup("Many" + i, 0, TestMatrix.groups());
        write(node, many, 32, 1 << 20);
        assertThat(countByTag(node, many)).isZero();
        write(node, many, 20_000, 840);
        assertThat(countByTag(node, many)).isEqualTo(20_000);
      }

      assertThat(terms(nodes.get(0))).isEqualTo(before);
    }
  }

  @Test
  @DisplayName("a query right after the deletion of a million events takes a few seconds")
  void massDeletion(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var node = systems.start("data", DEFAULTS);
      var client = Node.get(node).client();
      for (var from = 1; from < 1_000_000; from += 20_000) {
        await(client.ask(TestEvents.append("A|1", from, from + 19_999), Notebook.TIMEOUT));
      }
      await(client.ask(new DeleteEvents("A|1", 1_000_000), Notebook.TIMEOUT));
      run(node, "A|1", actor -> actor.write(List.of(new Tagged("kept", Set.of("a")))));

      var start = System.nanoTime();
      assertThat(countByTag(node, "a")).isOne();
      var took = Duration.ofNanos(System.nanoTime() - start);

      System.out.println("The query after the deletion took " + took.toMillis() + " ms.");
      assertThat(took).isLessThan(Duration.ofSeconds(10));
    }
  }
}
