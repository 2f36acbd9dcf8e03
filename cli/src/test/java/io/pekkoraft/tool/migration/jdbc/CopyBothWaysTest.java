package io.pekkoraft.tool.migration.jdbc;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.query.FeedSources;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.CopyTotals;
import io.pekkoraft.tool.migration.JournalImport;
import io.pekkoraft.tool.migration.PassRunner;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.SourceFindings;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests migration in both directions with a real PostgreSQL server. Each test copies rows from
 * PostgreSQL into its own namespace of the event store, and the round-trip tests then copy the data
 * into the PostgreSQL schema "back".
 */
@FullTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CopyBothWaysTest implements PassRunner.Progress {
  private static final String EVENTS =
      """
      INSERT INTO event_journal (persistence_id, sequence_number, deleted, writer, write_timestamp,
        adapter_manifest, event_ser_id, event_ser_manifest, event_payload)
      SELECT '%s', n, %s, 'w', 1000 + n, 'v1', -7, 'com.example.Unknown', convert_to(repeat('x', %s) || n, 'UTF8')
      FROM generate_series(%s) n;
      """;

  private final PassRunner passes = new PassRunner(this);
  private final Map<String, Long> idsByPass = new HashMap<>();
  private Runnable afterEachId;
  private Postgres postgres;
  private JdbcDatabase database;
  private JournalImport openRun;
  private SourceFindings findings;
  private JdbcStorage back;
  private PersistenceSystems systems;
  private ActorSystem<Void> system;
  private Namespace namespace;
  private RaftStorage journal;

  @Override
  public void begin(String pass, long ids) {
    idsByPass.put(pass, ids);
  }

  @Override
  public void advance() {
    afterEachId.run();
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    postgres = Postgres.start();
    postgres.jdbcPlugins();
    postgres.execute("ALTER SCHEMA public RENAME TO back; CREATE SCHEMA public");
    postgres.jdbcPlugins();
    database = new JdbcDatabase(postgres.url(), getClass().getClassLoader());
    back =
        new JdbcStorage(
            database,
            JdbcStorage.TABLES.stream()
                .collect(Collectors.toMap(name -> name, name -> "back." + name)));
    systems = new PersistenceSystems(directory);
    system = systems.start("data", "");
  }

  @AfterAll
  void stop() {
    Optional.ofNullable(systems).ifPresent(PersistenceSystems::close);
    Optional.ofNullable(database).ifPresent(JdbcDatabase::close);
    Optional.ofNullable(postgres).ifPresent(Postgres::close);
  }

  @BeforeEach
  void emptyBothSides() throws SQLException {
    for (var table : JdbcStorage.TABLES) {
      postgres.execute("TRUNCATE " + table + ", back." + table + " RESTART IDENTITY CASCADE");
    }
    afterEachId = () -> {};
    namespace = Namespace.named(UUID.randomUUID().toString());
    journal = new RaftStorage(system, namespace);
  }

  private JournalImport plan() {
    return plan(Map.of(), false);
  }

  private JournalImport plan(Map<String, String> names, boolean isLenient) {
    closeRun();
    findings = new SourceFindings(line -> {});
    var rules = new RowRules(findings, isLenient, isLenient, isLenient);
    var tables = new JdbcTables(database, names, /* dropsDeleted= */ true);
    openRun = JournalImport.plan(new JdbcSource(tables), journal, rules, passes);
    return openRun;
  }

  @AfterEach
  void closeRun() {
    Optional.ofNullable(openRun).ifPresent(JournalImport::close);
    openRun = null;
  }

  private CopyTotals copyBack() {
    var offsets = new ProjectionOffsets(database, Optional.empty(), Set.of(), Set.of(), List.of());
    return CopyToJdbc.plan(journal, back, offsets, passes).run();
  }

  private static String events(String id, String numbers) {
    return EVENTS.formatted(id, "false", 1, numbers);
  }

  /** Compares the offsets in the event store, and all columns after the way back. */
  private void assertEqualToTables() throws Exception {
    assertThat(offsets(new Feed(Feed.Kind.ALL_EVENTS, "")))
        .isEqualTo(
            postgres.pairs(
                "SELECT ordering, persistence_id || sequence_number FROM event_journal WHERE NOT"
                    + " deleted"));
    assertThat(offsets(new Feed(Feed.Kind.STATES_BY_TAG, "t")))
        .isEqualTo(
            postgres.pairs(
                "SELECT global_offset, persistence_id || revision FROM durable_state WHERE tag ="
                    + " 't'"));
    copyBack();
    for (var query :
        List.of(
            """
            SELECT to_jsonb(r), ARRAY(SELECT tag FROM $.event_tag WHERE event_id = ordering ORDER BY 1)
            FROM $.event_journal r WHERE NOT deleted
            """,
            "SELECT persistence_id, max(sequence_number) FROM $.event_journal GROUP BY 1",
            "SELECT md5(r::text), 1 FROM $.snapshot r",
            "SELECT to_jsonb(r), 1 FROM $.durable_state r")) {
      assertThat(postgres.pairs(query.replace("$", "back")))
          .isEqualTo(postgres.pairs(query.replace("$", "public")));
    }
  }

  private Map<String, String> offsets(Feed feed) throws Exception {
    var section = ConfigFactory.parseMap(Map.of("class", "", "namespace", namespace.name()));
    var elements =
        FeedSources.of(PluginStore.of(system, section, namespace.name()))
            .read(
                feed,
                Offset.noOffset(),
                FeedSources.Mode.CURRENT,
                entry -> CompletableFuture.completedStage(List.of(entry.number())));
    return await(elements.runWith(Sink.seq(), system)).stream()
        .collect(
            Collectors.toMap(
                it -> "" + it.entry().offset(), it -> it.persistenceId() + it.value()));
  }

  @Test
  @DisplayName("every column survives a round trip that is interrupted in both directions")
  void interruptedRoundTrip() throws Exception {
    postgres.execute(
        EVENTS.formatted("gaps|\t\\ü", "n IN (1, 77)", 1, "1, 1500, 2")
            + EVENTS.formatted("deleted", "true", 1, "8, 9")
            + EVENTS.formatted("large", "false", "60000 * n::int", "1, 3, 2")
            + """
            INSERT INTO event_tag SELECT ordering, unnest(ARRAY['a,"b"', 'c']) FROM event_journal WHERE ordering % 3 = 0;
            UPDATE event_journal SET meta_ser_id = 5, meta_ser_manifest = 'm', meta_payload = 'meta' WHERE ordering % 2 = 0;
            INSERT INTO snapshot SELECT 'only-snapshots', n, 5, 9, 's', repeat('s', 300000 * n)::bytea, 5, 'm', 'meta'
              FROM generate_series(0, 2) n;
            INSERT INTO durable_state VALUES (1, 'large', 41, 'state', 9, NULL, NULL, 6), (2, 's', 1, '', 9, 'm', 't', 7)
            """);

    var interrupted = plan();
    afterEachId =
        () -> {
          throw new IllegalStateException("Connection lost.");
        };
    assertThatThrownBy(interrupted::finish)
        .hasMessageContainingAll("Connection lost.", "again to continue");
    afterEachId = () -> {};
    assertThatThrownBy(this::copyBack).hasMessageContaining("is an unfinished copy");
    assertThat(plan().changedIds()).isLessThan(5);
    closeRun();
    DataDirectory.deleteTree(journal.workDirectory());
    assertThat(plan().finish()).isEqualTo(new CopyTotals(5, 750, 3, 2));

    postgres.execute(
        "ALTER TABLE back.event_journal ADD CONSTRAINT cut CHECK (sequence_number < 1400)");
    assertThatThrownBy(this::copyBack).hasMessageContaining("again to continue");
    postgres.execute("ALTER TABLE back.event_journal DROP CONSTRAINT cut");
    assertThat(copyBack()).isEqualTo(new CopyTotals(5, 750, 3, 2));
    assertEqualToTables();
  }

  @Test
  @DisplayName("a second run follows each kind of change, and leaves the other rows alone")
  void changesBetweenRuns() throws Exception {
    for (var id : "same grown trimmed emptied removed edited tagged rotated".split(" ")) {
      postgres.execute(events(id, "1, 3"));
    }
    postgres.execute(
        """
        INSERT INTO event_tag SELECT ordering, 't' FROM event_journal;
        INSERT INTO snapshot SELECT unnest('{same,grown,rotated,replaced}'::text[]), 2, 5, 9, '', 'old';
        INSERT INTO durable_state SELECT n, 'state' || n, 7, 'old', 9, NULL, 't', 6 FROM generate_series(1, 4) n
        """);
    plan().copy();
    postgres.execute(
        events("grown", "4, 6")
            + events("trimmed", "4, 4")
            + events("new", "1, 1")
            + """
            INSERT INTO event_tag SELECT ordering, 'u' FROM event_journal WHERE sequence_number > 3 OR persistence_id = 'tagged';
            DELETE FROM event_journal WHERE persistence_id = 'removed' OR persistence_id IN ('trimmed', 'emptied') AND sequence_number < 3;
            UPDATE event_journal SET deleted = true WHERE persistence_id IN ('trimmed', 'emptied') AND sequence_number = 3;
            UPDATE event_journal SET event_payload = 'y1' WHERE persistence_id = 'edited' AND sequence_number = 1;
            DELETE FROM snapshot WHERE persistence_id = 'rotated';
            INSERT INTO snapshot SELECT unnest('{grown,rotated}'::text[]), 3, 5, 9, '', 'new';
            UPDATE snapshot SET snapshot_payload = 'new' WHERE persistence_id = 'replaced';
            UPDATE durable_state SET revision = 11, global_offset = 20 WHERE persistence_id = 'state1';
            UPDATE durable_state SET revision = 1, global_offset = 30 WHERE persistence_id = 'state2';
            DELETE FROM durable_state WHERE persistence_id = 'state3';
            VACUUM FULL event_journal
            """);

    plan().finish();

    assertThat(idsByPass)
        .containsEntry("removing changed ids", 8L)
        .containsEntry("removing old snapshots", 2L)
        .containsEntry("copying", 10L);
    assertEqualToTables();
  }

  @Test
  @DisplayName(
      "a source that moves is never called equal, and a late commit with a low ordering is copied")
  void movingSource() throws Exception {
    try (var late = postgres.connect()) {
      late.setAutoCommit(false);
      late.createStatement().execute(events("rolled back", "1, 5"));
      late.rollback();
      late.createStatement().execute(events("late", "1, 2"));
      postgres.execute(events("early", "1, 3"));
      assertThatThrownBy(plan()::finish).hasMessageContaining(CopyFailures.MOVED);
      late.commit();
    }
    for (var straggler :
        List.of(
            events("early", "4, 4"),
            "INSERT INTO snapshot VALUES ('late', 2, 5, 9, '', 's')",
            "DELETE FROM snapshot",
            "DELETE FROM event_journal WHERE sequence_number = 1")) {
      var run = plan();
      postgres.execute(straggler);
      assertThatThrownBy(run::finish, straggler).hasMessageContaining(CopyFailures.MOVED);
    }
    await(PluginStore.get(system).ask(new Purge(namespace.qualify("late"))));
    plan().finish();

    postgres.execute(events("early", "5, 5"));
    assertThat(plan().finish()).isEqualTo(new CopyTotals(2, 5, 0, 0));
    assertEqualToTables();
  }

  @Test
  @DisplayName("unordered offsets are also found if a deleted row lies between the two events")
  void unorderedAcrossDeletedRow() throws Exception {
    postgres.execute(events("a", "3, 3") + EVENTS.formatted("a", "n = 2", 1, "1, 2"));

    assertThatThrownBy(this::plan)
        .hasMessageContainingAll("--accept-unordered-offsets", "Event 3 of a");
  }

  @Test
  @DisplayName(
      "one run names all obstacles and writes nothing, and an outdated snapshot can be skipped")
  void obstacles() throws Exception {
    assertThatThrownBy(this::plan).hasMessageContaining("The source is empty");
    postgres.execute(
        EVENTS.formatted("a", "n = 2", 1, "1, 2")
            + EVENTS.formatted("z", "false", SizeLimit.EVENTS.bytes(), "4, 4")
            + events("zero", "0, 0")
            + events("negative", "-3, -3")
            + events("unordered", "3, 2, -1")
            + """
            INSERT INTO snapshot VALUES ('s', 1, 5, 9, '', convert_to(repeat('s', %d), 'UTF8')), ('s', 2, 5, 9, '', 's');
            INSERT INTO snapshot SELECT 'newest', 1, 5, 9, '', snapshot_payload FROM snapshot WHERE sequence_number = 1;
            INSERT INTO durable_state SELECT 8, n, 1, '', 9, NULL, 't', 6 FROM generate_series(1, 2) n
            """
                .formatted(SizeLimit.SNAPSHOT.bytes()));

    assertThatThrownBy(this::plan)
        .hasMessageContainingAll(
            "is marked as deleted",
            "Event 2 of a",
            "Event -3 of negative",
            "Event 3 of unordered",
            "Event 4 of z",
            "Event 0 of zero",
            "Snapshot 1 of s ",
            "--skip-outdated-snapshots",
            "has the offset 8")
        .hasMessageEndingWith(CopyFailures.UNCHANGED);
    assertThatThrownBy(() -> plan(Map.of(), true))
        .hasMessageContaining("Snapshot 1 of newest")
        .hasMessageNotContainingAny("Snapshot 1 of s ", "unordered");
    assertThat(journal.heads()).isEmpty();

    postgres.execute(
        """
        DELETE FROM event_journal WHERE sequence_number <> 1;
        UPDATE event_journal SET write_timestamp = NULL, adapter_manifest = NULL;
        DELETE FROM snapshot WHERE persistence_id = 'newest';
        DELETE FROM durable_state
        """);
    assertThat(plan(Map.of(), true).finish()).isEqualTo(new CopyTotals(2, 1, 1, 0));
    assertThat(findings.differences()).contains("Snapshot 1 of s");
  }

  @Test
  @DisplayName("an empty table with the default name does not hide a renamed one")
  void emptyDefault() throws Exception {
    postgres.execute(
        events("a", "1, 2")
            + "DELETE FROM event_tag; CREATE TABLE labels AS SELECT 1 AS event_id, 't' AS tag");
    try {
      assertThatThrownBy(this::plan).hasMessageContaining("event_tag is empty, but [labels] may");
      plan(Map.of("event_tag", "event_tag"), false).finish();
    } finally {
      postgres.execute("DROP TABLE labels");
    }
  }

  @Test
  @DisplayName("unused tables need not exist, but a table in another schema is not overlooked")
  void unusedTables() throws Exception {
    postgres.execute(
        events("a", "1, 2")
            + """
            ALTER TABLE event_tag RENAME TO labels;
            ALTER TABLE durable_state RENAME TO other;
            ALTER TABLE other RENAME state_payload TO other;
            ALTER TABLE back.durable_state RENAME state_payload TO other
            """);
    try {
      assertThatThrownBy(this::plan).hasMessageContaining("[back.event_tag, public.labels] may");
      assertThatThrownBy(() -> plan(Map.of("event_tag", "lables"), false))
          .hasMessageContaining("lables does not exist");

      assertThat(plan(Map.of("event_tag", ""), false).finish())
          .isEqualTo(new CopyTotals(1, 2, 0, 0));
      assertThat(findings.differences()).contains("unused", "event_tag", "durable_state");
    } finally {
      postgres.execute(
          """
          ALTER TABLE labels RENAME TO event_tag;
          ALTER TABLE other RENAME TO durable_state;
          ALTER TABLE durable_state RENAME other TO state_payload;
          ALTER TABLE back.durable_state RENAME other TO state_payload
          """);
    }
  }

  @Test
  @DisplayName(
      "another source, the legacy schema, and a target that an application has used are refused")
  void wrongSides() throws Exception {
    postgres.execute(events("a", "1, 2") + "CREATE TABLE journal (message bytea)");
    assertThatThrownBy(() -> new JdbcStorage(database, Map.of("event_journal", "journal")))
        .hasMessageContaining("legacy schema");
    plan().finish();
    copyBack();
    assertThatThrownBy(() -> plan(Map.of("event_journal", "back.event_journal"), false))
        .hasMessageContaining("holds a copy of table");

    await(PluginStore.get(system).ask(TestEvents.append(namespace.qualify("i".repeat(256)), 1, 1)));
    assertThatThrownBy(this::plan).hasMessageContaining("an application may have written");
    postgres.execute(
        "UPDATE back.event_journal SET persistence_id = 'b' WHERE sequence_number = 1");
    assertThatThrownBy(this::copyBack)
        .hasMessageContainingAll(
            "Widen the column back.event_journal.persistence_id to 256",
            "at event 2 of a",
            "at event 1 of b",
            CopyFailures.UNCHANGED);
  }

  @Test
  @DisplayName(
      "on the way back, no new event gets the offset of a deleted one that a projection holds")
  void heldOffset() throws Exception {
    postgres.execute(events("kept", "1, 2") + events("deleted", "1, 5"));
    postgres.execute(
        """
        CREATE TABLE offsets (projection_name text, projection_key text, current_offset text, manifest text,
          mergeable bool, last_updated bigint, PRIMARY KEY (projection_name, projection_key));
        INSERT INTO offsets VALUES ('idle', '', '7', 'SEQ'), ('kafka', '', '99', 'LNG'), ('tenant', '', 1::bigint << 60, 'SEQ')
        """);
    plan().finish();
    await(PluginStore.get(system).ask(new Purge(namespace.qualify("deleted"))));
    await(PluginStore.get(system).ask(TestEvents.append(namespace.qualify("kept"), 3, 3)));
    var stored = "SELECT projection_name, current_offset || manifest FROM offsets";
    var before = postgres.pairs(stored);
    var offsets =
        new ProjectionOffsets(
            database,
            Optional.of("offsets"),
            Set.of("idle"),
            Set.of("tenant"),
            List.of(Long.MAX_VALUE));
    var onlyEvents =
        new JdbcStorage(
            database,
            Map.of(
                "event_journal",
                "back.event_journal",
                "event_tag",
                "back.event_tag",
                "snapshot",
                "",
                "durable_state",
                "absent"));

    var copyBack = CopyToJdbc.plan(journal, onlyEvents, offsets, passes);
    copyBack.run();

    assertThat(copyBack.translateOffsets())
        .contains("The offset " + Long.MAX_VALUE + " becomes 8.");
    assertThat(postgres.pairs("SELECT sequence_number, ordering FROM back.event_journal"))
        .isEqualTo(Map.of("1", "1", "2", "2", "3", "8"));
    assertThat(postgres.pairs(stored)).isEqualTo(before);
  }

  @Test
  @DisplayName("the way back neither rewrites nor counts an offset that may be of another journal")
  void foreignOffsets() throws Exception {
    postgres.execute(events("a", "1, 2"));
    plan().finish();
    await(PluginStore.get(system).ask(TestEvents.append(namespace.qualify("a"), 3, 4)));
    var third = journal.read("a").toList().get(2).offset();
    postgres.execute(
        """
        CREATE TABLE shared (projection_name text, projection_key text, current_offset text, manifest text,
          mergeable bool, last_updated bigint, PRIMARY KEY (projection_name, projection_key));
        INSERT INTO shared VALUES ('own', '', '%s', 'SEQ'), ('low', '', '1', 'SEQ'),
          ('other-database', '', '900000', 'SEQ'), ('other-cluster', '', 1::bigint << 60, 'SEQ')
        """
            .formatted(third));
    var untouched = "SELECT projection_name, xmin FROM shared WHERE projection_name <> 'own'";
    var before = postgres.pairs(untouched);
    Function<Set<String>, CopyToJdbc> skipping =
        names ->
            CopyToJdbc.plan(
                journal,
                back,
                new ProjectionOffsets(database, Optional.of("shared"), Set.of(), names, List.of()),
                passes);

    assertThatThrownBy(() -> skipping.apply(Set.of()))
        .hasMessageContainingAll(
            "--skip-projection other-database",
            "--skip-projection other-cluster",
            CopyFailures.UNCHANGED)
        .hasMessageNotContainingAny("projection own", "projection low");
    for (var run = 0; run < 2; run++) {
      var copy = skipping.apply(Set.of("other-database", "other-cluster"));
      copy.run();
      copy.translateOffsets();
    }

    assertThat(postgres.pairs("SELECT projection_name, current_offset FROM shared"))
        .containsEntry("own", "3");
    assertThat(postgres.pairs(untouched)).isEqualTo(before);
  }

  @Test
  @DisplayName(
      "deleted events without any snapshot suggest another snapshot store, and are refused")
  void snapshotsElsewhere() throws Exception {
    postgres.execute(EVENTS.formatted("a", "n = 2", 1, "2, 3"));

    assertThatThrownBy(this::plan).hasMessageContainingAll("no snapshots", "--table snapshot=");
    assertThatThrownBy(() -> plan(Map.of("snapshot", "snapshot"), false))
        .hasMessageContaining("no snapshots");
    assertThat(plan(Map.of("snapshot", ""), false).finish()).isEqualTo(new CopyTotals(1, 1, 0, 0));
  }

  /**
   * The tag table of version 2.0 has the persistence id and the sequence number as its key. The
   * plugin fills {@code event_id} too, unless {@code legacy-tag-key} is off. During the upgrade
   * from 1.x, the key is still {@code event_id}, and older rows lack the new columns.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          persistence_id, sequence_number | ordering, persistence_id, sequence_number
          persistence_id, sequence_number | NULL, persistence_id, sequence_number
          event_id                        | ordering, NULL, NULL
          """)
  @DisplayName("tags survive both directions with the schema of pekko-persistence-jdbc 2.0")
  void tagsOfVersion2(String key, String filled) throws Exception {
    var tags = "INSERT INTO tags2 SELECT %s, '%%s' FROM event_journal WHERE %%s".formatted(filled);
    for (var schema : List.of("public", "back")) {
      postgres.execute(
          """
          CREATE TABLE %s.tags2 (event_id bigint, persistence_id varchar(255), sequence_number bigint, tag varchar(256),
            PRIMARY KEY (%s, tag), FOREIGN KEY (persistence_id, sequence_number) REFERENCES %1$s.event_journal ON DELETE CASCADE)
          """
              .formatted(schema, key));
    }
    try {
      var names = Map.of("event_tag", "tags2");
      postgres.execute(
          events("a", "1, 3") + events("b", "1, 2") + tags.formatted("t", "ordering <> 2"));
      plan(names, false).copy();
      postgres.execute(tags.formatted("u", "ordering = 4"));
      plan(names, false).finish();
      assertThat(offsets(new Feed(Feed.Kind.EVENTS_BY_TAG, "t")))
          .isEqualTo(Map.of("1", "a1", "3", "a3", "4", "b1", "5", "b2"));
      assertThat(offsets(new Feed(Feed.Kind.EVENTS_BY_TAG, "u"))).isEqualTo(Map.of("4", "b1"));

      var target =
          new JdbcStorage(
              database,
              Map.of(
                  "event_journal",
                  "back.event_journal",
                  "event_tag",
                  "back.tags2",
                  "snapshot",
                  "",
                  "durable_state",
                  ""));
      var offsets =
          new ProjectionOffsets(database, Optional.empty(), Set.of(), Set.of(), List.of());
      CopyToJdbc.plan(journal, target, offsets, passes).run();

      assertThat(
              postgres.pairs(
                  "SELECT event_id || tag, persistence_id || sequence_number FROM back.tags2"))
          .isEqualTo(Map.of("1t", "a1", "3t", "a3", "4t", "b1", "4u", "b1", "5t", "b2"));
    } finally {
      postgres.execute("DROP TABLE tags2, back.tags2");
    }
  }

  @Test
  @DisplayName("the check names tags that are too long, which widened columns can hold")
  void longTags() throws Exception {
    postgres.execute(
        events("a", "1, 1")
            + """
            ALTER TABLE event_tag ALTER tag TYPE text;
            INSERT INTO event_tag VALUES (1, repeat('t', 4096));
            ALTER TABLE durable_state ALTER tag TYPE text;
            INSERT INTO durable_state VALUES (1, 's', 1, '', 9, 'm', repeat('t', 4096), 7)
            """);

    assertThatThrownBy(this::plan).hasMessageContainingAll("A tag of a", "A tag of s");
  }
}
