package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static org.apache.pekko.persistence.query.Offset.noOffset;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.ReadJournal;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same operations against the replicated plugins and against pekko-persistence-jdbc on
 * PostgreSQL, and compares the results. docs/guarantees.md lists the known differences. For a
 * longer run with another seed, use {@code -Ddifferential.steps=5000 -Dsim.seed=2}.
 */
@FullTier
class JdbcDifferentialTest {
  private static final String ADAPTER =
      """
       {
        event-adapters.words = "io.pekkoraft.internal.store.plugin.ScriptedActor$Words"
        event-adapter-bindings."java.lang.String" = words
      }
      """;

  private static Postgres postgres;
  private static Side raft;
  private static Side jdbc;

  private final Random random = new Random(Long.getLong("sim.seed", 1));

  private record Side(ActorSystem<?> system, ReadJournal journal) {
    Side(ActorSystem<?> system, String pluginId) {
      this(system, PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, pluginId));
    }

    List<String> run(String id, Consumer<ScriptedActor> step) throws Exception {
      return run(id, Recovery.create(), step);
    }

    List<String> run(String id, Recovery recovery, Consumer<ScriptedActor> step) throws Exception {
      return ScriptedActor.run(system, id, recovery, step);
    }

    List<EventEnvelope> byId(String id, long from, long to) throws Exception {
      return all(
          ((CurrentEventsByPersistenceIdQuery) journal).currentEventsByPersistenceId(id, from, to));
    }

    List<EventEnvelope> byTag(String tag, Offset offset) throws Exception {
      return all(((CurrentEventsByTagQuery) journal).currentEventsByTag(tag, offset));
    }

    List<String> ids(String prefix) throws Exception {
      return all(((CurrentPersistenceIdsQuery) journal).currentPersistenceIds()).stream()
          .filter(id -> id.startsWith(prefix))
          .sorted()
          .toList();
    }

    <T> List<T> all(Source<T, NotUsed> source) throws Exception {
      return await(source.runWith(Sink.seq(), system));
    }
  }

  private interface Operation {
    Object on(Side side) throws Exception;
  }

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    postgres = Postgres.start();
    var config =
        ConfigFactory.parseString(
                "jdbc-journal"
                    + ADAPTER
                    + "jdbc-read-journal { refresh-interval = 10ms,"
                    + " journal-sequence-retrieval.query-delay = 20ms }")
            .withFallback(postgres.jdbcPlugins());
    jdbc =
        new Side(
            ActorSystem.create(Behaviors.empty(), "jdbc", ConfigFactory.load(config)),
            "jdbc-read-journal");
    raft =
        new Side(
            new PersistenceSystems(directory)
                .start("raft", "pekko-raft.persistence.journal" + ADAPTER),
            RaftReadJournal.Identifier());
  }

  @AfterAll
  static void stop() {
    Stream.of(raft, jdbc)
        .filter(Objects::nonNull)
        .map(Side::system)
        .forEach(PersistenceSystems::stop);
    Optional.ofNullable(postgres).ifPresent(Postgres::close);
  }

  /** Keeps the order within each id only. */
  private static List<String> texts(List<EventEnvelope> events) {
    return events.stream()
        .map(event -> event.persistenceId() + ":" + event.sequenceNr() + ":" + event.event())
        .toList();
  }

  private Tagged randomEvent() {
    return new Tagged(
        random.nextInt(1000),
        random
            .ints(random.nextInt(3), 0, 3)
            .mapToObj(tag -> "t" + tag)
            .collect(Collectors.toSet()));
  }

  private Operation randomOperation(int kind, String id, long low, long high, String tag) {
    var events = Stream.generate(this::randomEvent).limit(1 + random.nextInt(4)).toList();
    var state = "snapshot " + random.nextInt(1000);
    var upToLow = SnapshotSelectionCriteria.create(low, Long.MAX_VALUE);
    return switch (kind) {
      case 0 -> side -> side.run(id, actor -> actor.deleteMessages(low));
      case 1, 2 -> side -> side.run(id, actor -> actor.saveSnapshot(state));
      case 3 -> side -> side.run(id, actor -> actor.deleteSnapshot(low));
      case 4 -> side -> side.run(id, actor -> actor.deleteSnapshots(upToLow));
      case 5 ->
          side -> side.run(id, Recovery.create(upToLow, high, 1 + low), ScriptedActor::finish);
      case 6 -> side -> texts(side.byId(id, low, high));
      case 7 -> side -> texts(side.byTag(tag, noOffset()));
      case 8 ->
          side -> {
            var whole = side.byTag(tag, noOffset());
            var read = new ArrayList<>(whole.subList(0, whole.size() / 2));
            read.addAll(
                side.byTag(tag, read.isEmpty() ? noOffset() : read.get(read.size() - 1).offset()));
            return texts(read);
          };
      case 9 -> side -> side.ids("Random|");
      default -> side -> side.run(id, actor -> actor.write(events));
    };
  }

  @Test
  @DisplayName("random writes, deletions, snapshots, recoveries and queries have the same results")
  void same() throws Exception {

    var softly = new SoftAssertions();
    for (var step = 0; step < Integer.getInteger("differential.steps", 300); step++) {
      var kind = random.nextInt(14);
      var id = "Random|" + (step / 30 + random.nextInt(4)) * 7919;
      var low = random.nextInt(12);
      var high = random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(25);
      var operation = randomOperation(kind, id, low, high, "t" + random.nextInt(3));
      softly
          .assertThat(operation.on(raft))
          .as("step %d: kind %d on %s, %d to %d", step, kind, id, low, high)
          .isEqualTo(operation.on(jdbc));
    }
    softly.assertAll();
  }

  @Test
  @DisplayName(
      "difference: only the replicated journal continues within an event that an adapter has split")
  void splitEvents() throws Exception {

    Operation rest =
        side -> {
          side.run("S", actor -> actor.write(List.of(new Tagged("a b", Set.of("split")))));
          return texts(side.byTag("split", side.byTag("split", noOffset()).get(0).offset()));
        };

    assertThat(rest.on(raft)).isEqualTo(List.of("S:1:b"));
    assertThat(rest.on(jdbc)).isEqualTo(List.of());
  }

  @Test
  @DisplayName("difference: only the replicated journal lists an id whose events are all deleted")
  void deletedIds() throws Exception {

    Operation ids =
        side -> {
          side.run("D", actor -> actor.write(List.of(new Tagged(1, Set.of()))));
          side.run("D", actor -> actor.deleteMessages(1));
          return side.ids("D");
        };

    assertThat(ids.on(raft)).isEqualTo(List.of("D"));
    assertThat(ids.on(jdbc)).isEqualTo(List.of());
  }

  @Test
  @DisplayName(
      "difference: only the replicated snapshot store respects the lower bound of a deletion")
  void lowerBounds() throws Exception {

    Operation recovery =
        side -> {
          side.run("L", actor -> actor.saveSnapshot("old"));
          side.run(
              "L",
              actor ->
                  actor.deleteSnapshots(SnapshotSelectionCriteria.create(9, Long.MAX_VALUE, 5, 0)));
          return side.run("L", ScriptedActor::finish).get(0);
        };

    assertThat(recovery.on(raft)).isEqualTo("0:old");
    assertThat(recovery.on(jdbc)).isEqualTo("0:recovered");
  }
}
