package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that offsets, timestamps, queries by time and erasures remain correct on running nodes
 * whose wall clocks are wrong. The tests shift a clock by a year.
 */
@FullTier
class WrongClockTest {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final String AHEAD = "pekko-raft-clock-shift = 365d";

  @TempDir Path directory;
  @AutoClose private PersistenceSystems systems;

  @BeforeEach
  void start() {
    systems = new PersistenceSystems(directory, 3);
  }

  /** One event in each group. */
  private static void write(ActorSystem<?> node, String text) throws Exception {
    for (var group = 0; group < 3; group++) {
      await(Notebook.write(node, TestEvents.idInGroup(text, group, 3), text));
    }
  }

  private static List<EventEnvelope> events(ActorSystem<?> node, Offset start) throws Exception {
    var journal =
        PersistenceQuery.get(node)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    return await(journal.currentEventsByTag("notes", start).runWith(Sink.seq(), node));
  }

  private static List<Object> since(ActorSystem<?> node, Instant time) throws Exception {
    return events(node, Offset.timestamp(time)).stream().map(EventEnvelope::event).toList();
  }

  /** A time after all timestamps so far, which have whole milliseconds. */
  private static Instant afterNow(Duration margin) throws Exception {
    var time = Instant.now().plus(margin).plusMillis(2);
    awaitUntil(() -> Instant.now().isAfter(time));
    return time;
  }

  private static void awaitWarning(ActorSystem<?> node, String regex) throws Exception {
    awaitValue(() -> clockWarnings(node), all -> all.size() == 1 && all.get(0).matches(regex));
  }

  private static List<String> clockWarnings(ActorSystem<?> node) {
    var status = ClusterMonitor.get(node).freshStatus().toCompletableFuture().join();
    return status.problems(Problem.Kind.CLOCK).stream()
        .map(Problem::description)
        .filter(it -> it.contains("clock"))
        .toList();
  }

  @Test
  @DisplayName("in one JVM, queries from a time and erasures are right after a jump of a year")
  void jump() throws Exception {
    var node = systems.start("one", "pekko-raft.event-store.erase-within = 2s");
    var secret = Marker.random();
    await(Notebook.write(node, "Note|secret", secret.text()));
    write(node, "before");
    var jumped = afterNow(Duration.ZERO);

    ClusterClock.get(node).shiftWallClock(YEAR);
    write(node, "during");
    await(JournalNode.get(node).client().ask(new DeleteEntity("Note|secret", 1), Notebook.TIMEOUT));
    awaitWarning(node, "The clock of local is 31536000 s ahead. The time is uncertain.*");
    ClusterClock.get(node).shiftWallClock(Duration.ZERO);

    assertThat(clockWarnings(node)).isEmpty();
    assertThat(since(node, afterNow(ClusterClock.MAX_SKEW))).isEmpty();
    write(node, "after");
    assertThat(since(node, jumped)).hasSize(6).containsOnly("DURING", "AFTER");
    awaitValue(NodeStore.get(node)::pendingErasure, Optional::isEmpty);
    assertThat(secret.filesIn(directory)).isEmpty();
  }

  @Test
  @DisplayName("data from a start that was a year ahead does not keep the time there")
  void startAhead() throws Exception {
    var wrong = systems.start("one", AHEAD);
    write(wrong, "wrong");
    var delivered = events(wrong, Offset.noOffset());
    PersistenceSystems.stop(wrong);

    var node = systems.start("one", "");
    write(node, "first");
    var between = afterNow(Duration.ZERO);
    write(node, "second");

    var all = events(node, Offset.noOffset());
    assertThat(all.subList(0, 3))
        .extracting(EventEnvelope::offset, EventEnvelope::timestamp)
        .isEqualTo(delivered.stream().map(it -> tuple(it.offset(), it.timestamp())).toList());
    assertThat(all.get(8).timestamp()).isLessThanOrEqualTo(System.currentTimeMillis());
    assertThat(since(node, between)).containsExactly("SECOND", "SECOND", "SECOND");
    assertThat(since(node, afterNow(Duration.ZERO))).isEmpty();
  }

  @Test
  @DisplayName("one node's clock moves neither offsets nor timestamps, and the status names it")
  void cluster() throws Exception {
    var n1 = systems.startNode("n1", "store", AHEAD);
    var n2 = systems.startNode("n2", "store", "");
    var n3 = systems.startNode("n3", "store", "");
    write(n1, "start");
    awaitWarning(n2, "The clock of n1 is 31536000 s ahead. The node uses.*");
    ClusterClock.get(n1).shiftWallClock(Duration.ZERO);
    awaitValue(() -> clockWarnings(n2), List::isEmpty);

    // Each node is wrong in turn, so each group's leader is.
    for (var node : List.of(n1, n2, n3)) {
      awaitUntil(() -> ClusterClock.get(node).read().isTrusted());
      ClusterClock.get(node).shiftWallClock(YEAR);
      write(node, "jump" + node.address().getPort().orElseThrow());
      awaitWarning(n1, "The clock of n. is 31536000 s ahead. The node uses.*");
      ClusterClock.get(node).shiftWallClock(Duration.ZERO);
    }

    var end = afterNow(ClusterClock.MAX_SKEW.multipliedBy(2));
    assertThat(events(n3, Offset.noOffset()))
        .hasSize(12)
        .allMatch(it -> it.timestamp() < end.toEpochMilli())
        .allMatch(it -> ((Sequence) it.offset()).value() < Offsets.at(EpochMicros.of(end)));
    assertThat(since(n2, end)).isEmpty();
  }
}
