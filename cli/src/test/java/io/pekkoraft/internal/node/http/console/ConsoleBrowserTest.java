package io.pekkoraft.internal.node.http.console;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Browser;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.SumMachine;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.demo.TicketOffice;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;

/**
 * Tests the web console in a real browser. The cluster has three nodes with a data directory and
 * one node without, and the console requires an admin token and is served behind a proxy with a
 * path prefix. The tests run in a fixed order, because the last tests kill nodes. Use {@code
 * -Dscreenshots=DIR} to save screenshots.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
@Timeout(240)
@FullTier
class ConsoleBrowserTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final String HEALTHY = "All data is available and fully replicated";

  /** On a busy machine, a pause must not look like a failed leader. */
  private static final String BUSY_MACHINE =
      "pekko-raft.election-timeout { min = 800ms, max = 1600ms }";

  /**
   * The projections run on n4, where a skip must wait until its instance has polled the order and
   * failed again. The other nodes keep the default, because some tests wait for their timeouts.
   */
  private static final String PATIENT_OPERATOR = "pekko-raft.client.timeout = 60s";

  /** With another provider, the library ends neither a second cluster nor the last node. */
  private static final String WITHOUT_DOWNING =
      """
      include "pekko-raft"
      pekko.cluster.downing-provider-class = org.apache.pekko.cluster.NoDowning
      pekko.cluster.jmx.multi-mbeans-in-same-jvm = on
      pekko.coordinated-shutdown.run-by-actor-system-terminate = off
      """;

  private Browser browser;
  private final Map<String, ActorSystem<?>> nodes = new TreeMap<>();
  private PrefixProxy proxy;

  private static Config placeOf(String node) {
    var zone = Map.of("n1", "west", "n2", "north", "n3", "east").get(node);
    return ConfigFactory.parseString(
        "pekko.cluster.app-version = 2.4.1, pekko-raft.placement.role = store\n"
            + (zone == null
                ? PATIENT_OPERATOR
                : "pekko.cluster.roles = [store], pekko-raft.placement.zone = " + zone));
  }

  @BeforeAll
  void serve(@TempDir Path data) throws Exception {
    browser = Browser.open();
    var seeds =
        Stream.generate(() -> new Address("pekko", "shop", "127.0.0.1", FreePorts.next()))
            .limit(4)
            .toList();
    var ready = new ArrayList<CompletionStage<Done>>();
    for (var seed : seeds) {
      var name = "n" + (nodes.size() + 1);
      var httpPort = FreePorts.next();
      var config =
          ConfigFactory.parseMap(
                  Map.of(
                      "pekko.remote.artery.canonical.hostname",
                      "127.0.0.1",
                      "pekko.remote.artery.canonical.port",
                      seed.getPort().orElseThrow(),
                      "pekko-raft.data-dir",
                      data.resolve(name).toString(),
                      "pekko-raft.http.port",
                      httpPort,
                      "pekko-raft.http.admin-token",
                      TOKEN,
                      "pekko-raft.event-store.groups",
                      16,
                      "pekko-raft.placement.node-name",
                      name,
                      "pekko.cluster.seed-nodes",
                      seeds.stream().map(Address::toString).toList()))
              .withFallback(ConfigFactory.parseString(BUSY_MACHINE))
              .withFallback(placeOf(name))
              .withFallback(ConfigFactory.parseString(WITHOUT_DOWNING))
              .withFallback(ConfigFactory.defaultReferenceUnresolved())
              .resolve();
      nodes.put(name, ActorSystem.create(Behaviors.empty(), "shop", config));
      ClusterSharding.get(nodes.get(name)).init(TicketOffice.entity());
      ready.add(RaftStore.get(nodes.get(name)).ready());
      if (proxy == null) {
        proxy = new PrefixProxy("http://127.0.0.1:" + httpPort);
      }
    }
    for (var node : ready) {
      await(node);
    }
  }

  @AfterAll
  void shutdown() {
    if (browser != null) {
      browser.close();
    }
    if (proxy != null) {
      proxy.close();
    }
    nodes.values().forEach(ActorSystem::terminate);
    nodes.keySet().forEach(this::kill);
  }

  @BeforeEach
  void visit() {
    browser.resize(1280, 900);
    browser.visit(proxy.url() + "/");
  }

  @AfterEach
  void noUnexpectedErrors() {
    // The browser logs the 401 that makes the page ask for the token, and the 504 or 503 of a
    // listing without a quorum. The page may also ask for a group that has just been deleted.
    assertThat(browser.drainErrors())
        .filteredOn(line -> !line.matches("(?s).*raft/(entities|projections)/.* (401|503|504) .*"))
        .filteredOn(line -> !line.matches("(?s).*raft/explain\\?group=orders-3 .* 404 .*"))
        .isEmpty();
  }

  private void awaitText(String css, String expected) {
    browser.await(css + " has " + expected, () -> browser.text(css).contains(expected));
  }

  private void sell(String seat) throws Exception {
    await(
        ClusterSharding.get(nodes.get("n2"))
            .entityRefFor(TicketOffice.KEY, "hamlet")
            .<Reply>ask(replyTo -> new Buy(seat, "ann", replyTo), Duration.ofSeconds(30)));
  }

  private void kill(String node) {
    nodes.get(node).terminate();
    nodes.get(node).getWhenTerminated().toCompletableFuture().join();
  }

  /** Checks the page in light and dark colors, on a desktop and on a phone. */
  private void assertSaysFirst(String name, String headline) {
    for (var scheme : List.of("light", "dark")) {
      for (var width : List.of(1280, 390)) {
        browser.preferColors(scheme);
        browser.resize(width, 900);
        browser.await(
            "the page is " + scheme,
            () -> scheme.equals(browser.run("return document.documentElement.dataset.theme")));
        browser.await(
            "the page begins with " + headline,
            () -> browser.text("main").replaceFirst("^\\W+", "").startsWith(headline + "\n"));
        assertThat(browser.read("h1", WebElement::getRect).getY()).isLessThan(150);
        assertThat(browser.overflow()).isZero();
        browser.saveScreenshot(name + "-" + scheme + "-" + width);
      }
    }
  }

  @Test
  @Order(1)
  @DisplayName("the page shows nodes, disks and traffic, and an entity's events after the token")
  void healthy() throws Exception {
    awaitText("h1", HEALTHY);
    awaitText("#subline", "survives the failure of any one node, or of any one zone.");
    awaitText("[data-node=n4]", "member");
    assertThat(browser.text("[data-node=n4]")).contains("127.0.0.1:", "2.4.1");
    awaitText("[data-node=n3]", "free of");
    sell("C4");
    sell("C5");
    browser.await(
        "n1 shows the latency of the commands of n2",
        () -> browser.text("[data-type=Show]").endsWith("s"));

    PersistenceQuery.get(nodes.get("n4"))
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
        .eventsBySlices("Show", 0, 1023, Offset.noOffset())
        .run(nodes.get("n4"));
    browser.await(
        "n1 shows that the reader on n4 has no lag",
        () -> browser.text("#readers").matches("(?s).*events by type Show\\s+n4\\s+1\\s+none"));

    browser.find("#entity").sendKeys("Show|");
    browser.click("#lookup button");
    browser.await("the page asks for the token", () -> browser.find("#token").isDisplayed());
    assertThat(browser.count("#ids li")).isZero();
    browser.find("#token").sendKeys(TOKEN + "\n");
    awaitText("#ids", "hamlet");
    browser.click("#ids button");

    awaitText("#stored", "\"seat\": \"C5\"");
    assertSaysFirst("healthy", HEALTHY);
    showsAnyIdOfATenant();
  }

  private void showsAnyIdOfATenant() throws Exception {
    var client = JournalNode.get(nodes.get("n1")).client();
    var id = "@b:thing:<i>lamp\n/1";
    for (var write :
        List.of(
            TestEvents.append(id, 1, 51),
            new SaveSnapshot(id, TestEvents.snapshot(1, 1)),
            new SaveSnapshot(id, TestEvents.snapshot(2, 1)),
            new SaveState(id, TestEvents.state(1, 1, 1)))) {
      await(client.ask(write, Duration.ofSeconds(30)));
    }
    visit();
    browser.await("the namespace is offered", () -> browser.count("#namespaces [value=b]") == 1);
    browser.find("#namespace").sendKeys("b");
    browser.click("#lookup button");
    awaitText("#ids", "thing:<i>lamp");
    browser.press("#ids button");
    awaitItems("the oldest first", 50);
    assertThat(browser.hasFocus("#lookup-note")).isTrue();
    browser.press("#more");
    awaitItems("the oldest first", 51);
    assertThat(browser.hasFocus("#stored")).isTrue();
    browser.find("#subject [value=snapshots]").click();
    awaitItems("the newest first", 2);
    browser.find("#subject [value=state]").click();
    awaitItems("its revision", 1);

    browser.find("#subject [value=find]").click();
    assertThat(browser.text("#entities-card")).doesNotContain("its revision");
    browser.find("#entity").sendKeys("a\n");
    awaitItems("their offsets", 50);
    browser.find("#entity").sendKeys(Keys.BACK_SPACE);
    browser.run("document.getElementById('since').value = '2020-01-01T00:00'");
    browser.click("#lookup button");
    awaitItems("no such event", 0);
    browser.find("#namespace").clear();
    browser.click("#lookup button");
    awaitText("#stored", "Show|hamlet");
    assertSaysFirst("search", HEALTHY);
  }

  private void useToken() {
    browser.run("sessionStorage.setItem('pekko-raft-token', '" + TOKEN + "')");
  }

  @ParameterizedTest
  @ValueSource(strings = {"list", "events"})
  @Order(2)
  @DisplayName("a look-up of an entity id without its type offers the entity's persistence id")
  void suggestsPersistenceId(String subject) throws Exception {
    sell("F1");
    useToken();
    awaitText("#entities-card", "Entities");
    browser.find("#subject [value=" + subject + "]").click();
    browser.find("#entity").sendKeys("hamlet\n");

    awaitText("#lookup-note", "as in Show|hamlet.");
    browser.click("#ids button");
    awaitText("#stored", "\"seat\": \"F1\"");
  }

  @Test
  @Order(2)
  @DisplayName("long names do not widen the page on a phone")
  void longNames() {
    browser.resize(390, 900);
    browser.click("[data-group=events-3]");
    awaitText("#peers", "leader");

    // The script also measures, because the next status would restore the names.
    var overflow =
        browser.run(
            """
            for (const name of document.querySelectorAll(arguments[0])) {
              name.textContent = 'W'.repeat(64);
            }
            return document.documentElement.scrollWidth - document.documentElement.clientWidth;
            """,
            "#self, #subline, #h-peers, #peers tbody :is(th, th + td), #nodes tbody th,"
                + " #lookup-note");

    assertThat(overflow).isEqualTo(0L);
  }

  private void awaitItems(String note, int count) {
    awaitText("#lookup-note", note);
    browser.await(count + " items are shown", () -> browser.count("#stored li") == count);
  }

  @Test
  @Order(2)
  @DisplayName("a selected group lists its peers with their nodes and roles")
  void group() {
    browser.click("[data-group=events-3]");

    awaitText("#h-peers", "Peers of events-3");
    awaitText("#peers", "leader");
    assertThat(browser.text("#peers")).contains("n1", "n2", "n3", "follower");
    browser.click("[data-group=events-4]");
    awaitText("#h-peers", "Peers of events-4");
  }

  @Test
  @Order(2)
  @DisplayName("a machine group has a tile with its whole name, its peers, and metrics")
  void machineGroup() throws Exception {
    var tile = "[data-group=orders-3]";
    nodes.values().forEach(node -> ClusterRaft.get(node).init("orders-3", SumMachine::new));
    try {
      browser.await("the group is healthy", () -> browser.count(tile + ".healthy") == 1);
      assertThat(browser.text(tile)).isEqualTo("orders-3");
      browser.click(tile);
      awaitText("#h-peers", "Peers of orders-3");
      awaitText("#peers", "leader");
      assertThat(browser.text("#peers")).contains("n1", "n2", "n3", "follower");
      assertThat(browser.run("return fetch('metrics').then((response) => response.text())"))
          .asString()
          .contains("group=\"orders-3\"");
    } finally {
      await(ClusterRaft.get(nodes.get("n1")).deleteInUse("orders-3"));
    }
    browser.await("the tile is gone", () -> browser.count(tile) == 0);
  }

  @Test
  @Order(2)
  @DisplayName("the page says why a node is empty")
  void spareNode() {
    awaitText("#spares", "n4 has no replica. Only nodes with the role");
  }

  @Test
  @Order(2)
  @DisplayName("the page shows projections with their rows and failures, and pauses one")
  void projections() throws Exception {
    sell("D1");
    var n4 = nodes.get("n4");
    var source =
        EventSourcedProvider.eventsBySlices(n4, RaftReadJournal.Identifier(), "Show", 0, 1023);
    var view =
        RaftProjection.exactlyOnce(
            ProjectionId.of("last-sales", "0-1023"),
            source,
            View.of("last-sales", Object.class),
            (rows, envelope) -> rows.put(envelope.persistenceId(), envelope.event()));
    var mail =
        RaftProjection.atLeastOnce(
            ProjectionId.of("mail", "0-1023"),
            source,
            () ->
                Handler.fromFunction(envelope ->
                    CompletableFuture.failedStage(
                        new IllegalStateException("<b>ann</b> is unknown"))));
    n4.systemActorOf(ProjectionBehavior.create(view), "view", Props.empty());
    n4.systemActorOf(ProjectionBehavior.create(mail), "mail", Props.empty());
    useToken();

    awaitText("[data-projection=mail]", "failing");
    assertThat(browser.text("main")).doesNotContain("ann</b>");
    browser.click("[data-projection=mail] [name=Failures]");
    awaitText("#details", "<b>ann</b> is unknown");

    awaitText("[data-projection=last-sales]", "1 row,");
    awaitText("[data-instances=last-sales]", "n4");
    browser.click("[data-projection=last-sales] [name=Rows]");
    awaitText("#details", "\"seat\": ");
    assertSaysFirst("projections", HEALTHY);
    browser.find("#row-prefix").sendKeys("Opera\n");
    awaitText("#details-note", "has no such row");

    var admin = RaftStore.get(n4).projections();
    var failure = await(admin.status("mail")).instances().get(0).lastFailure().orElseThrow();
    await(admin.skip("mail", "0-1023", failure.offset().orElseThrow()));
    awaitText("[data-projection=mail]", "1 skipped");
    browser.click("[data-projection=mail] [name='Skipped events']");
    awaitText("#details", "java.lang.IllegalStateException. The operator has skipped the event.");

    browser.press("[data-projection=mail] [name=Pause]");
    awaitText("[data-instances=mail]", "paused");
    var resume = "[data-projection=mail] [name=Resume]";
    browser.await("Resume has taken the place of Pause", () -> browser.hasFocus(resume));
    assertThat(browser.repeatPress(resume)).isEmpty();

    browser.click("[data-projection=last-sales] [name=Pause]");
    awaitText("[data-projection=last-sales]", "Resume");
    awaitText("#details-note", "Paused last-sales.");
    await(admin.resume("last-sales"));
    browser.await("the note is withdrawn", () -> browser.text("#details-note").isEmpty());

    await(admin.pause("last-sales"));
    await(admin.setOffset("last-sales", view.projectionId().key(), 0, /* force= */ true));
    awaitText("[data-projection=last-sales]", "incomplete");
    awaitText("[data-projection=last-sales]", "a gap was accepted");
  }

  @Test
  @Order(2)
  @DisplayName("each named table of a view has a button, which pages and searches only its rows")
  void namedTables() throws Exception {
    sell("E1");
    var n4 = nodes.get("n4");
    var shows = ViewTable.of("shows", String.class);
    var seats = ViewTable.of("seats-by-row", String.class).withKey(String.class, Integer.class);
    var view =
        RaftProjection.exactlyOnce(
            ProjectionId.of("seating", "0-1023"),
            EventSourcedProvider.eventsBySlices(n4, RaftReadJournal.Identifier(), "Show", 0, 1023),
            View.of("seating").withTable(shows).withTable(seats),
            (rows, envelope) -> {
              rows.table(shows).put("hamlet", "Hamlet");
              for (var seat = 0; seat < 60; seat++) {
                rows.table(seats).put(ViewKey.of(seat < 57 ? "A" : "B", seat), "free");
              }
            });
    n4.systemActorOf(ProjectionBehavior.create(view), "seating", Props.empty());
    useToken();

    awaitText("[data-projection=seating]", "61 rows");
    assertThat(browser.text("[data-projection=seating]"))
        .contains("1 row in shows", "60 rows in seats-by-row");
    assertThat(browser.count("[data-projection=seating] [name=Rows]")).isZero();

    browser.click("[data-projection=seating] [name='Rows of seats-by-row']");
    awaitRows("Rows of table seats-by-row of seating", 50);
    browser.press("#more-rows");
    awaitRows("Rows of table seats-by-row of seating", 60);
    assertThat(browser.hasFocus("#details")).isTrue();
    assertThat(browser.find("#more-rows").isDisplayed()).isFalse();
    browser.find("#row-prefix").sendKeys("B\n");
    awaitRows("Rows of table seats-by-row of seating", 3);
    assertSaysFirst("tables", HEALTHY);

    browser.click("[data-projection=seating] [name='Rows of shows']");
    awaitRows("Rows of table shows of seating", 1);
    assertThat(browser.text("#details")).contains("hamlet", "\"Hamlet\"");
    browser.find("#row-prefix").sendKeys("B\n");
    awaitRows("Table shows has no such row.", 0);
  }

  private void awaitRows(String note, int count) {
    awaitText("#details-note", note);
    browser.await(count + " rows are shown", () -> browser.count("#details li") == count);
  }

  @Test
  @Order(3)
  @DisplayName("with one node of three dead, the page says so first, and so does ctl")
  void oneNodeDead() throws Exception {
    awaitText("h1", HEALTHY);
    browser.press("[data-group=events-3]");

    kill("n3");

    awaitText("#subline", "17 of 17 groups are under-replicated. Reads and writes continue.");
    assertThat(browser.hasFocus("[data-group=events-3]")).as("the redrawn tile").isTrue();
    awaitText("#peers", "leader");
    awaitText("#peers", "does not answer");
    assertSaysFirst("degraded", "1 of 4 nodes is down: n3");
    awaitText("[data-node=n3]", "unreachable");
    assertThat(browser.text("[data-node=n3]")).containsPattern("for \\d+ (s|min)");
    assertThat(browser.count("#groups .healthy")).isZero();
    // Just after the elections, the status rightly names a follower that is still catching up.
    var status =
        awaitValue(
            () -> Shell.run("ctl", "-e", proxy.url(), "status").exits(0).out(),
            text -> !text.contains("is catching up"));
    assertThat(status)
        .startsWith("1 of 4 nodes is down: n3.")
        .containsPattern("n3 +unreachable +127.0.0.1:\\d+ +2.4.1 .* \\d+ (s|min)")
        .containsPattern("n4 +member")
        .doesNotContain("events-");
    assertThat(Shell.run("ctl", "-e", proxy.url(), "groups").exits(0).out())
        .containsPattern("events-15 +under-replicated +2 of 3 .* n3 does not answer");
    assertThat(Shell.run("ctl", "-e", proxy.url(), "explain").exits(0).out())
        .containsOnlyOnce("n3")
        .contains("All 17 groups make progress.");
  }

  @Test
  @Order(4)
  @DisplayName("the page shows a warning and the reason for an eviction")
  void warningAndEviction() {
    // This cluster listens on loopback and evicts no node, so the test adds both to its status.
    browser.run(
        """
        const fetchOriginal = window.fetch;
        window.fetch = async (url, options) => {
          const response = await fetchOriginal(url, options);
          if (!String(url).endsWith('raft/cluster')) return response;
          const status = await response.json();
          status.problems.push({ severity: 'warning', description: 'No mutual TLS on n1, n2, n4: any process that reaches the port of Pekko Raft can read and delete all data.' });
          status.nodes[2].info.membership = 'evicted';
          status.nodes[2].info.lastEviction = { time: status.time, reason: 'its process has ended' };
          return Response.json(status);
        };
        """);

    awaitText("#warnings", "No mutual TLS");
    awaitText("#evictions", "n3 was evicted just now, because its process has ended.");
    browser.saveScreenshot("evicted");
  }

  @Test
  @Order(5)
  @DisplayName("a second Pekko Cluster is the first thing that the page and ctl say")
  void split() {
    kill("n3");
    // The node founds its cluster before it starts its replicas, and so learns of the others.
    // Without the marks of the includes, the node starts only when RaftStore is used.
    var config =
        nodes
            .get("n3")
            .settings()
            .config()
            .withoutPath("pekko-raft.persistence")
            .withoutPath("pekko.actor.mailbox.raft-first-seed");
    var alone = ConfigFactory.parseString("pekko.cluster.seed-nodes = []");
    var n3 = ActorSystem.create(Behaviors.empty(), "shop", alone.withFallback(config));
    nodes.put("n3", n3);
    Cluster.get(n3).join(n3.address());
    RaftStore.get(n3).ready();

    awaitText("#subline", "Restart the nodes of the second cluster: n3.");
    assertThat(browser.text("h1")).startsWith("The Pekko Cluster is split");
    browser.saveScreenshot("split");
    assertThat(Shell.run("ctl", "-e", proxy.url(), "status").out())
        .startsWith("The Pekko Cluster is split")
        .containsPattern("n3 +second-cluster");
    Shell.run("ctl", "-e", proxy.url(), "explain").exits(1);
  }

  @Test
  @Order(6)
  @DisplayName("the last node of three reports all groups as unavailable")
  void twoNodesDead() {
    kill("n3");
    kill("n2");

    awaitText("#subline", "17 of 17 groups are unavailable.");
    awaitText("#projections-note", "The list may be incomplete");
    assertSaysFirst("unavailable", "2 of 4 nodes are down: n2, n3");
    assertThat(Shell.run("ctl", "-e", proxy.url(), "explain").exits(1).out())
        .contains("No progress in events-0 and 16 other groups.", "`pekko-raft recover`");
  }
}
