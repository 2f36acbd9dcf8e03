package io.pekkoraft.tool.migration.jdbc;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.guide.Transaction;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.ScriptedActor;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.migration.RandomHistories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the command {@code migrate} end to end, by moving an application's data between a real
 * PostgreSQL server and real Pekko Raft nodes in both directions.
 */
@FullTier
class JdbcMigrationTest {
  private static final String PROJECTION =
      """
      pekko.projection.jdbc.dialect = postgres-dialect
      pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 2
      jdbc-read-journal.refresh-interval = 100ms
      jdbc-read-journal.journal-sequence-retrieval { query-delay = 100ms, max-tries = 600 }
      """;

  /** For tests with one write at a time, where no gap in the offsets is filled later. */
  private static final String SKIP_GAPS =
      "jdbc-read-journal.journal-sequence-retrieval.max-tries = 2";

  private static final String OFFSET_TABLE = "--offset-table=pekko_projection_offset_store";

  private static Postgres postgres;
  private static Config jdbcPlugins;

  @TempDir private Path directory;

  /** The settings of each node by the name of its data directory. The node "data" copies. */
  private final Map<String, String> nodes = new TreeMap<>(Map.of("data", ""));

  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();
  private volatile boolean isWriting;

  @BeforeAll
  static void start() throws Exception {
    postgres = Postgres.start();
    jdbcPlugins = postgres.jdbcPlugins();
  }

  @AfterAll
  static void stop() {
    Optional.ofNullable(postgres).ifPresent(Postgres::close);
  }

  @BeforeEach
  void emptyDatabase() throws SQLException {
    emptyTables();
    postgres.execute("DROP TABLE IF EXISTS seen, pekko_projection_offset_store");
    postgres.execute("CREATE TABLE seen (id text, number bigint, text text, position serial)");
  }

  private static void emptyTables() throws SQLException {
    for (var table : JdbcStorage.TABLES) {
      postgres.execute("TRUNCATE " + table + " RESTART IDENTITY CASCADE");
    }
  }

  @Test
  @DisplayName("actors, durable states and queries continue after the way in and after the way out")
  void applicationContinues() throws Exception {
    var jdbc = startOldBuild();
    try {
      run(jdbc, "a", writing("1", "2"));
      run(jdbc, "a", actor -> actor.saveSnapshot("1+2"));
      run(jdbc, "a", writing("3"));
      run(jdbc, "a", actor -> actor.deleteMessages(1));
      run(jdbc, "deleted", writing("x", "y"));
      run(jdbc, "deleted", actor -> actor.deleteMessages(2));
      await(states(jdbc).upsertObject("s", 1, "one", "t"));
      await(states(jdbc).upsertObject("s", 2, "two", "t"));

      var in = migrate("from-jdbc", "--progress").exits(0);

      assertThat(in.out()).contains("ids: 3, events: 2, snapshots: 1, durable states: 1.");
      assertThat(in.err()).contains("100 %  copying", "without Pekko Cluster");
      try (var systems = new PersistenceSystems(directory, 3)) {
        var progress = directory.resolve("data").resolve(DataDirectory.MIGRATION_PROGRESS);
        assertThat(progress).exists();
        var raft = systems.start("data", "");
        assertThat(progress).as("the ids that no erasure would reach").doesNotExist();
        assertThat(run(raft, "a", writing("4"))).startsWith("2:1+2", "3:3", "3:recovered", "4:4");
        assertThat(run(raft, "deleted", ScriptedActor::finish)).startsWith("2:recovered");
        assertThat(await(states(raft).getObject("s")).value()).contains("two");
        await(states(raft).upsertObject("s", 3, "three", ""));
        await(states(raft).upsertObject("gone", 1, "one", ""));
        await(states(raft).deleteObject("gone", 2));
        assertThat(tagged(raft, RaftReadJournal.Identifier(), Offset.noOffset()))
            .containsExactly("2", "3", "4");
        assertThat(tagged(raft, RaftReadJournal.Identifier(), Offset.sequence(2)))
            .containsExactly("3", "4");
      }
      assertThat(migrate("to-jdbc", "--offset-table=").exits(1).err())
          .contains("must be empty", "Nothing was changed");
      emptyTables();

      var out = migrate("to-jdbc", "--offset-table=", "--offset=2").exits(0).out();

      assertThat(run(jdbc, "a", ScriptedActor::finish))
          .startsWith("2:1+2", "3:3", "4:4", "4:recovered");
      assertThat(run(jdbc, "deleted", writing("z"))).startsWith("2:recovered", "3:z");
      assertThat(await(states(jdbc).getObject("s")).value()).contains("three");
      await(states(jdbc).upsertObject("s", 4, "four", ""));
      assertThat(await(states(jdbc).getObject("gone")).value()).isEmpty();
      assertThat(out).contains("The offset 2 becomes 2.", "No offset was written.");
      assertThat(tagged(jdbc, "jdbc-read-journal", Offset.sequence(2)))
          .containsExactly("3", "4", "z");
    } finally {
      PersistenceSystems.stop(jdbc);
    }
  }

  @Test
  @DisplayName("after a killed and resumed copy, random histories recover as under the plugin")
  void randomHistories() throws Exception {
    var jdbc = ActorSystem.create(Behaviors.empty(), "jdbc", ConfigFactory.load(jdbcPlugins));
    try (var systems = new PersistenceSystems(directory, 3)) {
      var histories =
          new RandomHistories(jdbc, "jdbc-read-journal", Long.getLong("migration.seed", 1));
      histories.write(150);
      RandomHistories.killDuringCopy(command("from-jdbc"));
      assertThat(guardedNodes()).isOne();

      var resumed = migrate("from-jdbc", "--live").exits(0);
      assertThat(resumed.out()).contains("Persistence ids: 145,");
      assertThat(resumed.err()).contains("changed persistence ids").doesNotContain("ids: 145.");
      histories.write(50);
      migrate("from-jdbc").exits(0);

      var raft = systems.start("data", "");
      histories.assertSameRecovery(raft);
      histories.assertSameTags(raft, /* keepsOffsets= */ true);
    } finally {
      PersistenceSystems.stop(jdbc);
    }
  }

  @Test
  @DisplayName("after the way back, lagging projections get each event once, in the same order")
  void wayBack() throws Exception {
    var old = startOldBuild();
    try (var systems = new PersistenceSystems(directory, 3)) {
      writeNotes(old, "abc");
      projectUpTo(old, "jdbc-read-journal", "abc");
      writeNotes(old, "de");
      migrate("from-jdbc").exits(0);
      postgres.execute(
          "INSERT INTO pekko_projection_offset_store SELECT unnest('{publish,view}'::text[]),"
              + " 'notes', '3', 'SEQ', false, 0");
      var raft = systems.start("data", PROJECTION);
      writeNotes(raft, "fgh");
      projectUpTo(raft, RaftReadJournal.Identifier(), "abcdefgh");
      await(states(raft).upsertObject("s", 1, "between", "t"));
      writeNotes(raft, "ij");
      publishAll(raft, 10);
      await(RaftStore.get(raft).projections().pause("publish"));
      fillView(raft);
      writeNotes(raft, "klmnop");
      PersistenceSystems.stop(raft);
      emptyTables();

      assertThat(migrate("to-jdbc").exits(2).err()).contains("--offset-table");
      assertThat(migrate("to-jdbc", OFFSET_TABLE).exits(1).err())
          .contains("--skip-projection view", "publish is paused", "Nothing was changed")
          .doesNotContain("seen");
      var decided = new String[] {OFFSET_TABLE, "--skip-projection=view", "--projection=publish"};
      assertThat(migrate("to-jdbc", decided).exits(0).out())
          .contains("[seen, notes] continues at 8, formerly ", "[view, notes] continues at 3,");
      migrate("to-jdbc", decided).exits(0);

      assertThat(
              postgres.pairs(
                  "SELECT projection_name, current_offset FROM pekko_projection_offset_store"))
          .isEqualTo(Map.of("view", "3", "seen", "8", "publish", "11"));
      writeNotes(old, "qr");
      projectUpTo(old, "jdbc-read-journal", "abcdefghijklmnopqr");
    } finally {
      PersistenceSystems.stop(old);
    }
  }

  @Test
  @DisplayName(
      "an old build on its old tables fails, or projects all its writes, as the guide says")
  void fallback() throws Exception {
    var old = startOldBuild();
    try (var systems = new PersistenceSystems(directory, 3)) {
      writeNotes(old, "abc");
      var out = migrate("from-jdbc").exits(0).out();
      var raft = systems.start("data", PROJECTION);
      writeNotes(raft, "de");
      projectUpTo(raft, RaftReadJournal.Identifier(), "abcde");
      var guide = Files.readString(Path.of("docs/journal/migration.md"));

      postgres.execute(find("(ALTER TABLE .*;)", out));
      var recovery = run(old, "a", ScriptedActor::finish);
      postgres.execute(find("(ALTER TABLE .*;)", guide));
      writeNotes(old, "xy"); // Before the mistake is noticed.
      postgres.execute(
          find("(UPDATE [^;]*;)", guide)
              .replace("carts", "seen")
              .replace("1200", find("events end at offset (\\d+)", out)));
      writeNotes(old, "z");

      assertThat(recovery).isEmpty();
      projectUpTo(old, "jdbc-read-journal", "abcdexyz");
    } finally {
      PersistenceSystems.stop(old);
    }
  }

  private static String find(String group, String text) {
    return Pattern.compile(group).matcher(text).results().findFirst().orElseThrow().group(1);
  }

  private static ActorSystem<?> startOldBuild() {
    var settings = ConfigFactory.parseString(PROJECTION + SKIP_GAPS).withFallback(jdbcPlugins);
    return ActorSystem.create(Behaviors.empty(), "jdbc", ConfigFactory.load(settings));
  }

  /** Three entities in different groups take turns. */
  private static void writeNotes(ActorSystem<?> system, String letters) throws Exception {
    for (var letter : letters.toCharArray()) {
      await(Notebook.write(system, TestEvents.idInGroup("Note", letter % 3, 3), "" + letter));
    }
  }

  private static void projectUpTo(ActorSystem<?> system, String journal, String expected)
      throws Exception {
    var projection = project(system, journal);
    var view = "SELECT 1, coalesce(lower(string_agg(text, '' ORDER BY position)), '') FROM seen";
    var last = expected.substring(expected.length() - 1);
    assertThat(awaitValue(() -> postgres.pairs(view).get("1"), seen -> seen.contains(last)))
        .isEqualTo(expected);
    stop(system, projection);
  }

  /** Runs a projection that stores each offset in the event store before it handles the event. */
  private static void publishAll(ActorSystem<?> raft, int events) throws Exception {
    var published = new AtomicInteger();
    var projection =
        spawn(
            raft,
            RaftProjection.atMostOnce(
                ProjectionId.of("publish", "notes"),
                EventSourcedProvider.<String>eventsByTag(
                    raft, RaftReadJournal.Identifier(), "notes"),
                () ->
                    Handler.fromFunction(envelope -> {
                      published.incrementAndGet();
                      return CompletableFuture.completedFuture(Done.done());
                    })));
    awaitUntil(() -> published.get() == events);
    stop(raft, projection);
  }

  private static void fillView(ActorSystem<?> raft) throws Exception {
    var source =
        EventSourcedProvider.<String>eventsByTag(raft, RaftReadJournal.Identifier(), "notes");
    spawn(
        raft,
        RaftProjection.exactlyOnce(
            ProjectionId.of("view", "notes"),
            source,
            View.of("view", String.class),
            (rows, envelope) -> rows.put(envelope.event(), "")));
    var stored = StoredProjection.of(PluginStore.get(raft), "view");
    awaitValue(() -> await(stored.state(Optional.empty())), state -> !state.offsets().isEmpty());
  }

  private static ActorRef<ProjectionBehavior.Command> spawn(
      ActorSystem<?> system, Projection<?> projection) {
    return system.systemActorOf(
        ProjectionBehavior.create(projection), UUID.randomUUID().toString(), Props.empty());
  }

  private static void stop(ActorSystem<?> system, ActorRef<ProjectionBehavior.Command> projection) {
    projection.tell(ProjectionBehavior.stopMessage());
    TestProbe.create(system).expectTerminated(projection, Notebook.TIMEOUT);
  }

  @Test
  @DisplayName("a missing table, and a configuration that may not be the intended one, are refused")
  void refusals() throws Exception {
    assertThat(migrate("from-jdbc", "--table=snapshot=other").exits(1).err())
        .contains("The table other does not exist");
    migrate("from-jdbc", "--table=snapshots=other").exits(2);
    assertThat(
            Shell.run("migrate", "from-jdbc", configOf("data"), "--url=" + postgres.url())
                .exits(2)
                .err())
        .contains("does not include pekko-raft", "--no-cluster");
    nodes.put("data", "pekko-raft.temporary-data-dir = on");
    assertThat(migrate("from-jdbc").err()).contains("would be deleted");
  }

  /** With {@code -Dmigration.cluster=true}, the target has three nodes. */
  @Test
  @DisplayName("an application is copied under load, and its projection continues from its offset")
  void underLoad() throws Exception {
    var offsets = "SELECT xmin, r::text FROM pekko_projection_offset_store r";
    var view = "SELECT id, lower(string_agg(text, '' ORDER BY position)) FROM seen GROUP BY 1";
    var old =
        ActorSystem.create(
            Behaviors.empty(),
            "jdbc",
            ConfigFactory.load(ConfigFactory.parseString(PROJECTION).withFallback(jdbcPlugins)));
    var servers = Executors.newCachedThreadPool();
    try (var systems = new PersistenceSystems(directory, 3)) {
      if (Boolean.getBoolean("migration.cluster")) {
        serveTwoMoreNodes(servers);
      }
      var projection = project(old, "jdbc-read-journal");
      var load = startLoad(old);
      awaitUntil(() -> postgres.pairs(view).size() == 8);
      assertThat(migrate("from-jdbc", "--live").exits(0).out()).doesNotContain("equal");
      awaitUntil(() -> guardedNodes() == nodes.size());
      assertThatThrownBy(() -> systems.start("data", ""))
          .hasStackTraceContaining("unfinished copy");

      // The projection stops first, so it has to read imported events.
      stop(old, projection);
      stopAfterMoreWrites(load);
      PersistenceSystems.stop(old);
      var stored = postgres.pairs(offsets);
      assertThat(postgres.pairs(view)).isNotEqualTo(acknowledged);
      assertThat(migrate("from-jdbc").exits(0).out()).contains("Both sides are equal");
      assertThat(postgres.pairs(offsets)).hasSize(1).isEqualTo(stored);
      awaitUntil(() -> guardedNodes() == 0);
      stop(servers);

      var started =
          nodes.keySet().stream()
              .map(name -> systems.start(name, PROJECTION + nodes.get(name)))
              .toList();
      project(started.get(0), RaftReadJournal.Identifier());
      stopAfterMoreWrites(startLoad(started.get(nodes.size() - 1)));
      assertThat(
              awaitValue(() -> postgres.pairs(view), seen -> events(seen) >= events(acknowledged)))
          .isEqualTo(acknowledged);
      assertThat(
              postgres.pairs(
                  "SELECT rank() OVER (ORDER BY position), id || ' ' || number FROM seen"))
          .containsAllEntriesOf(
              postgres.pairs(
                  "SELECT rank() OVER (ORDER BY ordering), persistence_id || ' ' || sequence_number"
                      + " FROM event_journal"));
    } finally {
      stop(servers);
      PersistenceSystems.stop(old);
    }
  }

  private static void stop(ExecutorService servers) throws InterruptedException {
    servers.shutdownNow();
    assertThat(servers.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
  }

  private long guardedNodes() {
    return nodes.keySet().stream()
        .filter(name -> Files.exists(directory.resolve(name).resolve("unfinished-migration")))
        .count();
  }

  private void serveTwoMoreNodes(ExecutorService servers) {
    var ports = Map.of("n1", FreePorts.next(), "n2", FreePorts.next(), "data", FreePorts.next());
    var seeds =
        Stream.of("n1", "n2")
            .map(name -> "\"pekko://app@127.0.0.1:" + ports.get(name) + "\"")
            .toList();
    var settings =
        """
        include "pekko-raft"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %s }
        pekko.cluster.seed-nodes = %s
        """;
    ports.forEach((name, port) -> nodes.put(name, settings.formatted(port, seeds)));
    for (var name : List.of("n1", "n2")) {
      servers.submit(
          () -> Shell.run("migrate", "serve", configOf(name), "--data=" + directory.resolve(name)));
    }
  }

  /**
   * Each notebook writes the alphabet, with a snapshot after each round, at up to 20 letters a
   * second.
   */
  private CompletableFuture<Void> startLoad(ActorSystem<?> system) {
    isWriting = true;
    return CompletableFuture.allOf(
        IntStream.range(0, 8)
            .mapToObj(i -> TestEvents.idInGroup("Note", i, 8))
            .map(id -> keepWriting(system, Notebook.spawn(system, id), id).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletionStage<String> keepWriting(
      ActorSystem<?> system, ActorRef<Notebook.Write> notebook, String id) {
    var before = acknowledged.getOrDefault(id, "");
    var letter = "" + "abcdefghijklmnopqrstuvwxyz.".charAt(before.length() % 27);
    return Notebook.write(system, notebook, letter)
        .thenComposeAsync(
            text -> {
              assertThat(text).isEqualTo(before + letter);
              acknowledged.put(id, text);
              return isWriting
                  ? keepWriting(system, notebook, id)
                  : CompletableFuture.completedStage(text);
            },
            CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS));
  }

  private void stopAfterMoreWrites(CompletableFuture<Void> load) throws Exception {
    var before = events(acknowledged);
    awaitUntil(() -> load.isDone() || events(acknowledged) > before + 50);
    isWriting = false;
    await(load);
  }

  private static int events(Map<String, String> texts) {
    return texts.values().stream().mapToInt(String::length).sum();
  }

  /** Records each event without a check of its own, so a repeated or missing one shows. */
  private static ActorRef<ProjectionBehavior.Command> project(ActorSystem<?> system, String journal)
      throws Exception {
    await(JdbcProjection.createTablesIfNotExists(() -> Transaction.begin(postgres.url()), system));
    var projection =
        JdbcProjection.groupedWithin(
            ProjectionId.of("seen", "notes"),
            EventSourcedProvider.<String>eventsByTag(system, journal, "notes"),
            () -> Transaction.begin(postgres.url()),
            () -> JdbcHandler.fromFunction(JdbcMigrationTest::record),
            system);
    return spawn(system, projection);
  }

  private static void record(Transaction transaction, List<EventEnvelope<String>> events) {
    try (var insert =
        transaction.connection().prepareStatement("INSERT INTO seen VALUES (?, ?, ?)")) {
      for (var envelope : events) {
        insert.setString(1, envelope.persistenceId());
        insert.setLong(2, envelope.sequenceNr());
        insert.setString(3, envelope.event());
        insert.execute();
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private String configOf(String node) throws IOException {
    var settings =
        """
        include "pekko-raft-persistence"
        pekko-raft.event-store.groups = 3
        pekko.actor.serialization-bindings."com.example.Unknown" = jackson-cbor
        pekko-raft.monitoring.metrics = com.example.Metrics
        pekko-raft.persistence.journal.event-adapters.old = com.example.Adapter
        shop.password = ${NOT_SET}
        """;
    return "--config="
        + Files.writeString(directory.resolve(node + ".conf"), settings + nodes.get(node));
  }

  private Shell.Outcome migrate(String direction, String... options) throws Exception {
    return Shell.run(command(direction, options));
  }

  private String[] command(String direction, String... options) throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                "migrate",
                direction,
                configOf("data"),
                "--data=" + directory.resolve("data"),
                "--url=" + postgres.url()));
    command.addAll(List.of(options));
    if (nodes.size() == 1) {
      command.add("--no-cluster");
    }
    return command.toArray(String[]::new);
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
