package io.pekkoraft.tool.migration.jdbc;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.MariaDb;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.SqlServer;
import io.pekkoraft.internal.store.plugin.ScriptedActor;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.PipelineParts;
import io.pekkoraft.tool.migration.RandomHistories;
import io.pekkoraft.tool.migration.SourceFindings;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests migration from data that the real JDBC plugins of Pekko and Akka have written to real
 * database servers, in both the current and the legacy table schema.
 */
@FullTier
class JdbcSourcesTest {
  /** Has the jars of {@code mvn dependency:copy@jdbc-sources}. */
  private static final String JARS = "target/jdbc-sources/";

  /** There is one write at a time, so no gap in the offsets is filled later. */
  private static final String SETTINGS =
      """
      pekko-persistence-jdbc.tagSeparator = ";"
      jdbc-read-journal.refresh-interval = 50ms
      jdbc-read-journal.journal-sequence-retrieval { query-delay = 50ms, max-tries = 2 }
      """;

  private static final boolean IS_SHORT = Boolean.getBoolean("tests.short");
  private static final String SEPARATOR = "--tag-separator=;";
  private static final String EVENT =
      "INSERT INTO event_journal VALUES (DEFAULT, false, '%s', %s, 'w', 1, '', 'x', 20, '', NULL,"
          + " NULL, NULL);";

  private static MariaDb mariaDb;
  private static Postgres postgres;

  @TempDir private Path directory;
  private final List<ActorSystem<?>> oldSystems = new ArrayList<>();
  private PersistenceSystems systems;
  private String url;

  @BeforeAll
  static void start(@TempDir Path files) throws Exception {
    mariaDb = MariaDb.start(files);
    postgres = Postgres.start();
  }

  @AfterAll
  static void stop() {
    Stream.of(mariaDb, postgres).filter(Objects::nonNull).forEach(SqlServer::close);
  }

  @BeforeEach
  void dropTables() throws SQLException {
    systems = new PersistenceSystems(directory);
    url = mariaDb.url();
    for (var server : List.of(mariaDb, postgres)) {
      server.execute(
          "DROP TABLE IF EXISTS event_tag, event_journal, journal, snapshot, old_snapshot,"
              + " durable_state");
    }
  }

  @AfterEach
  void stopSystems() {
    systems.close();
    oldSystems.forEach(PersistenceSystems::stop);
  }

  @ParameterizedTest
  @CsvSource({"MariaDB, false", "MariaDB, true", "PostgreSQL, true"})
  @DisplayName("after a killed and resumed copy, random histories recover as under the plugin")
  void randomHistories(String product, boolean isLegacy) throws Exception {
    var old = startOld(product.equals("MariaDB") ? mariaDb : postgres, isLegacy);
    var histories =
        new RandomHistories(old, "jdbc-read-journal", Long.getLong("migration.seed", 1));
    histories.write(150);

    if (isLegacy && IS_SHORT) {
      migrate(SEPARATOR, "--live").exits(0);
    } else {
      RandomHistories.killDuringCopy(command("data", SEPARATOR));
    }
    histories.write(50);
    assertThat(migrate(SEPARATOR).exits(0).out()).contains("Both sides are equal");

    var raft = systems.start("data", "");
    histories.assertSameRecovery(raft);
    histories.assertSameTags(raft, /* keepsOffsets= */ true);
  }

  @Test
  @DisplayName("ids and tags that the collation merges stop the copy until a spelling is chosen")
  void spellings() throws Exception {
    mariaDb.execute("ALTER DATABASE shop COLLATE utf8mb4_general_ci");
    var old = startOld(mariaDb, /* isLegacy= */ false);
    for (var id : List.of("bob", "Bob", "bob ", "böb", "eve")) {
      run(
          old,
          id,
          actor -> actor.write(List.of(new Tagged(id, Set.of(id.equals("Bob") ? "Red" : "red")))));
    }
    run(old, "Eve", actor -> actor.saveSnapshot("state"));

    assertThat(migrate("--merge-tag=red", "--merge-tag=Red").exits(1).err())
        .contains(
            "'Bob', 'bob', 'bob ', 'böb'",
            "'Eve', 'eve'",
            "--merge-tag only one",
            CopyFailures.UNCHANGED);
    assertThat(migrate("--merge-id=BOB", "--merge-id=eve").exits(1).err()).contains("'Red', 'red'");
    url = url.replace("mariadb", "mysql");
    assertThat(migrate().exits(1).err()).contains("pass its jar to --driver");
    var driver = "--driver=" + JARS + "mysql-connector-j.jar";
    assertThat(
            migrate(driver, "--merge-id=BOB", "--merge-id=eve", "--merge-tag=red").exits(0).out())
        .contains("Persistence ids: 2,", "'Eve', 'eve'");

    var raft = systems.start("data", "");
    for (var id : List.of("BOB", "eve")) {
      assertThat(run(raft, id, ScriptedActor::finish))
          .isEqualTo(run(old, id, ScriptedActor::finish));
    }
    assertThat(tagged(raft, "red")).hasSize(5);
  }

  @Test
  @DisplayName("a user who may only read notices each open write of the plugin, and a replica")
  void atRest() throws Exception {
    mariaDb.jdbcPlugins();
    mariaDb.execute(
        EVENT.formatted("a", 1)
            + "INSERT INTO snapshot VALUES ('a', 1, 5, 20, '', 's', NULL, NULL, NULL)");
    mariaDb.execute("CREATE USER reader@localhost; GRANT SELECT ON shop.* TO reader@localhost");
    url = url.replace("root", "reader");
    try (var late = mariaDb.connect();
        var database = new JdbcDatabase(url, getClass().getClassLoader())) {
      var tables = new JdbcTables(database, Map.of(), /* dropsDeleted= */ false);
      late.setAutoCommit(false);
      for (var write :
          List.of(
              "UPDATE event_journal SET deleted = true",
              "UPDATE snapshot SET created = 6",
              "DELETE FROM snapshot",
              EVENT.formatted("late", 1))) {
        late.rollback();
        assertThat(tables.isBeingWritten()).isFalse();
        late.createStatement().execute(write);
        assertThat(tables.isBeingWritten()).as(write).isTrue();
      }
      mariaDb.execute(EVENT.formatted("a", 2));
      assertThat(migrate().exits(1).err()).contains(CopyFailures.MOVED);
      late.commit();

      mariaDb.execute("SET GLOBAL read_only = ON");
      assertThat(tables.isStandby()).isTrue();
      mariaDb.execute("SET GLOBAL read_only = OFF");
    }
    assertThat(migrate().exits(0).out()).contains("ids: 2, events: 3, snapshots: 1");
  }

  @Test
  @DisplayName("events that an old plugin has only marked as deleted wait for a decision")
  void logicalDeletion() throws Exception {
    for (var server : List.of(mariaDb, postgres)) {
      server.jdbcPlugins(/* isLegacy= */ true);
      server.execute(
          """
          INSERT INTO journal (persistence_id, sequence_number, deleted, message)
          VALUES ('logical', 1, true, ''), ('logical', 2, true, ''), ('physical', 2, true, '')
          """);
      var findings = new SourceFindings(line -> {});
      try (var database = new JdbcDatabase(server.url(), getClass().getClassLoader())) {
        new JdbcTables(database, Map.of("snapshot", ""), /* dropsDeleted= */ false).check(findings);
      }
      assertThatThrownBy(() -> PipelineParts.requireNoObstacles(findings))
          .hasMessageEndingWith("--drop-deleted.\n  logical");
    }
    assertThat(migrate("--drop-deleted", "--table=snapshot=").exits(0).out())
        .contains("events: 0", "  logical");
  }

  @Test
  @DisplayName("MariaDB's tags are found by the key of pekko-persistence-jdbc 2.0")
  void tagsOfVersion2() throws Exception {
    mariaDb.jdbcPlugins();
    mariaDb.execute(
        EVENT.formatted("a", 1)
            + EVENT.formatted("a", 2)
            + """
            DROP TABLE event_tag;
            CREATE TABLE event_tag (event_id bigint, persistence_id varchar(255), sequence_number bigint, tag varchar(255),
              PRIMARY KEY (persistence_id, sequence_number, tag));
            INSERT INTO event_tag VALUES (NULL, 'a', 2, 'red')
            """);

    migrate().exits(0);

    assertThat(tagged(systems.start("data", ""), "red")).containsExactly("Sequence(2):x");
  }

  @Test
  @DisplayName("an empty legacy table with the default name does not hide a renamed journal")
  void emptyLegacyJournal() throws Exception {
    for (var server : List.of(mariaDb, postgres)) {
      server.jdbcPlugins(/* isLegacy= */ true);
      try (var database = new JdbcDatabase(server.url(), getClass().getClassLoader())) {
        server.execute(
            """
            INSERT INTO journal (persistence_id, sequence_number, deleted, message)
            VALUES ('a', 1, false, '');
            CREATE TABLE shop_journal AS SELECT * FROM journal;
            DELETE FROM journal
            """);

        assertThatThrownBy(() -> new JdbcTables(database, Map.of(), /* dropsDeleted= */ false))
            .hasMessageContainingAll(
                "journal is empty, but [shop_journal] may", "--table event_journal=NAME");
        var named = Map.of("event_journal", "journal");
        assertThat(new JdbcTables(database, named, /* dropsDeleted= */ false).parts())
            .containsValue("journal");
      } finally {
        server.execute("DROP TABLE IF EXISTS shop_journal");
      }
    }
  }

  @Test
  @DisplayName("two schemas, an unknown separator and a foreign blob stop the copy")
  void legacyObstacles() throws Exception {
    var old = startOld(postgres, /* isLegacy= */ true);
    run(old, "a", actor -> actor.write(List.of(new Tagged("x", Set.of("t")))));
    postgres.execute(
        """
        INSERT INTO journal SELECT 8, 'moved', 7, false, NULL, message FROM journal;
        INSERT INTO journal VALUES (9, 'json', 1, false, NULL, '{}');
        INSERT INTO snapshot VALUES ('json', 1, 5, '{"a": 1}');
        CREATE TABLE event_journal (ordering bigint)
        """);
    var legacy = "--table=event_journal=journal";

    assertThat(migrate().exits(1).err()).contains("the current and the legacy schema");
    assertThat(migrate(legacy).exits(1).err()).contains("--tag-separator");
    assertThat(migrate(legacy, SEPARATOR).exits(1).err())
        .contains("Event 7 of moved", "Event 1 of json", "Snapshot 1 of json");
  }

  @Test
  @DisplayName(
      "the check names the classes of Akka; renamed, all that Akka wrote recovers as there")
  void akka() throws Exception {
    var cases = new ArrayList<AkkaCase>();
    for (var server : List.of(mariaDb, postgres)) {
      server.jdbcPlugins(/* isLegacy= */ true); // Akka's plugin has the same scripts.
      server.execute(
          "ALTER TABLE snapshot RENAME TO old_snapshot; DROP TABLE IF EXISTS durable_state");
      server.jdbcPlugins();
      cases.add(new AkkaCase(server, /* isLegacy= */ true));
      cases.add(new AkkaCase(server, /* isLegacy= */ false));
    }
    cases.removeIf(each -> IS_SHORT && each.isLegacy == (each.server == postgres));
    writeWithAkka(cases);

    for (var written : cases) {
      url = written.server.url();
      var data = written.name() + "/data";
      var journal = "--table=event_journal=" + (written.isLegacy ? "journal" : "event_journal");
      var snapshots = "--table=snapshot=" + (written.isLegacy ? "old_snapshot" : "snapshot");
      assertThat(Shell.run(command(data, journal, snapshots, SEPARATOR)).exits(1).err())
          .contains(
              "Snapshot 0 of deliveries:"
                  + " akka.persistence.AtLeastOnceDelivery$AtLeastOnceDeliverySnapshot",
              "Event 1 of machine: akka.persistence.fsm.PersistentFSM$StateChangeEvent",
              CopyFailures.UNCHANGED);
      Shell.run(command(data, journal, snapshots, SEPARATOR, "--rename-akka-classes")).exits(0);

      var raft = systems.start(data, "");
      var report = new ArrayList<String>();
      for (var id : List.of("a", "b", "Cart|1", "deliveries", "machine")) {
        report.add(
            "id " + id + " " + run(raft, id, actor -> actor.getContext().stop(actor.getSelf())));
      }
      for (var tag : List.of("red", "blue")) {
        report.add("tag " + tag + " " + tagged(raft, tag));
      }
      assertThat(report)
          .isEqualTo(Files.readAllLines(directory.resolve(written.name()).resolve("report")));
      PersistenceSystems.stop(raft);
    }
  }

  @Test
  @DisplayName("a misplaced password is refused, and not printed")
  void passwordInUrl() throws Exception {
    for (var wrong :
        List.of(
            url.replace("//", "//shop:secret@"),
            url.replace("//", "//shop:secret/1@"),
            url.replace("//", "sequential://shop:secret@"),
            url.replace("?user=root", "&password=secret"),
            url + ";password=secret")) {
      url = wrong;
      assertThat(migrate().exits(2).err()).contains("?user=USER").doesNotContain("secret");
    }
  }

  private record AkkaCase(SqlServer server, boolean isLegacy) {
    String name() {
      return server.dialect() + (isLegacy ? "-legacy" : "");
    }

    String settings() {
      return (server.jdbcSettings(isLegacy) + SETTINGS).replaceAll("(org.apache.)?pekko", "akka")
          + "jdbc-snapshot-store.tables.legacy_snapshot.tableName = old_snapshot";
    }
  }

  private void writeWithAkka(List<AkkaCase> cases) throws Exception {
    var shared = "(scala-|config-|reactive-streams|slf4j-api|HikariCP|postgresql|mariadb).*";
    var classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> new File(entry).getName().matches(shared))
            .collect(Collectors.joining(File.pathSeparator, JARS + "*" + File.pathSeparator, ""));
    var command = ChildJvm.command("-cp", classPath, "cli/src/test/akka/AkkaHistories.java");
    for (var each : cases) {
      var files = Files.createDirectory(directory.resolve(each.name()));
      Files.writeString(files.resolve("settings"), each.settings());
      command.add(files.toString());
    }
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private ActorSystem<?> startOld(SqlServer server, boolean isLegacy) throws Exception {
    url = server.url();
    var settings = ConfigFactory.parseString(SETTINGS).withFallback(server.jdbcPlugins(isLegacy));
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "jdbc",
            settings.withFallback(ConfigFactory.defaultReferenceUnresolved()).resolve());
    oldSystems.add(system);
    return system;
  }

  private Shell.Outcome migrate(String... options) throws IOException {
    return Shell.run(command("data", options));
  }

  private String[] command(String data, String... options) throws IOException {
    var config =
        Files.writeString(directory.resolve("node.conf"), "include \"pekko-raft-persistence\"");
    var common =
        Stream.of(
            "migrate",
            "from-jdbc",
            "--no-cluster",
            "--config=" + config,
            "--data=" + directory.resolve(data),
            "--url=" + url);
    return Stream.concat(common, Stream.of(options)).toArray(String[]::new);
  }

  private static List<String> run(ActorSystem<?> system, String id, Consumer<ScriptedActor> step)
      throws Exception {
    return ScriptedActor.run(system, id, Recovery.create(), step);
  }

  private static List<String> tagged(ActorSystem<?> raft, String tag) throws Exception {
    var journal =
        PersistenceQuery.get(raft)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    return await(
        journal
            .currentEventsByTag(tag, Offset.noOffset())
            .map(it -> it.offset() + ":" + it.event())
            .runWith(Sink.seq(), raft));
  }
}
