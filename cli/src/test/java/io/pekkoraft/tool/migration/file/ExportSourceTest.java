package io.pekkoraft.tool.migration.file;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.NumberedView;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Programs;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.admin.ProjectionReaders;
import io.pekkoraft.internal.projection.admin.SkippedEvent;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.PageScripts;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.migration.PipelineParts;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RandomHistories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests importing an export file into a new store. The exported store has random data, three event
 * groups, and offsets that are an hour ahead of the clock.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class ExportSourceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String TOKEN = "0123456789abcdef0123";
  private static final int ROWS = 2000;
  private static final String RENAME =
      "if .id then .id |= sub(\"^A[|]\"; \"Z|\") | .id |= sub(\"^memo\"; \"note\") else . end";

  private final Instant future = Instant.now().plus(Duration.ofMinutes(50));
  private Path directory;
  private PersistenceSystems systems;
  private List<EventEnvelope> notes;
  private long lostOffset;
  private long laterOffset;

  /** An application in one JVM. */
  private final class App implements AutoCloseable {
    final ActorSystem<Void> system;
    final RaftReadJournal queries;
    final ProjectionAdmin projections;

    App(String data, int groups) {
      system = systems.start(data, settings(groups));
      queries =
          PersistenceQuery.get(system)
              .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
      projections = RaftStore.get(system).projections();
    }

    <R> R ask(EventRequest<R> request) throws Exception {
      await(RaftStore.get(system).ready());
      var client = JournalNode.get(system).client();
      return await(client.ask(request, TIMEOUT));
    }

    void persist(String id, long number, String text, String tag, long millis) throws Exception {
      var payload = new Payload(20, "", TestRows.utf8(text));
      var event = new EventRecord(number, millis, "w", payload, "", Optional.empty(), Set.of(tag));
      ask(new Append(id, Append.ANY, List.of(event)));
    }

    List<EventEnvelope> tagged(String tag, Offset after) throws Exception {
      return await(queries.currentEventsByTag(tag, after).runWith(Sink.seq(), system));
    }

    /** Starts a view that joins the events of each id, so a lost or repeated one shows. */
    App project(String name, String tag) {
      return project(
          name, EventSourcedProvider.eventsByTag(system, RaftReadJournal.Identifier(), tag));
    }

    /** Like {@link #project}, with an initial offset after the last event. */
    void projectFromEnd(String name, String tag) throws Exception {
      var events = tagged(tag, Offset.noOffset());
      var end = Optional.of(events.get(events.size() - 1).offset());
      project(
          name,
          RaftProjection.withInitialOffset(
              EventSourcedProvider.<String>eventsByTag(system, RaftReadJournal.Identifier(), tag),
              () -> CompletableFuture.completedStage(end)));
    }

    private App project(
        String name,
        SourceProvider<Offset, org.apache.pekko.projection.eventsourced.EventEnvelope<String>>
            source) {
      var projection =
          RaftProjection.exactlyOnce(
              ProjectionId.of(name, "all"),
              source,
              View.of(name, String.class),
              (rows, it) -> rows.update(it.persistenceId(), "", text -> text + it.event()));
      system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
      return this;
    }

    void awaitRow(String view, String key, String value) throws Exception {
      var rows = ViewReader.of(system, View.of(view, String.class));
      awaitValue(() -> await(rows.get(key)), Optional.of(value)::equals);
    }

    Shell.Outcome export(String file) {
      var http = RaftManagement.bind(system, "127.0.0.1", 0).toCompletableFuture().join();
      var endpoint = "http://127.0.0.1:" + http.localAddress().getPort();
      return Shell.run("ctl", "export", path(file), "-e", endpoint, "--token", TOKEN).exits(0);
    }

    @Override
    public void close() {
      PersistenceSystems.stop(system);
    }
  }

  /** The commands are small, so that the rows of a view need several. */
  private static String settings(int groups) {
    return """
    pekko-raft.event-store.groups = %s
    pekko-raft.proposals.max-command-size = 128 KiB
    pekko-raft.http.admin-token = "%s"
    """
        .formatted(groups, TOKEN);
  }

  private String path(String name) {
    return directory.resolve(name).toString();
  }

  private String[] migrate(String file, String data, int groups, String... options)
      throws IOException {
    var config = Files.writeString(directory.resolve("node.conf"), settings(groups));
    var command =
        Stream.of(
            "migrate",
            "from-export",
            path(file),
            "--no-cluster",
            "--config=" + config,
            "--data=" + path(data));
    return Stream.concat(command, Stream.of(options)).toArray(String[]::new);
  }

  private String bash(String command) throws Exception {
    return PageScripts.bash(command, directory);
  }

  @BeforeAll
  void exportRandomData(@TempDir Path temporary) throws Exception {
    Programs.require("jq", "jq");
    directory = temporary;
    systems = new PersistenceSystems(directory);
    try (var old = new App("old", 3)) {
      old.ask(Append.imported("A|jdbc", TestEvents.append("", 1, 2).events(), List.of(5L, 9L)));
      var ahead = Offsets.at(future.plus(Duration.ofMinutes(10)).toEpochMilli() * 1000);
      lostOffset = Offsets.inSlice(ahead, 7);
      assertRefused(old, lostOffset);
      old.ask(Watch.until(0, ahead));
      var random = new Random(Long.getLong("import.seed", 1));
      for (var step = 0; step < 1000; step++) {
        writeRandomly(old, random);
      }
      old.persist("timed", 1, "early", "times", 1000);
      old.persist("timed", 2, "middle", "times", 9000);
      old.persist("timed", 3, "late", "times", future.toEpochMilli());
      await(Notebook.write(old.system, "memo", "a", ".", "b"));
      old.project("texts", "notes").awaitRow("texts", "memo", "A.B");
      await(old.projections.pause("texts", "all"));
      await(Notebook.write(old.system, "memo", "c"));
      notes = old.tagged("notes", Offset.noOffset());
      old.project("times", "times").awaitRow("times", "timed", "earlymiddlelate");
      NumberedView.fill(old.system, () -> ROWS);
      old.awaitRow("numbered", "" + ROWS, ROWS + "@example.org");
      // A view whose second index is not filled yet, and one that has just been cleared.
      old.ask(TestRows.register("filling", TestRows.INDEXES));
      old.ask(TestRows.commit("filling", TestRows.put("k", "v", "x")));
      old.ask(TestRows.register("filling", List.of("i", "j")));
      old.ask(TestRows.register("cleared", TestRows.INDEXES));
      await(old.projections.rebuild("cleared", true));
      await(old.projections.finishRebuild("cleared"));
      old.export("all.jsonl");
      old.persist("later", 1, "", "later", 0);
      laterOffset = ((Sequence) old.tagged("later", Offset.noOffset()).get(0).offset()).value();
    }
  }

  private static void writeRandomly(App app, Random random) throws Exception {
    var id =
        List.of("A|", "plain-ü", "@tenant:A|", "@:@odd:").get(random.nextInt(4))
            + random.nextInt(50);
    var head = app.ask(new Describe(id));
    var highest = head.highestSequenceNr();
    var bytes = random.nextInt(100) == 0 ? 200_000 : random.nextInt(50);
    var first = highest + 1 + random.nextInt(5) / 4;
    var events = List.of(TestEvents.event(first, "w", bytes), TestEvents.event(first + 1, "w", 3));
    EventRequest<?> request =
        switch (random.nextInt(10)) {
          case 0 -> new DeleteEvents(id, random.nextLong(highest + 1));
          case 1 -> new DeleteEntity(id, highest);
          case 2 -> new SaveSnapshot(id, TestEvents.snapshot(highest, bytes));
          case 3 -> new DeleteSnapshots(id, SnapshotCriteria.ALL);
          case 4 -> new SaveState(id, TestEvents.state(head.revision() + 1, 2, bytes));
          case 5 -> new DeleteState(id, head.revision() + 1, 3);
          default -> new Append(id, highest, events);
        };
    app.ask(request);
  }

  private static void assertRefused(App app, long offset) {
    assertThatThrownBy(() -> app.tagged("notes", Offset.sequence(offset)))
        .hasMessageContaining("another history");
  }

  @AfterAll
  void stop() {
    if (systems != null) {
      systems.close();
    }
  }

  @Test
  @DisplayName("tables keep their compound keys and indexes, which an export shows as they are")
  void tables() throws Exception {
    var length = ViewIndex.number("length", String::length);
    var lines =
        ViewTable.of("lines", String.class)
            .withKey(String.class, Number.class, Instant.class)
            .withIndex(length);
    var view = View.of("tabled", String.class).withTable(lines);
    var key = ViewKey.of("ü", -1.5, Instant.EPOCH);
    try (var app = new App("tabled", 1)) {
      app.persist("A|1", 1, "tea", "t", 0);
      var projection =
          RaftProjection.exactlyOnce(
              ProjectionId.of("tabled", "all"),
              EventSourcedProvider.<String>eventsByTag(
                  app.system, RaftReadJournal.Identifier(), "t"),
              view,
              (rows, it) -> {
                rows.put("last", it.event());
                rows.table(lines).put(key, it.event());
              });
      app.system.systemActorOf(ProjectionBehavior.create(projection), "tabled", Props.empty());
      app.awaitRow("tabled", "last", "tea");
      app.export("tabled.jsonl");
    }
    assertThat(Files.readString(directory.resolve("tabled.jsonl")))
        .contains(
            "\"table\":\"lines\",\"key\":[\"ü\",\"-1.5\",\"1970-01-01T00:00:00Z\"]",
            "\"key\":\"last\"");

    Shell.run(migrate("tabled.jsonl", "tabled-copy", 2)).exits(0);

    try (var app = new App("tabled-copy", 2)) {
      app.awaitRow("tabled", "last", "tea");
      assertThat(await(ViewReader.of(app.system, view).page(lines.by(length).equalTo(3), 9)).rows())
          .containsExactly(new ViewRow<>(key, "tea"));
    }
  }

  @Test
  @DisplayName("slices that have changed their instance keep their positions")
  void handedOverSlices() throws Exception {
    var read = new ReadProjection("sliced", Optional.empty(), false);
    List<Feed.Position> positions;
    try (var app = new App("sliced", 1)) {
      app.persist("A|1", 1, "", "t", 0);
      var offset = ((Sequence) app.tagged("t", Offset.noOffset()).get(0).offset()).value();
      var stored =
          StoredOffset.initial("k", false).next(1, Optional.of(SourcePositions.payloadOf(offset)));
      app.ask(readingSlicesUpTo(511));
      app.ask(new Commit("sliced", 0, List.of(stored), Optional.empty()));
      app.ask(readingSlicesUpTo(1023));
      positions = SourcePositions.of(app.ask(read));
      assertThat(positions).map(Feed.Position::processedTo).containsExactly(offset, 0L);
      app.export("sliced.jsonl");
    }

    Shell.run(migrate("sliced.jsonl", "sliced-copy", 1)).exits(0);

    try (var app = new App("sliced-copy", 1)) {
      assertThat(SourcePositions.of(app.ask(read))).isEqualTo(positions);
    }
  }

  @Test
  @DisplayName("a rejected instance, a retired one and a failed index stay what they are")
  void troubledViews() throws Exception {
    var read = new ReadProjection("troubled", Optional.empty(), false);
    var rejection = new ProjectionGap.Rejection("other", new Feed(Feed.Kind.EVENTS_BY_TAG, "b"));
    var source = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");
    try (var app = new App("troubled", 1)) {
      app.ask(TestRows.register("troubled", TestRows.INDEXES));
      app.ask(
          new FixStart("troubled", 0, new ProjectionGap.Start(source, 7), SourceStarts.PENDING));
      app.ask(TestRows.commit("troubled", TestRows.put("ann", "value", "\0i\0")));
      app.ask(new RecordRejection("troubled", 0, rejection));
      assertThat(app.ask(new RetireInstance("troubled", 0, "k", 0))).isTrue();
      assertThat(app.ask(read).gap().rejections()).containsExactly(rejection);
      app.export("troubled.jsonl");
    }

    Shell.run(migrate("troubled.jsonl", "troubled-copy", 2)).exits(0);

    try (var app = new App("troubled-copy", 2)) {
      var state = app.ask(read);
      assertThat(state.view().orElseThrow().indexes().hasFailed("i")).isTrue();
      assertThat(state.instanceOrNew("k").isGivenUp()).isTrue();
      assertThat(state.gap().startOf(source)).contains(7L);
      var rows = ViewReader.of(app.system, View.of("troubled", String.class));
      assertThatThrownBy(() -> await(rows.get("ann"))).hasMessageContaining("other was rejected");
    }
  }

  @Test
  @DisplayName("a view over two entity types continues in commit order, with more groups")
  void severalTypes() throws Exception {
    try (var app = new App("types", 1)) {
      app.persist("A|1", 1, "a", "t", 0);
      app.persist("B|2", 1, "b", "t", 0);
      joinBothTypes(app);
      app.awaitRow("types", "all", "ab");
      await(app.projections.pause("types"));
      app.persist("B|3", 1, "c", "t", 0);
      app.persist("A|4", 1, "d", "t", 0);
      app.export("types.jsonl");
    }

    Shell.run(migrate("types.jsonl", "types-copy", 3)).exits(0);

    try (var app = new App("types-copy", 3)) {
      app.persist("B|5", 1, "e", "t", 0);
      await(app.projections.resume("types"));
      joinBothTypes(app);
      app.awaitRow("types", "all", "abcde");
    }
  }

  private static void joinBothTypes(App app) {
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of("types", "all"),
            RaftProjection.<String>eventsBySlices(
                app.system, RaftReadJournal.Identifier(), List.of("A", "B"), 0, 1023),
            View.of("types", String.class),
            (rows, it) -> rows.update("all", "", text -> text + it.event()));
    app.system.systemActorOf(ProjectionBehavior.create(projection), "types", Props.empty());
  }

  private static Register readingSlicesUpTo(int maxSlice) {
    var source = new Feed(Feed.Kind.EVENTS_BY_TYPE, "A", 0, maxSlice);
    return new Register("sliced", 0, "k", Optional.empty(), List.of(source));
  }

  @Test
  @DisplayName("a killed import resumes, gives the same export, and the application goes on")
  void roundTrip() throws Exception {
    RandomHistories.killDuringCopy(migrate("all.jsonl", "new", 2));
    assertThatThrownBy(() -> new App("new", 2)).hasStackTraceContaining("unfinished copy");
    Shell.run(migrate("all.jsonl", "new", 2)).exits(0);
    // This run finds projections in the target, like one after a kill at the very end.
    assertThat(Shell.run(migrate("all.jsonl", "new", 2)).exits(0).err()).contains("ids: 0.");

    try (var app = new App("new", 2)) {
      app.export("again.jsonl");
      bash("diff <(tail -n +2 all.jsonl) <(tail -n +2 again.jsonl) | cut -c -300");
      bash("grep -q '\"release\":{\"version\":1,' again.jsonl");

      assertThat(await(Notebook.write(app.system, "memo", "d"))).isEqualTo("a.bcd");
      assertThat(app.tagged("notes", notes.get(2).offset()))
          .extracting(EventEnvelope::event)
          .containsExactly("C", "D");
      assertRefused(app, lostOffset);
      assertRefused(app, laterOffset);
      var inFirstGap = Offsets.next(Offsets.IMPORT_LIMIT, 7);
      assertRefused(app, inFirstGap);

      app.persist("timed", 4, "new", "times", 0);
      assertThat(since(app, Instant.ofEpochMilli(9000))).containsExactly("middle", "late", "new");
      assertThat(since(app, future)).containsExactly("late");

      await(app.projections.resume("texts"));
      app.project("texts", "notes").awaitRow("texts", "memo", "A.BCD");
      var byEmail =
          ViewReader.of(app.system, NumberedView.VIEW).stream(
              NumberedView.VIEW.by(NumberedView.EMAIL));
      assertThat(await(byEmail.runWith(Sink.seq(), app.system))).hasSize(ROWS);
      assertThatThrownBy(() -> await(app.projections.rebuild("filling", false)))
          .hasMessageContaining("were deleted");
    }
    assertThat(Shell.run(migrate("all.jsonl", "new", 2)).exits(1).err()).contains("must be empty");
  }

  private static List<Object> since(App app, Instant time) throws Exception {
    return app.tagged("times", Offset.timestamp(time)).stream().map(EventEnvelope::event).toList();
  }

  @Test
  @DisplayName("renamed ids keep their order and deletions, and a view is built anew")
  void renamed() throws Exception {
    bash("jq -c '" + RENAME + "' all.jsonl > edited.jsonl");
    assertThat(Slices.sliceOf("note")).isGreaterThan(Slices.sliceOf("memo"));
    assertThat(Shell.run(migrate("edited.jsonl", "edited", 1)).exits(1).err())
        .contains("are not imported", "  numbered");
    Shell.run(migrate("edited.jsonl", "edited", 1, "--accept-edits")).exits(0);

    try (var app = new App("edited", 1)) {
      app.export("result.jsonl");
      var inOrder =
          "jq -cs 'map(select(.id)) | sort_by(.offset, .namespace, .id)[] | del(.offset, .origin)'"
              + " ";
      bash("diff <(" + inOrder + "edited.jsonl) <(" + inOrder + "result.jsonl) | cut -c -300");
      assertThat(
              app.ask(
                  new FindDeletions(
                      0,
                      List.of(new NeededEvents(new Feed(Feed.Kind.EVENTS_BY_TYPE, "Z"), 0)),
                      false)))
          .isNotEmpty();
      assertThat(Files.readString(directory.resolve("result.jsonl")))
          .doesNotContain("\"type\":\"offset\"", "\"type\":\"row\"");
      // The source has had deletions, so the projection waits for the operator's consent.
      app.project("texts", "notes");
      awaitValue(
          () -> app.ask(new ReadProjection("texts", Optional.empty(), false)).instances(),
          instances -> !instances.isEmpty());
      await(app.projections.rebuild("texts", true));
      // The view can't be read while its rejected generation is served.
      awaitValue(() -> await(app.projections.status("texts")).rebuild(), Optional::isEmpty);
      app.awaitRow("texts", "note", "A.BC");
    }
  }

  @Test
  @DisplayName("a view's rows are not imported if an entity was removed from the file")
  void removedEntity() throws Exception {
    bash(
        "jq -cs 'map(select(.id != \"memo\")) | .[-1].count = length - 2 | .[]' all.jsonl >"
            + " removed.jsonl");
    assertThat(Shell.run(migrate("removed.jsonl", "removed", 1)).exits(1).err())
        .contains("were removed from this export", "are not imported", "  texts");
    Shell.run(
            migrate("removed.jsonl", "removed", 1, "--accept-edits", "--accept-missing-snapshots"))
        .exits(0);

    try (var app = new App("removed", 1)) {
      app.export("remaining.jsonl");
      assertThat(Files.readString(directory.resolve("remaining.jsonl")))
          .doesNotContain("\"memo\"", "\"type\":\"row\"");
    }
  }

  @Test
  @DisplayName("an edited row leaves no index key behind, in the file or in the imported store")
  void anonymized() throws Exception {
    // The guide removes the origin. An operator may forget it, as in row 1 here.
    bash(
        "jq -c 'if .type == \"row\" and .projection == \"numbered\" then .payload.json = .key +"
            + " \"@nowhere\" | del(.payload.base64) | if .key == \"1\" then . else del(.origin) end"
            + " else . end' all.jsonl > anonymous.jsonl");
    assertThat(linesWithAddress("anonymous.jsonl")).isOne();
    Shell.run(migrate("anonymous.jsonl", "anonymous", 1)).exits(0);

    try (var app = new App("anonymous", 1)) {
      app.export("imported.jsonl");
      assertThat(linesWithAddress("imported.jsonl")).isZero();
    }
  }

  /** Also decodes everything that looks like Base64. */
  private long linesWithAddress(String file) throws Exception {
    var encoded =
        Pattern.compile("\"((?:[A-Za-z0-9+/]{4}){1,50}[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]{2})\"");
    return Files.readAllLines(Path.of(path(file))).stream()
        .filter(line ->
            encoded
                .matcher(line)
                .results()
                .map(it -> new String(Base64.getDecoder().decode(it.group(1)), UTF_8))
                .anyMatch(it -> it.contains("@example.org")))
        .count();
  }

  /** The files are the expected output in the test of each release's exporter. */
  @ParameterizedTest
  @ValueSource(strings = {"0.3.0", "0.4.0"})
  @DisplayName("an export of an earlier release is imported whole")
  void earlierRelease(String release) throws Exception {
    var file = release + ".jsonl";
    Files.copy(Path.of("cli/src/test/resources/exports", file), directory.resolve(file));

    Shell.run(migrate(file, release, 1)).exits(0);

    try (var app = new App(release, 1)) {
      app.export("again-" + file);
    }
    var content =
        "jq -cS 'select(.type != \"header\") | del(.origin, .payload.json, .metadata.json)' ";
    bash("diff <(" + content + file + ") <(" + content + "again-" + file + ")");
  }

  @Test
  @DisplayName("a cut file is refused with its line, and the application refuses the empty store")
  void cut() throws Exception {
    bash("head -n 7 all.jsonl | head -c -20 > cut.jsonl");

    assertThat(Shell.run(migrate("cut.jsonl", "cut", 1)).exits(1).err()).contains("Line 7 ");
    assertThatThrownBy(() -> new App("cut", 1)).hasStackTraceContaining("unfinished copy");
  }

  @Test
  @DisplayName("a list of skips survives, with what it lacks")
  void skips() throws Exception {
    try (var app = new App("skipping", 1)) {
      app.persist("A|1", 1, "x", "notes", 0);
      app.project("texts", "notes").awaitRow("texts", "A|1", "x");
      var offset = ((Sequence) app.tagged("notes", Offset.noOffset()).get(0).offset()).value();
      var skip =
          new SkipRecord("all", Long.toString(offset), SkipRecord.Reason.STRATEGY, "Cause", 5);
      app.ask(new Commit("texts", 0, List.of(), Optional.empty(), List.of(skip)));
      app.export("skips.jsonl");
    }
    var unlisted = "if .type == \"projection\" then .unlistedSkips = 2 else . end";
    bash("jq -c '" + unlisted + "' skips.jsonl > more-skips.jsonl");
    Shell.run(migrate("more-skips.jsonl", "skipped", 1)).exits(0);

    try (var app = new App("skipped", 1)) {
      assertThat(await(ProjectionReaders.of(app.system).skipped("texts")))
          .extracting(SkippedEvent::persistenceId)
          .containsExactly(Optional.of("A|1"));
      assertThat(await(app.projections.status("texts")).skipped()).isEqualTo(3);
    }
  }

  @Test
  @DisplayName("a target that has only a projection is not empty, and stays usable")
  void targetWithProjection() throws Exception {
    try (var app = new App("used", 1)) {
      app.ask(TestRows.register("v", TestRows.INDEXES));
      app.ask(
          new Commit(
              "v",
              0,
              List.of(StoredOffset.initial("k", false).next(1, Optional.of(TestEvents.payload(1)))),
              Optional.empty()));
      var whole = RaftStorage.ofAllNamespaces(app.system);
      whole.markIfEmpty();

      assertThat(PipelineParts.isEmpty(whole) || whole.guardDirectory()).isFalse();
      assertThat(PipelineParts.isEmpty(new RaftStorage(app.system, Namespace.DEFAULT))).isFalse();
      assertThat(PipelineParts.isEmpty(new RaftStorage(app.system, Namespace.named("other"))))
          .isTrue();
    }
  }

  @Test
  @DisplayName("the commands of the guide print what it shows, and a view is rebuilt after an edit")
  void guide() throws Exception {
    var page = Path.of("docs/journal/export.md");
    Files.write(
        directory.resolve("dump.json"),
        Files.readAllLines(page).stream().filter(it -> it.startsWith("{\"pid\"")).toList());
    Files.writeString(directory.resolve("node.conf"), settings(1));
    try (var shop = new App("shop", 1)) {
      shop.persist("Product|tea", 1, "1", "products", 0);
      shop.persist("Product|tea", 2, "2", "products", 0);
      shop.persist("Customer|ann", 1, "3", "customers", 0);
      shop.project("sales", "products").awaitRow("sales", "Product|tea", "12");
      PageScripts.runSection(
          page,
          "Import",
          directory,
          words -> words[0].equals("ctl") ? shop.export(words[2]) : runInDirectory(words));
      PageScripts.run(
          Path.of("cli/src/test/resources/examples/import.txt"), directory, this::runInDirectory);
    }

    try (var app = new App("renamed", 1)) {
      app.projectFromEnd("sales", "products"); // A rebuild ignores the initial offset.
      app.awaitRow("sales", "Article|tea", "12");
    }
    try (var app = new App("retagged", 1)) {
      assertThat(app.tagged("audit", Offset.noOffset()))
          .extracting(EventEnvelope::event)
          .containsExactly("3");
    }
    try (var app = new App("other", 1)) {
      var events = app.ask(TestEvents.replay("Cart|1", 1)).events();
      assertThat(events).hasSize(2);
      assertThat(events.get(0).payload())
          .isEqualTo(new Payload(31, "shop.Added", TestRows.utf8("{\"item\":\"tea\"}")));
    }
  }

  private Shell.Outcome runInDirectory(String[] words) {
    var command = new ArrayList<>(List.of(words));
    for (var option : List.of("--config", "--data")) {
      var index = command.indexOf(option) + 1;
      command.set(index, path(command.get(index)));
    }
    command.add("--no-cluster");
    return Shell.run(command.toArray(String[]::new));
  }
}
