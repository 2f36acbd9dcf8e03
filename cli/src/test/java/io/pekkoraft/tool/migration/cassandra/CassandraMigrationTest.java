package io.pekkoraft.tool.migration.cassandra;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.uuid.Uuids;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Cassandra;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.guide.PrintedOffsets;
import io.pekkoraft.internal.store.plugin.ScriptedActor;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.migration.RandomHistories;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.TimeBasedUUID;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.serialization.Snapshot;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.cassandra.javadsl.CassandraProjection;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the command {@code migrate from-cassandra} with data that the real persistence plugin has
 * written to a real Cassandra server. To test more or longer random histories, set {@code
 * -Dmigration.seeds} and {@code -Dmigration.steps}.
 */
@FullTier
class CassandraMigrationTest {
  private static final int STEPS = Integer.getInteger("migration.steps", 100);
  private static final String OLD_QUERIES = "pekko.persistence.cassandra.query";
  private static final String NEW_QUERIES = RaftReadJournal.Identifier();
  private static final ProjectionId PROJECTION = ProjectionId.of("mail", "red");

  private static final String PLUGINS =
      """
      pekko.persistence.journal.plugin = pekko.persistence.cassandra.journal
      pekko.persistence.snapshot-store.plugin = pekko.persistence.cassandra.snapshot
      shared { keyspace-autocreate = on, tables-autocreate = on, circuit-breaker.call-timeout = 120s }
      pekko.persistence.cassandra {
        journal = ${shared} { keyspace = %1$s, recovery-event-timeout = 120s }
        journal { target-partition-size = 5, support-all-persistence-ids = off }
        snapshot = ${shared} { keyspace = %1$s_snapshot }
        query.refresh-interval = 100ms
        events-by-tag { bucket-size = Day, first-time-bucket = "%2$sT00:00" }
        events-by-tag { eventual-consistency-delay = 200ms, tag-write-timeout = 120s }
        events-by-tag.stop-tag-writer-when-idle = 1h
      }
      pekko.projection.cassandra.offset-store.keyspace = %1$s_projection
      pekko.projection.at-least-once.save-offset-after-envelopes = 1
      """;

  private static Cassandra cassandra;
  private static CqlSession session;

  @TempDir private Path directory;
  private final String keyspace = "k" + Long.toHexString(new Random().nextLong());
  private ActorSystem<?> old;

  @BeforeAll
  static void startServer(@TempDir Path serverDirectory) throws Exception {
    cassandra = Cassandra.start(serverDirectory);
    session = cassandra.connect();
    session.execute("CREATE ROLE IF NOT EXISTS reader WITH LOGIN = true AND PASSWORD = 'secret'");
    session.execute("GRANT SELECT ON ALL KEYSPACES TO reader");
  }

  @AfterAll
  static void stopServer() {
    Optional.ofNullable(session).ifPresent(CqlSession::close);
    Optional.ofNullable(cassandra).ifPresent(Cassandra::close);
  }

  @BeforeEach
  void startApplication() {
    old =
        ActorSystem.create(
            Behaviors.empty(), "old", ConfigFactory.load(ConfigFactory.parseString(oldSettings())));
  }

  private String oldSettings() {
    var today = LocalDate.now(ZoneOffset.UTC).format(DateTimeFormatter.BASIC_ISO_DATE);
    return PLUGINS.formatted(keyspace, today) + cassandra.driverSettings();
  }

  @AfterEach
  void stopApplication() {
    PersistenceSystems.stop(old);
    for (var suffix : List.of("", "_snapshot", "_projection")) {
      cql("DROP KEYSPACE IF EXISTS $" + suffix);
    }
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Integer.getInteger("migration.seeds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @DisplayName(
      "after a killed and a live copy, entities recover, and tags and projections continue")
  void randomHistories(long seed) throws Exception {
    var histories = new RandomHistories(old, OLD_QUERIES, seed);
    run(old, "late", writing("early"));
    histories.write(STEPS);
    var projected = projectOnCassandra();
    RandomHistories.killDuringCopy(command("--live", "--tag-only=drop"));
    histories.write(STEPS);
    migrate("--live", "--tag-only=drop", "--drop-unprojected").exits(0);
    run(old, "late", actor -> actor.deleteMessages(1));
    var tables = dump();
    var report = directory.resolve("report");

    var last = migrate("--tag-only=drop", "--drop-unprojected", "--report=" + report).exits(0);

    assertThat(last.err()).as("the other offsets stay").contains("changed persistence ids: 1.");
    assertThat(dump()).isEqualTo(tables);
    var listed = Files.readAllLines(report).stream().map(line -> line.split("\t")[0]).toList();
    try (var systems = new PersistenceSystems(directory, 3)) {
      var raft = systems.start("data", "");
      histories.assertSameRecovery(raft);
      histories.assertSameTags(raft, /* keepsOffsets= */ false);
      var expected = new ArrayList<>(names(tagged(old, OLD_QUERIES, "red", Offset.noOffset())));
      expected.removeAll(listed);
      assertThat(names(tagged(raft, NEW_QUERIES, "red", Offset.noOffset()))).isEqualTo(expected);
      expected.removeAll(projected);
      assertThat(projectOnCopy(raft, printedOffset(last, "mail/red"), expected.size()))
          .isNotEmpty()
          .isEqualTo(expected);
    }
  }

  @Test
  @DisplayName("what Akka 2.6 has written recovers as under Akka, and its tags are the same")
  void akka() throws Exception {
    var underAkka = writeWithAkka();

    migrate("--tag-only=drop", "--rename-akka-classes").exits(0);

    var undeleted =
        cql("SELECT blobAsText(event) FROM $.messages WHERE ser_id = 20 ALLOW FILTERING");
    try (var systems = new PersistenceSystems(directory, 3)) {
      var raft = systems.start("data", "");
      for (var line : underAkka) {
        var words = line.split(" ", 3);
        if (words[0].equals("id")) {
          var seen = run(raft, words[1], ScriptedActor::finish);
          assertThat(seen.subList(0, seen.size() - 1)).hasToString(words[2]);
        } else {
          assertThat(tagged(raft, NEW_QUERIES, words[1], Offset.noOffset()))
              .extracting(EventEnvelope::event)
              .isNotEmpty()
              .isEqualTo(Stream.of(words[2].split("\\W")).filter(undeleted::contains).toList());
        }
      }
    }
  }

  /** Returns a line for each recovery and each tag. */
  private List<String> writeWithAkka() throws Exception {
    var shared =
        "(scala-|config-|reactive-str|slf4j-api|java-driver|native-proto|netty|metrics-|jackson-|Hdr).*";
    var classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> new File(entry).getName().matches(shared))
            .collect(Collectors.joining(File.pathSeparator));
    Files.writeString(directory.resolve("settings"), oldSettings().replace("pekko", "akka"));
    var process =
        ChildJvm.process(
                "-Dread-journal=akka.persistence.cassandra.query",
                "-cp",
                "target/jdbc-sources/*" + File.pathSeparator + classPath,
                "cli/src/test/akka/AkkaHistories.java",
                directory.toString())
            .redirectErrorStream(true)
            .start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return Files.readAllLines(directory.resolve("report"));
  }

  @Test
  @DisplayName("two writers and deleted events stop the copy until the operator decides")
  void ambiguities() throws Exception {
    run(old, "cart", writing("1", "2", "3"));
    run(old, "cart", actor -> actor.saveSnapshot("1+2+3"));
    run(old, "cart", actor -> actor.deleteMessages(3));
    run(old, "seat", writing("offered", "sold to Ann"));
    cql(
        """
        INSERT INTO $.messages (persistence_id, partition_nr, sequence_nr, timestamp, writer_uuid,
          ser_id, ser_manifest, event_manifest, event, tags)
        VALUES ('seat', 0, 2, ?, 'second', 20, '', '', textAsBlob('sold to Bob'), {'lost'})
        """,
        Uuids.timeBased());
    run(old, "seat", writing("ticket sent"));

    assertThat(migrate().exits(1).err())
        .contains(
            "--duplicates",
            "Event 2 of seat",
            "--tag-only",
            "Event 3 of cart",
            "Nothing was changed");
    var decided =
        migrate("--duplicates=first", "--duplicates-of=seat=replay", "--tag-only=restore");

    assertThat(decided.exits(0).out()).contains("The tag view lacks", "Event 2 of seat, in [lost]");
    try (var systems = new PersistenceSystems(directory, 3)) {
      var raft = systems.start("data", "");
      assertThat(tagged(raft, NEW_QUERIES, "t", Offset.noOffset()))
          .extracting(EventEnvelope::event)
          .containsExactly("1", "2", "3", "offered", "ticket sent");
      for (var id : List.of("cart", "seat")) {
        assertThat(run(raft, id, writing("next")))
            .contains("4:next")
            .isEqualTo(run(old, id, writing("next")));
      }
    }
  }

  @Test
  @DisplayName(
      "deleted events without any snapshot suggest another snapshot store, and are refused")
  void snapshotsElsewhere() throws Exception {
    run(old, "cart", writing("1", "2", "3"));
    run(old, "cart", actor -> actor.deleteMessages(2));

    assertThat(migrate("--tag-only=drop").exits(1).err())
        .contains("no snapshots", "--table snapshots=", "  cart", "Nothing was changed");
    migrate("--tag-only=drop", "--table=snapshots=" + keyspace + "_snapshot.snapshots").exits(1);
    assertThat(migrate("--tag-only=drop", "--table=snapshots=").exits(0).out())
        .contains("events: 1, snapshots: 0");
  }

  @Test
  @DisplayName(
      "tables from before Akka's plugin 1.0 are read, under any name and without unused ones")
  void oldTables() throws Exception {
    cql(
        "CREATE KEYSPACE $ WITH replication = {'class': 'SimpleStrategy', 'replication_factor':"
            + " 1}");
    cql(
        """
        CREATE TABLE $.events (used boolean static, persistence_id text, partition_nr bigint,
          sequence_nr bigint, timestamp timeuuid, timebucket text, writer_uuid text, ser_id int,
          ser_manifest text, event_manifest text, event blob, message blob, tag1 text, tag2 text,
          tag3 text, PRIMARY KEY ((persistence_id, partition_nr), sequence_nr, timestamp, timebucket))
        """);
    cql(
        """
        CREATE TABLE $.states (persistence_id text, sequence_nr bigint, timestamp bigint, ser_id int,
          ser_manifest text, snapshot_data blob, snapshot blob, PRIMARY KEY (persistence_id, sequence_nr))
        """);
    var key =
        " WHERE persistence_id = 'a' AND partition_nr = 0 AND timebucket = '' AND sequence_nr = ?"
            + " AND timestamp = ?";
    var first = Uuids.timeBased();
    var envelope = serialized(PersistentRepr.apply("one", 1, "a", "", false, null, "w"));
    cql("UPDATE $.events SET tag1 = 't', message = ?" + key, envelope, 1L, first);
    cql(
        "UPDATE $.events SET tag3 = 't', ser_id = 20, event = textAsBlob('two')" + key,
        2L,
        Uuids.timeBased());
    cql("INSERT INTO $.events (persistence_id, partition_nr, used) VALUES ('emptied', 0, true)");
    cql(
        "INSERT INTO $.states (persistence_id, sequence_nr, snapshot) VALUES ('a', 1, ?)",
        serialized(new Snapshot("state")));

    assertThat(migrate().exits(1).err()).contains(".messages is missing", keyspace + ".events");
    assertThat(migrate("--table=messages=events").exits(1).err())
        .contains(".snapshots is missing", keyspace + ".states");
    migrate("--offset=p/t=" + UUID.randomUUID()).exits(2);
    var copy =
        migrate(
                "--table=messages=events",
                "--table=snapshots=" + keyspace + ".states",
                "--offset=p/t=" + first)
            .exits(0);

    assertThat(printedOffset(copy, "p/t")).as("before the events that no tag view has").isZero();
    try (var systems = new PersistenceSystems(directory, 3)) {
      var raft = systems.start("data", "");
      assertThat(run(raft, "a", ScriptedActor::finish)).startsWith("1:state", "2:two");
      assertThat(tagged(raft, NEW_QUERIES, "t", Offset.sequence(0)))
          .extracting(EventEnvelope::event)
          .containsExactly("one", "two");
      assertThatThrownBy(() -> tagged(raft, NEW_QUERIES, "t", Offset.timeBasedUUID(first)))
          .hasMessageContaining("TimeBasedUUID");
    }
  }

  @Test
  @DisplayName("the UUIDs of several JVMs in one instant are sorted as Cassandra sorts them")
  void orderOfUuids() {
    cql(
        "CREATE KEYSPACE $ WITH replication = {'class': 'SimpleStrategy', 'replication_factor':"
            + " 1}");
    cql("CREATE TABLE $.times (k int, time timeuuid, PRIMARY KEY (k, time))");
    var instant = Uuids.timeBased().getMostSignificantBits();
    for (var bit = 0; bit < 62; bit++) {
      cql(
          "INSERT INTO $.times (k, time) VALUES (0, ?)",
          new UUID(instant, Long.MIN_VALUE | 1L << bit));
    }
    assertThat(cql("SELECT time FROM $.times"))
        .extracting(time -> TimeUuid.of((UUID) time).node())
        .hasSize(62)
        .isSorted();
  }

  @Test
  @DisplayName("a table with the same name in a cluster with the same name is another source")
  void sameNames() {
    cql(
        "CREATE KEYSPACE $ WITH replication = {'class': 'SimpleStrategy', 'replication_factor':"
            + " 1}");
    var create = "CREATE TABLE $.messages (partition_nr bigint PRIMARY KEY)";
    cql(create);
    var first = server();
    assertThat(server()).isEqualTo(first);

    cql("DROP TABLE $.messages");
    cql(create);

    assertThat(server()).isNotEqualTo(first);
  }

  private String server() {
    var settings = ConfigFactory.parseString(cassandra.driverSettings());
    var tables =
        new CassandraTables(settings, CassandraTables.Consistency.QUORUM, keyspace, Map.of());
    try (var source = new CassandraSource(tables, null, Map.of())) {
      return source.server();
    }
  }

  /** Runs the projection to the end of its tag, and returns the events. */
  private List<String> projectOnCassandra() throws Exception {
    var events = tagged(old, OLD_QUERIES, "red", Offset.noOffset());
    var end = ((TimeBasedUUID) events.get(events.size() - 1).offset()).value().toString();
    await(CassandraProjection.createTablesIfNotExists(old));
    var projection =
        CassandraProjection.atLeastOnce(
            PROJECTION,
            EventSourcedProvider.eventsByTag(old, OLD_QUERIES, "red"),
            () -> Handler.fromFunction(envelope -> completedStage(Done.done())));
    var actor = old.systemActorOf(ProjectionBehavior.create(projection), "mail", Props.empty());
    awaitUntil(() -> cql("SELECT offset FROM $_projection.offset_store").contains(end));
    actor.tell(ProjectionBehavior.stopMessage());
    TestProbe.create(old).expectTerminated(actor, Notebook.TIMEOUT);
    return names(events);
  }

  private static List<String> projectOnCopy(ActorSystem<?> raft, long offset, int events)
      throws Exception {
    var seen = new CopyOnWriteArrayList<String>();
    var source =
        PrintedOffsets.after(offset, EventSourcedProvider.eventsByTag(raft, NEW_QUERIES, "red"));
    var projection =
        RaftProjection.atLeastOnce(
            PROJECTION,
            source,
            () ->
                Handler.fromFunction(envelope -> {
                  seen.addIfAbsent(
                      "Event " + envelope.sequenceNr() + " of " + envelope.persistenceId());
                  return completedStage(Done.done());
                }));
    raft.systemActorOf(ProjectionBehavior.create(projection), "mail", Props.empty());
    awaitUntil(() -> seen.size() >= events);
    return seen;
  }

  private static long printedOffset(Shell.Outcome copy, String projection) {
    return Long.parseLong(
        copy.out().split(projection + " continues after offset ")[1].split("\\D")[0]);
  }

  /** The schema's version, and each row that the command reads, with the time of its write. */
  private List<Object> dump() {
    var all = new ArrayList<>(cql("SELECT schema_version FROM system.local"));
    Map.of(
            "$.messages",
            "event",
            "$.tag_views",
            "event",
            "$.metadata",
            "deleted_to",
            "$_snapshot.snapshots",
            "snapshot_data",
            "$_projection.offset_store",
            "offset")
        .forEach((table, column) -> {
          all.addAll(cql("SELECT JSON * FROM " + table));
          all.addAll(cql("SELECT writetime(" + column + ") FROM " + table));
        });
    return all;
  }

  /** Returns the first column. $ stands for the test's keyspace. */
  private List<Object> cql(String statement, Object... values) {
    return session
        .execute(statement.replace("$", keyspace), values)
        .map(row -> row.getObject(0))
        .all();
  }

  private ByteBuffer serialized(Object value) {
    return ByteBuffer.wrap(SerializationExtension.get(old).serialize(value).get());
  }

  private Shell.Outcome migrate(String... options) throws Exception {
    return Shell.run(command(options));
  }

  private String[] command(String... options) throws Exception {
    var settings =
        """
        pekko-raft.event-store.groups = 3
        datastax-java-driver.basic.request.page-size = 100
        datastax-java-driver.advanced.auth-provider { username = reader, password = secret }
        """;
    var config =
        Files.writeString(directory.resolve("node.conf"), cassandra.driverSettings() + settings);
    var always =
        Stream.of(
            "migrate",
            "from-cassandra",
            "--no-cluster",
            "--config=" + config,
            "--data=" + directory.resolve("data"),
            "--keyspace=" + keyspace);
    return Stream.concat(always, Stream.of(options)).toArray(String[]::new);
  }

  private static Consumer<ScriptedActor> writing(String... events) {
    return actor ->
        actor.write(Stream.of(events).map(event -> new Tagged(event, Set.of("t"))).toList());
  }

  private static List<String> run(ActorSystem<?> system, String id, Consumer<ScriptedActor> step)
      throws Exception {
    return ScriptedActor.run(system, id, Recovery.create(), step);
  }

  private static List<EventEnvelope> tagged(
      ActorSystem<?> system, String plugin, String tag, Offset offset) throws Exception {
    var journal =
        PersistenceQuery.get(system).getReadJournalFor(CurrentEventsByTagQuery.class, plugin);
    return await(journal.currentEventsByTag(tag, offset).runWith(Sink.seq(), system));
  }

  private static List<String> names(List<EventEnvelope> events) {
    return events.stream()
        .map(it -> "Event " + it.sequenceNr() + " of " + it.persistenceId())
        .toList();
  }
}
