package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Postgres;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.migration.Item;
import io.pekkoraft.tool.migration.JdbcDatabase;
import io.pekkoraft.tool.migration.JdbcStorage;
import io.pekkoraft.tool.migration.Migration;
import io.pekkoraft.tool.migration.MigrationNode;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.Storage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Migrates between real PostgreSQL and real nodes. The schema "back" is the target of exports. */
@FullTier
class JdbcMigrationTest {
  private static final String EVENTS =
      """
      INSERT INTO event_journal (persistence_id, sequence_number, deleted, writer, write_timestamp,
        adapter_manifest, event_ser_id, event_ser_manifest, event_payload)
      SELECT '%s', n, %s, 'w', 1000 + n, 'v1', -7, 'com.example.Unknown', convert_to(repeat('x', %s) || n, 'UTF8')
      FROM generate_series(%s) n;
      """;
  private static final Migration.Progress SILENT =
      new Migration.Progress() {
        @Override
        public void begin(String pass, long ids) {}

        @Override
        public void advance() {}
      };

  private static Postgres postgres;
  private static Config jdbcPlugins;

  @TempDir private Path directory;

  @BeforeAll
  static void start() throws Exception {
    postgres = Postgres.start();
    postgres.jdbcPlugins();
    postgres.execute("ALTER SCHEMA public RENAME TO back; CREATE SCHEMA public");
    jdbcPlugins = postgres.jdbcPlugins();
  }

  @AfterAll
  static void stop() {
    Optional.ofNullable(postgres).ifPresent(Postgres::close);
  }

  @BeforeEach
  void emptyTables() throws SQLException, IOException {
    Files.writeString(directory.resolve("node.conf"), "");
    for (var table : JdbcStorage.TABLES) {
      postgres.execute("DELETE FROM " + table + "; DELETE FROM back." + table);
    }
  }

  @Test
  @DisplayName("actors, durable states and queries continue after the way in and after the way out")
  void applicationContinues() throws Exception {
    var jdbc = ActorSystem.create(Behaviors.empty(), "jdbc", ConfigFactory.load(jdbcPlugins));
    try {
      run(jdbc, "a", writing("1", "2"));
      run(jdbc, "a", actor -> actor.saveSnapshot("1+2"));
      run(jdbc, "a", writing("3"));
      run(jdbc, "a", actor -> actor.deleteMessages(1));
      run(jdbc, "deleted", writing("x", "y"));
      run(jdbc, "deleted", actor -> actor.deleteMessages(2));
      await(states(jdbc).upsertObject("s", 1, "one", "t"));
      await(states(jdbc).upsertObject("s", 2, "two", "t"));

      var in = migrate("from-jdbc", "--tag=t", "--progress").exits(0);

      assertThat(in.out())
          .contains("ids: 3, events: 2, snapshots: 1, durable states: 1.", "'83:R'");
      assertThat(in.err()).contains("100 %  copying", "without Pekko Cluster");
      try (var systems = new PersistenceSystems(directory)) {
        var raft = systems.start("data", "");
        assertThat(run(raft, "a", writing("4"))).startsWith("2:1+2", "3:3", "3:recovered", "4:4");
        assertThat(run(raft, "deleted", ScriptedActor::finish)).startsWith("2:recovered");
        assertThat(await(states(raft).getObject("s")).value()).contains("two");
        await(states(raft).upsertObject("s", 3, "three", ""));
        await(states(raft).upsertObject("gone", 1, "one", ""));
        await(states(raft).deleteObject("gone", 2));
        var end = Offset.sequence(Long.parseLong(in.out().split("'")[1]));
        assertThat(tagged(raft, RaftReadJournal.Identifier(), Offset.noOffset()))
            .containsExactly("2", "3", "4");
        assertThat(tagged(raft, RaftReadJournal.Identifier(), end)).containsExactly("4");
      }
      assertThat(migrate("to-jdbc").exits(1).err())
          .contains("must be empty", "Nothing was changed");
      emptyTables();
      postgres.execute("ALTER SEQUENCE event_journal_ordering_seq RESTART");

      var out = migrate("to-jdbc", "--tag=t").exits(0).out();

      assertThat(run(jdbc, "a", ScriptedActor::finish))
          .startsWith("2:1+2", "3:3", "4:4", "4:recovered");
      assertThat(run(jdbc, "deleted", writing("z"))).startsWith("2:recovered", "3:z");
      assertThat(await(states(jdbc).getObject("s")).value()).contains("three");
      await(states(jdbc).upsertObject("s", 4, "four", ""));
      assertThat(await(states(jdbc).getObject("gone")).value()).isEmpty();
      assertThat(
              tagged(jdbc, "jdbc-read-journal", Offset.sequence(Long.parseLong(out.split("'")[1]))))
          .containsExactly("z");
    } finally {
      PersistenceSystems.stop(jdbc);
    }
  }

  @Test
  @DisplayName("every column survives a round trip that is interrupted in both directions")
  void interruptedRoundTrip() throws Exception {
    postgres.execute(
        EVENTS.formatted("gaps|ü", "n IN (1, 77)", 1, "1, 1500, 2")
            + EVENTS.formatted("deleted", "true", 1, "8, 9")
            + EVENTS.formatted("large", "false", "60000 * n::int", "1, 3, 2")
            + """
            INSERT INTO event_tag SELECT ordering, unnest(ARRAY['a,"b"', 'c']) FROM event_journal WHERE ordering % 3 = 0;
            UPDATE event_journal SET meta_ser_id = 5, meta_ser_manifest = 'm', meta_payload = 'meta' WHERE ordering % 2 = 0;
            INSERT INTO snapshot SELECT 'only-snapshots', n, 5, 9, 's', repeat('s', 300000 * n)::bytea, 5, 'm', 'meta'
              FROM generate_series(0, 2) n;
            INSERT INTO durable_state VALUES (1, 'large', 41, 'state', 9, NULL, NULL, 6), (2, 's', 1, '', 9, 'm', 't', 7)
            """);
    withStorages(
        (tables, journal, back) -> {
          for (var way : List.of(List.of(tables, journal), List.of(journal, back))) {
            var failing =
                withWrites(
                    way.get(1),
                    (id, items) -> {
                      way.get(1).write(id, items.subList(0, 1));
                      throw new IllegalStateException("Connection lost.");
                    });
            assertThatThrownBy(new Migration(way.get(0), failing, SILENT)::run)
                .hasMessageContainingAll("Connection lost.", "again to continue");

            assertThat(new Migration(way.get(0), way.get(1), SILENT).run())
                .isEqualTo(new Migration.Totals(5, 750, 3, 2));
          }
        });

    for (var query :
        List.of(
            """
            SELECT to_jsonb(r) - 'ordering', ARRAY(SELECT tag FROM $.event_tag WHERE event_id = ordering ORDER BY 1)
            FROM $.event_journal r WHERE NOT deleted
            """,
            "SELECT persistence_id, max(sequence_number) FROM $.event_journal GROUP BY 1",
            "SELECT md5(r::text), 1 FROM $.snapshot r",
            "SELECT to_jsonb(r) - 'global_offset', 1 FROM $.durable_state r")) {
      assertThat(postgres.pairs(query.replace("$", "back")))
          .isNotEmpty()
          .isEqualTo(postgres.pairs(query.replace("$", "public")));
    }
  }

  @Test
  @DisplayName("data that does not fit and a target with other data are refused before any write")
  void refusals() throws Exception {
    withStorages(
        (tables, journal, back) -> {
          assertRefused(tables, journal, "The source is empty");
          postgres.execute(
              EVENTS.formatted("a", "false", 1, "1, 2")
                  + EVENTS.formatted("z", "false", 200_000, "4, 4"));
          assertRefused(tables, journal, "event 4 of z", "max-command-size");
          postgres.execute(
              "UPDATE event_journal SET event_payload = '', deleted = sequence_number = 2");
          assertRefused(tables, journal, "The last event of a is marked as deleted");
          postgres.execute(
              "UPDATE event_journal SET deleted = false, write_timestamp = NULL, adapter_manifest ="
                  + " NULL");
          assertThatThrownBy(
                  new Migration(tables, withWrites(journal, (id, items) -> {}), SILENT)::run)
              .hasMessageContainingAll("The target lacks event", "The comparison has failed");
          new Migration(tables, journal, SILENT).run();

          postgres.execute(
              "UPDATE event_journal SET event_payload = 'other' WHERE sequence_number = 2");
          assertRefused(tables, journal, "differs from the source at event 2 of a");
          postgres.execute("DELETE FROM event_journal WHERE persistence_id = 'a'");
          assertRefused(tables, journal, "differs from the source at event 1 of a");
          journal.write("i".repeat(256), List.of(new Item.Deletion(1)));
          assertRefused(journal, back, "Widen the column event_journal.persistence_id to 256");
        });
    assertThat(migrate("from-jdbc", "--table=snapshot=other").exits(1).err())
        .contains("The table other must have");
    migrate("from-jdbc", "--table=snapshots=other").exits(2);
  }

  @Test
  @DisplayName("a deletion that was interrupted between its two writes is completed")
  void interruptedDeletion() throws Exception {
    postgres.execute(EVENTS.formatted("a", "n = 5", 1, "5, 6"));
    withStorages(
        (tables, journal, back) -> {
          journal.write("a", List.of(new Item.Event(new Item.Deletion(5).placeholder())));

          new Migration(tables, journal, SILENT).run();

          assertThat(journal.read("a").map(Item::name))
              .containsExactly("the deletion of the events up to 5", "event 6");
        });
  }

  @Test
  @EnabledIfSystemProperty(named = "migration.cluster", matches = "true")
  @DisplayName("one node of three copies more than a page of ids in, restarts, and copies them out")
  void onACluster() throws Exception {
    postgres.execute(EVENTS.formatted("Cart|' || n % 1100 || '", "false", 50, "1, 11000"));
    var ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
    var seeds = ports.stream().map(port -> "\"pekko://shop@127.0.0.1:" + port + "\"").toList();
    var settings =
        """
        include "pekko-raft-cluster"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %s }
        pekko.cluster.seed-nodes = %s
        pekko-raft.event-store.groups = 3
        """;
    var others = new ArrayList<MigrationNode>();
    try {
      for (var port : ports.subList(1, 3)) {
        var data = ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory + "/" + port));
        others.add(
            MigrationNode.start(
                data.withFallback(ConfigFactory.parseString(settings.formatted(port, seeds)))));
      }
      Files.writeString(directory.resolve("node.conf"), settings.formatted(ports.get(0), seeds));

      assertThat(migrate("from-jdbc").exits(0).out()).contains("ids: 1100, events: 11000,");
      emptyTables();
      assertThat(migrate("to-jdbc").exits(0).out()).contains("ids: 1100, events: 11000,");
    } finally {
      others.forEach(MigrationNode::close);
    }
  }

  private interface Scenario {
    void run(Storage tables, Storage journal, Storage back) throws Exception;
  }

  private void withStorages(Scenario scenario) throws Exception {
    try (var systems = new PersistenceSystems(directory);
        var tables = new JdbcDatabase(postgres.url());
        var back = new JdbcDatabase(postgres.url() + "&currentSchema=back")) {
      scenario.run(
          new JdbcStorage(tables, Map.of()),
          new RaftStorage(systems.start("data", "")),
          new JdbcStorage(back, Map.of()));
    }
  }

  private static void assertRefused(Storage source, Storage target, String... reasons) {
    var written = new ConcurrentHashMap<String, List<Item>>();
    assertThatThrownBy(new Migration(source, withWrites(target, written::put), SILENT)::run)
        .hasMessageContainingAll(reasons)
        .hasMessageEndingWith("Nothing was changed.");
    assertThat(written).isEmpty();
  }

  private static Storage withWrites(Storage storage, BiConsumer<String, List<Item>> write) {
    return new Storage() {
      @Override
      public Stream<String> ids() {
        return storage.ids();
      }

      @Override
      public Stream<Item> read(String id) {
        return storage.read(id);
      }

      @Override
      public Optional<String> refusal(String id, Item item) {
        return storage.refusal(id, item);
      }

      @Override
      public void write(String id, List<Item> items) {
        write.accept(id, items);
      }

      @Override
      public ProjectionOffset endOf(Feed feed) {
        return storage.endOf(feed);
      }
    };
  }

  private Shell.Outcome migrate(String direction, String... options) throws Exception {
    var config =
        Files.writeString(
            directory.resolve("application.conf"),
            """
            include "node.conf"
            include "pekko-raft-persistence"
            pekko-raft.event-store.groups = 3
            pekko.actor.serialization-bindings."com.example.Unknown" = jackson-cbor
            pekko-raft.monitoring.metrics = com.example.Metrics
            pekko-raft.persistence.journal.event-adapters.old = com.example.Adapter
            shop.password = ${NOT_SET}
            """);
    var command =
        List.of(
            "migrate",
            direction,
            "--config=" + config,
            "--data=" + directory.resolve("data"),
            "--url=" + postgres.url());
    return Shell.run(Stream.concat(command.stream(), Stream.of(options)).toArray(String[]::new));
  }

  private static Consumer<ScriptedActor> writing(String... events) {
    return actor ->
        actor.write(Stream.of(events).map(event -> new Tagged(event, Set.of("t"))).toList());
  }

  private static List<String> run(ActorSystem<?> system, String id, Consumer<ScriptedActor> step)
      throws Exception {
    return ScriptedActor.run(system, id, Recovery.create(), step);
  }

  @SuppressWarnings("unchecked")
  private static DurableStateUpdateStore<String> states(ActorSystem<?> system) {
    var plugin = system.settings().config().getString("pekko.persistence.state.plugin");
    return DurableStateStoreRegistry.get(system)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, plugin);
  }

  private static List<Object> tagged(ActorSystem<?> system, String plugin, Offset offset)
      throws Exception {
    var journal =
        PersistenceQuery.get(system).getReadJournalFor(CurrentEventsByTagQuery.class, plugin);
    return await(
        journal
            .currentEventsByTag("t", offset)
            .map(envelope -> envelope.event())
            .runWith(Sink.seq(), system));
  }
}
