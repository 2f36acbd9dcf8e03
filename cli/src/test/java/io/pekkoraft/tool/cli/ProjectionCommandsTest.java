package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.pekkoraft.Account;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Instance;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.projection.admin.ProjectionReaders;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell.Outcome;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.testkit.javadsl.TestSourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the operator commands for projections on a cluster whose nodes have separate roles, so that
 * each command needs information from another node. The node "store" holds the two event groups,
 * "worker" runs the projection instances, and "front" serves HTTP. The tests share the cluster, so
 * those that delete events or kill nodes run last.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
@FullTier
class ProjectionCommandsTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final String ANN = "ann@example.org";
  private static final Duration BACKOFF = Duration.ofMillis(200);
  private static final String SETTINGS =
      """
      pekko.cluster.downing-provider-class = org.apache.pekko.cluster.NoDowning
      pekko-raft {
        placement.replicas = 1
        event-store.groups = 2
        client.timeout = 30s
        http.admin-token = "%s"
      }
      """;

  private final AtomicInteger actors = new AtomicInteger();
  @AutoClose private ClusterNodes nodes;
  private ActorSystem<Void> worker;
  private ProjectionAdmin admin;
  private HttpTestClient http;

  record Total(long cents) implements CborSerializable {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    nodes = new ClusterNodes(directory, SETTINGS.formatted(TOKEN));
    nodes.start("store");
    await(nodes.init("store"));
    worker = nodes.startWithoutDisk("worker");
    nodes.configure(
        "pekko-raft { monitoring.metrics = micrometer, limits-for-tests.metrics.interval = 200ms"
            + " }");
    var front = nodes.startWithoutDisk("front");
    nodes.initAll();
    admin = RaftStore.get(front).projections();
    http =
        new HttpTestClient(
            await(RaftManagement.bind(front, "127.0.0.1", 0)).localAddress().getPort());
    nodes.deposit("store", ANN);
    nodes.deposit("store", "bob");
  }

  private Outcome ctl(String... arguments) {
    var endpoint = "http://127.0.0.1:" + http.port();
    return Shell.run(
        new String[] {"ctl", "-e", endpoint, "--token", TOKEN, "--timeout", "60"}, arguments);
  }

  private HttpTestClient.Response post(String action, String body) {
    return http.send(
        "POST",
        "/raft/projections/" + action,
        BodyPublishers.ofString(body),
        "X-Admin-Token",
        TOKEN);
  }

  private SourceProvider<Offset, EventEnvelope<Account.Changed>> deposits() {
    return EventSourcedProvider.eventsByTag(worker, RaftReadJournal.Identifier(), Account.TAG);
  }

  private ActorRef<ProjectionBehavior.Command> run(Projection<?> projection) {
    return worker.systemActorOf(
        ProjectionBehavior.create(projection), "p" + actors.incrementAndGet(), Props.empty());
  }

  /** Starts a view of the balances, and waits for its two rows. */
  private ActorRef<ProjectionBehavior.Command> runView(String name) throws Exception {
    var actor =
        run(
            RaftProjection.exactlyOnce(
                ProjectionId.of(name, "all"),
                deposits(),
                View.of(name, Total.class),
                (rows, envelope) ->
                    rows.update(
                        envelope.persistenceId().replace("Account|", ""),
                        new Total(0),
                        total -> new Total(total.cents() + envelope.event().delta()))));
    awaitRows(name, 2);
    return actor;
  }

  private ProjectionStatus awaitStatus(String name, Predicate<ProjectionStatus> condition)
      throws Exception {
    return awaitValue(
            () ->
                await(admin.list()).projections().stream()
                    .filter(it -> it.name().equals(name))
                    .findAny(),
            found -> found.filter(condition).isPresent())
        .get();
  }

  private Instance awaitInstance(String name, Predicate<Instance> condition) throws Exception {
    return awaitStatus(name, it -> it.instances().stream().anyMatch(condition)).instances().get(0);
  }

  private Instance awaitState(String name, State state) throws Exception {
    return awaitInstance(name, it -> it.state() == state);
  }

  private void awaitRows(String name, long rows) throws Exception {
    awaitStatus(name, it -> it.view().filter(view -> view.rows() == rows).isPresent());
  }

  private String awaitText(String path, String expected) throws Exception {
    return awaitValue(() -> http.get(path).is(200).text(), text -> text.contains(expected));
  }

  @Test
  @DisplayName("an operator skips an event and sets an offset, and only the token shows the id")
  void skipAndSetOffset() throws Exception {
    run(
        RaftProjection.exactlyOnce(
                ProjectionId.of("skipping", "all"),
                deposits(),
                View.of("skipping", Total.class),
                (rows, envelope) -> {
                  if (envelope.persistenceId().contains(ANN) && envelope.sequenceNr() == 1) {
                    throw new IllegalStateException(ANN);
                  }
                  rows.put("last", new Total(envelope.event().delta()));
                })
            .withRestartBackoff(BACKOFF, BACKOFF, 0));
    var offset = awaitState("skipping", State.FAILING).lastFailure().get().offset().get();
    assertThat(ctl("projections", "skipping").out()).contains("ctl skip skipping all " + offset);

    ctl("skip", "skipping", "all", "7", "--yes").exits(ExitCode.FAILED);
    ctl("skip", "skipping", "all", offset, "--yes").exits(ExitCode.OK);

    assertThat(ctl("skipped", "skipping").out())
        .containsPattern(offset + " +Account\\|" + ANN + " +1 +operator +java.lang.IllegalState");
    assertThat(awaitText("/raft/projections", "\"skipped\":1")).doesNotContain(ANN);
    for (var action : List.of("skip", "skipped", "set-offset")) {
      var path = "/raft/projections/" + action + "?name=skipping";
      http.send("POST", path, BodyPublishers.ofString("{}")).is(401);
    }
    post("skip?name=skipping", "{}").is(400);

    ctl("pause", "skipping").exits(ExitCode.OK);
    ctl("set-offset", "skipping", "all", "--after", "0", "--yes").exits(ExitCode.FAILED);
    ctl("set-offset", "skipping", "all", "--after", offset, "--force", "--yes").exits(ExitCode.OK);
    ctl("set-offset", "skipping", "all", "--from", "2020-01-01T00:00:00Z", "--force", "--yes")
        .exits(ExitCode.OK);
    assertThat(ctl("skipped", "skipping").out()).contains("moved");
  }

  @Test
  @DisplayName("a paused instance has the lag of its next event")
  void pauseAndResume() throws Exception {
    runView("paused");
    awaitInstance("paused", it -> it.lagMillis().equals(Optional.of(0L)));
    awaitValue(
        () -> ctl("projections").out(),
        out -> out.matches("(?s).*paused: running, 2 rows.*all +running +worker +\\d{18,}.*"));

    ctl("pause", "paused").exits(ExitCode.OK);
    awaitInstance(
        "paused", it -> it.state() == State.PAUSED && it.lagMillis().equals(Optional.of(0L)));
    var number = nodes.deposit("store", "bob").changes();
    var event = await(EntityReader.of(worker).events("Account|bob", number, 1)).get(0);
    long lag = awaitInstance("paused", it -> it.lagMillis().orElse(0L) > 0).lagMillis().get();
    assertThat(Instant.now().minusMillis(lag)).isAfter(event.timestamp().minusSeconds(1));

    ctl("resume", "paused", "--instance", "all").exits(ExitCode.OK);
    awaitText("/raft/projections", "\"offset\":\"" + event.offset() + "\"");
    awaitValue(
        () -> ctl("rows", "paused", "bob").out().strip(),
        ("bob  {\"cents\":" + number + "}")::equals);
    awaitText("/metrics", "pekko_raft_view_rows{projection=\"paused\"} 2.0");
  }

  @Test
  @DisplayName(
      "only the token reveals the text of a failure; resume restarts an instance that gave up")
  void failures() throws Exception {
    var isBroken = new AtomicBoolean(true);
    Supplier<Handler<EventEnvelope<Account.Changed>>> handler =
        () ->
            Handler.fromFunction(envelope ->
                isBroken.get()
                    ? CompletableFuture.failedStage(new IllegalStateException("No mailbox " + ANN))
                    : CompletableFuture.completedStage(Done.done()));
    run(
        RaftProjection.atLeastOnce(ProjectionId.of("mail&more", "all"), deposits(), handler)
            .withRestartBackoff(BACKOFF, BACKOFF, 0));
    run(
        RaftProjection.atLeastOnce(ProjectionId.of("gives-up", "all"), deposits(), handler)
            .withRestartBackoff(BACKOFF, BACKOFF, 0, 1));

    assertThat(awaitText("/raft/projections", "\"failing\"")).doesNotContain(ANN);
    assertThat(awaitText("/metrics", "projection=\"mail&more\",state=\"failing\"} 1.0"))
        .doesNotContain(ANN);
    assertThat(awaitText("/raft/cluster", "Projection mail&more keeps failing"))
        .doesNotContain(ANN);
    awaitValue(
        () -> ctl("projections", "mail&more").out(), out -> out.contains("No mailbox " + ANN));
    assertThat(ctl("rows", "mail&more").exits(ExitCode.FAILED).err()).contains("has no view");
    assertThat(ctl("rebuild", "mail&more").exits(ExitCode.FAILED).err())
        .contains("Nothing was changed", "process all events again");

    awaitInstance("gives-up", it -> it.state() == State.STOPPED && !it.nodes().isEmpty());
    isBroken.set(false);
    ctl("resume", "gives-up").exits(ExitCode.OK);
    awaitInstance("gives-up", it -> it.state() == State.RUNNING && it.offset().isPresent());
  }

  @Test
  @DisplayName("the key of an instance needs the token, and is escaped in the log and in ctl")
  void keyOfInstance() throws Exception {
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    var logger = (Logger) LoggerFactory.getLogger("io.pekkoraft.internal.projection");
    logger.addAppender(log);
    try {
      Supplier<Handler<EventEnvelope<Account.Changed>>> failing =
          () -> Handler.fromFunction(it -> CompletableFuture.failedStage(new IOException("Down")));
      var id = ProjectionId.of("keyed", "zoe\nforged\u001b[2J\u009b");
      run(
          RaftProjection.atLeastOnce(id, deposits(), failing)
              .withRestartBackoff(BACKOFF, BACKOFF, 0, 1));

      var cluster = awaitText("/raft/cluster", "Projection keyed keeps failing");
      assertSoftly(softly -> {
        softly.assertThat(cluster).doesNotContain("zoe");
        softly.assertThat(http.get("/raft/projections").text()).doesNotContain("zoe");
        softly.assertThat(ctl("status").err()).doesNotContain("\nforged");
        softly.assertThat(ctl("projections").out()).contains("zoe\\nforged\\u001b[2J");
        softly.assertThat(ctl("projections", "--json").out()).doesNotContain("\u009b");
        softly
            .assertThat(log.list.stream().map(ILoggingEvent::getFormattedMessage))
            .anyMatch(line -> line.contains("zoe\\nforged"))
            .noneMatch(line -> line.contains("\nforged"));
      });
    } finally {
      logger.detachAppender(log);
    }
    ctl("pause", "keyed").exits(ExitCode.OK);
    ctl("drop", "keyed", "--yes").exits(ExitCode.OK);
  }

  @Test
  @DisplayName("ctl lists the tables of a view, and reads and deletes rows by compound keys")
  void tables() throws Exception {
    var entries = ViewTable.of("entries", Total.class).withKey(String.class, Long.class);
    run(
        RaftProjection.exactlyOnce(
            ProjectionId.of("books", "all"),
            deposits(),
            View.of("books").withTable(entries),
            (rows, envelope) -> {
              for (var number : List.of(9, 10)) {
                rows.table(entries)
                    .put(ViewKey.of(envelope.persistenceId(), number), new Total(number));
              }
            }));
    awaitRows("books", 4);

    assertThat(ctl("projections", "books").out()).containsPattern("entries +text\\+number +4 ");
    assertThat(ctl("rows", "books", "--table", "entries", "--within", "Account|bob").out().lines())
        .containsExactly("(Account|bob, 9)  {\"cents\":9}", "(Account|bob, 10)  {\"cents\":10}");
    assertThat(ctl("rows", "books").exits(ExitCode.FAILED).err()).contains("[entries] (--table)");
    assertThat(ctl("rows", "books", "--table", "entries", "Account|bob", "x").err())
        .contains("Part 2 of the key must be a valid number");
    assertThat(ctl("delete-row", "books", "--table", "entries", "Account|bob", "--yes").err())
        .contains("text+number, but this one has 1 parts");
    ctl("delete-row", "books", "--table", "entries", "Account|bob", "9", "--yes")
        .exits(ExitCode.OK);
    assertThat(ctl("rows", "books", "--table", "entries", "--prefix", "Account|b").out().lines())
        .hasSize(1);
    ctl("pause", "books").exits(ExitCode.OK);
    awaitInstance("books", it -> it.state() == State.PAUSED);
    ctl("drop", "books", "--yes").exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a deleted row is audited without its key, and a rebuild brings it back")
  void deleteRowAndRebuild() throws Exception {
    runView("people");
    var log = (Logger) LoggerFactory.getLogger("io.pekkoraft.audit");
    var level = log.getLevel();
    var audit = new ListAppender<ILoggingEvent>();
    audit.start();
    log.addAppender(audit);
    log.setLevel(Level.INFO);
    try {
      ctl("delete-row", "people", ANN).exits(ExitCode.FAILED);
      assertThat(ctl("rows", "people", "--prefix", "an").out().lines())
          .containsExactly(ANN + "  {\"cents\":1}");
      ctl("delete-row", "people", ANN, "--yes").exits(ExitCode.OK);
      assertThat(ctl("delete-row", "people", ANN, "--yes").exits(ExitCode.FAILED).err())
          .contains("has no row");
    } finally {
      log.detachAppender(audit);
      log.setLevel(level);
    }
    assertThat(audit.list.toString()).contains("/delete-row?name=people").doesNotContain(ANN);
    awaitRows("people", 1);

    ctl("pause", "people").exits(ExitCode.OK);
    ctl("rebuild", "people", "--yes").exits(ExitCode.OK);
    assertThat(ctl("rows", "people").exits(ExitCode.OK).out().lines()).hasSize(1);
    assertThat(ctl("projections", "people").out())
        .contains("Rebuild of people: paused", "waits for an instance");
    ctl("rebuild", "people", "--cancel").exits(ExitCode.OK);
    assertThat(ctl("rebuild", "people", "--cancel").exits(ExitCode.FAILED).err())
        .contains("No rebuild of people");
    ctl("roll-back", "people", "--yes").exits(ExitCode.OK);
    ctl("rebuild", "people", "--yes").exits(ExitCode.OK);
    ctl("resume", "people").exits(ExitCode.OK);
    awaitRows("people", 2);
  }

  @Test
  @DisplayName("a view of another source hides a text offset, and is rebuilt only by force")
  void otherSource() throws Exception {
    var source = TestSourceProvider.create(Source.range(1000, 2200), number -> ANN + number);
    var actor =
        run(
            RaftProjection.exactlyOnce(
                ProjectionId.of("other", "all"),
                source,
                View.of("other", String.class),
                (rows, number) -> rows.put("k" + number, "v")));
    awaitRows("other", 1201);
    actor.tell(ProjectionBehavior.stopMessage());

    assertThat(awaitState("other", State.STOPPED).lagMillis()).isEmpty();
    assertThat(awaitText("/raft/projections", "(hidden)")).doesNotContain(ANN);
    assertThat(ctl("projections", "other").out()).contains(ANN + 2200);
    assertThat(ctl("rebuild", "other", "--yes").exits(ExitCode.FAILED).err())
        .contains("its source is not this store");
    assertThat(ctl("rows", "other").out().lines())
        .hasSize(1201)
        .isSorted()
        .endsWith("k2200  \"v\"");
    ctl("rebuild", "other", "--yes", "--force").exits(ExitCode.OK);
    assertThat(ctl("rebuild", "other", "--finish").exits(ExitCode.FAILED).err())
        .contains("replaces the 1201 rows of view other by the 0 of its rebuild");
    ctl("rebuild", "other", "--finish", "--yes").exits(ExitCode.OK);
    assertThat(awaitStatus("other", it -> it.state() == State.STOPPED).instances()).isEmpty();
  }

  @Test
  @DisplayName("a drop is refused while an instance runs, and ends a paused one")
  void drop() throws Exception {
    runView("retired");
    awaitText("/metrics", "retired");
    assertThat(ctl("drop", "retired", "--yes").exits(ExitCode.FAILED).err()).contains("pause it");
    ctl("pause", "retired", "--instance", "all").exits(ExitCode.OK);
    assertThat(ctl("drop", "retired").exits(ExitCode.FAILED).err()).contains("the 2 rows");

    ctl("drop", "retired", "--yes").exits(ExitCode.OK);

    awaitValue(() -> http.get("/metrics").text(), text -> !text.contains("retired"));
    assertThat(ctl("rows", "retired").exits(ExitCode.FAILED).err())
        .contains("There is no projection retired");
  }

  @Test
  @DisplayName("unknown names and malformed requests get a clear error")
  void badRequests() throws Exception {
    runView("known");
    for (var action : List.of("status", "pause", "resume", "rebuild", "drop", "rows")) {
      post(action + "?name=typo", "").isProblem(404);
      post(action, "").isProblem(400);
    }
    post("status?name=" + "x".repeat(1900), "").isProblem(404);
    post("pause?name=known", "{\"instance\":\"typo\"}").isProblem(404);
    post("drop?name=known", "{\"instance\":\"all\"}").isProblem(400);
    post("rows?name=known", "{\"limit\":0}").isProblem(400);
    post("rows?name=known", "{\"after\":\"bob\"}").isProblem(400);
    post("delete-row?name=known", "{\"key\":\"\\ud800\"}").isProblem(400);
    post("delete-row?name=known", "").isProblem(400);
  }

  @Test
  @Order(Order.DEFAULT + 1)
  @DisplayName("the rows of an erased entity stay until a rebuild, which needs no force")
  void rebuildAfterDeletion() throws Exception {
    runView("history");
    // The stopped projections of the other tests may be behind.
    assertThat(ctl("erase", "Account|" + ANN, "--yes", "--force").exits(ExitCode.OK).err())
        .contains("Rows of views stay");

    assertThat(await(ProjectionReaders.of(worker).row("history", "", List.of(ANN)))).isPresent();

    ctl("rebuild", "history", "--yes").exits(ExitCode.OK);
    awaitRows("history", 1);
  }

  @Test
  @Order(Order.DEFAULT + 2)
  @DisplayName(
      "behind a silent node or group, a projection is unknown, and neither stopped nor gone")
  void silence() throws Exception {
    run(
        RaftProjection.exactlyOnce(
            ProjectionId.of("last", "all"),
            deposits(),
            View.of("last", Long.class),
            (rows, envelope) -> rows.put("key", 1L)));
    awaitRows("last", 1);

    nodes.kill("worker");
    assertThat(await(admin.status("last")).state()).isEqualTo(State.UNKNOWN);
    assertThat(ctl("drop", "last", "--yes").exits(ExitCode.FAILED).err())
        .contains("may be running");

    Cluster.get(nodes.system("store")).down(nodes.address("worker"));
    awaitState("last", State.STOPPED);

    nodes.kill("store");
    var outcome =
        awaitValue(
            () -> ctl("projections"), it -> it.err().contains("no answer from events-0, events-1"));
    assertThat(outcome.exits(ExitCode.FAILED).out()).contains("last: unknown");
  }
}
