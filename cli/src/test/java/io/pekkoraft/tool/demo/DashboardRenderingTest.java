package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Browser;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.WebElement;

/**
 * Tests how a real browser renders the dashboard. Most tests replace the responses of the server
 * with prepared JSON.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@FullTier
class DashboardRenderingTest {
  /** The theme button cycles through auto, light and dark. */
  private static final int THEME_COUNT = 3;

  private final ActorTestKit kit =
      ActorTestKit.create("kv-rendering", ConfigFactory.load("in-memory.conf"));
  private final AtomicReference<String> events = new AtomicReference<>();

  private Browser browser;
  private HttpTestClient http;

  @BeforeAll
  void serve() {
    browser = Browser.open();
    RaftGroup group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1"), KeyValue::new);
    http =
        HttpTestClient.serve(
            kit.system(),
            Directives.concat(
                raftPath("events", () -> serveIfSet(ContentTypes.TEXT_PLAIN_UTF8, events)),
                Demo.route(kit.system(), group)));
  }

  private static Route raftPath(String name, Supplier<Route> inner) {
    return Directives.path(PathMatchers.segment("raft").slash(name), inner);
  }

  /**
   * Serves the content that the test has set. If there is none, it rejects the request, so that the
   * routes of the real group answer.
   */
  private static Route serveIfSet(ContentType.NonBinary type, AtomicReference<String> content) {
    var text = content.get();
    return text == null
        ? Directives.reject()
        : Directives.complete(HttpEntities.create(type, text));
  }

  @AfterAll
  void shutdown() {
    if (browser != null) {
      browser.close();
    }
    kit.shutdownTestKit();
  }

  @BeforeEach
  void serveTheRealGroup() {
    events.set(null);
  }

  @AfterEach
  void assertNoBrowserErrors() {
    assertThat(browser.drainErrors()).isEmpty();
  }

  private void visit(int width) {
    browser.resize(width, 900);
    browser.visit("about:blank"); // A change of only the fragment would not load the page again.
    browser.visit("http://127.0.0.1:" + http.port() + "/#token=" + HttpTestClient.localToken());
  }

  private static String row(String peer) {
    return ".peer[data-peer=" + peer + "]";
  }

  private static String peer(String id, String role, String leader, String extraFields) {
    return """
    {"id":"%s","isolated":false,"role":"%s","term":7,"leader":"%s","votedFor":"%s","commit":9,\
    "applied":9,"first":1,"last":9,"incarnationMismatch":false,"learner":false,\
    "member":true%s}\
    """
        .formatted(id, role, leader, leader, extraFields);
  }

  private static String localPeer(String id, String role, String leader) {
    return peer(id, role, leader, ",\"tailFirst\":9,\"tail\":[7]");
  }

  /**
   * An event stream with the hello event and one frame (a status update of the group). The hello
   * event turns off the demo's controls.
   */
  private static String helloAndFrame(String leader, List<String> voters, String... peers) {
    return """
    event:hello
    data:{"group":"orders","peerControls":false,"logEntries":40}

    event:frame
    data:{"group":"orders","at":1700000000000,"leader":"%s","peers":[%s],\
    "entries":[{"index":9,"term":7,"kind":"COMMAND","size":3}],\
    "followers":{},"batches":{"count":0,"median":0,"p99":0},"members":{"version":2,\
    "voters":[%s],"outgoing":[],"learners":[]}}

    """
        .formatted(
            leader,
            String.join(",", peers),
            voters.stream().map(id -> '"' + id + '"').collect(Collectors.joining(",")));
  }

  private static String roleChanged(String peer, String role, long at) {
    return """
    event:event
    data:{"at":%d,"peer":"%s","kind":"RoleChanged","description":"","warning":false,"role":"%s",\
    "term":7,"leader":null}

    """
        .formatted(at, peer, role);
  }

  @Test
  @DisplayName(
      "for a peer in another process the page shows its status, and that its log is not available")
  void otherProcesses() {
    events.set(
        helloAndFrame(
            "n2",
            List.of("n1", "n2", "n3"),
            localPeer("n1", "FOLLOWER", "n2"),
            peer("n2", "LEADER", "n2", ""),
            "{\"id\":\"n3\",\"isolated\":false}"));
    visit(1280);
    browser.await("the page shows the leader", () -> browser.text("h1").equals("n2 leads"));
    assertThat(browser.text("#log tr[data-peer=n1]")).endsWith("7");
    assertThat(browser.text("#log tr[data-peer=n2]")).contains("It runs in another process");
    assertThat(browser.text("#log tr[data-peer=n3]")).contains("No reply");
    assertThat(browser.text(row("n3"))).contains("no reply");
    assertThat(browser.find("#latency-note").isDisplayed()).isTrue();
    assertThat(browser.read(row("n1") + " [data-action=power]", WebElement::isDisplayed)).isFalse();
  }

  @ParameterizedTest
  @DisplayName("peers with a long common prefix, as on Kubernetes, can be distinguished")
  @ValueSource(ints = {390, 1280})
  void longNames(int width) {
    var names = List.of("pekko-raft-0", "pekko-raft-1", "pekko-raft-2");
    events.set(
        helloAndFrame(
            names.get(0),
            names,
            localPeer(names.get(0), "LEADER", names.get(0)),
            localPeer(names.get(1), "FOLLOWER", names.get(0)),
            localPeer(names.get(2), "FOLLOWER", names.get(0))));
    visit(width);
    browser.await(
        "the page shows the leader", () -> browser.text("h1").equals("pekko-raft-0 leads"));
    for (var i = 0; i < 3; i++) {
      var name = names.get(i);
      assertThat(browser.text(".peer-circle[data-peer=" + name + "] .id")).isEqualTo("\u2026-" + i);
      assertThat(browser.text("#log tr[data-peer=" + name + "] th")).isEqualTo("\u2026-" + i);
      assertThat(browser.text(row(name) + " .peer-id")).isEqualTo(name);
    }
    assertPageFitsScreen();
  }

  @Test
  @DisplayName("the longest possible peer id does not widen the page on a phone")
  void longestName() {
    var name = "W".repeat(64);
    events.set(helloAndFrame(name, List.of(name), localPeer(name, "LEADER", name)));
    visit(390);
    browser.click(".peer-buttons .quiet");
    browser.click("[data-action=remove]");
    assertPageFitsScreen();
  }

  @Test
  @DisplayName("a long peer id loses its common prefix or its end, and a short id is unchanged")
  void shortensLongIds() {
    visit(1280);
    assertThat(
            browser.run(
                """
                return import('/dashboard/names.js').then(({ shorten }) =>
                  [['n1', 'n2'], ['pekko-raft-0', 'pekko-raft-10', 'n4'], ['frankfurt'],
                    ['a', 'aaaaaaaa']]
                    .map((ids) => [...shorten(ids).values()].join(' ')).join('; '));
                """))
        .isEqualTo("n1 n2; \u2026-0 \u2026-10 n4; frank\u2026; a aaaaa\u2026");
  }

  @Test
  @DisplayName("repeated events of a peer are counted and don't displace the events of other peers")
  void countsEvents() {
    var stream = new StringBuilder();
    stream.append(roleChanged("p3", "LEADER", 1_700_000_000_000L));
    for (var i = 1; i <= 200; i++) {
      stream.append(roleChanged("p1", "PRE_CANDIDATE", 1_700_000_000_000L + i));
      stream.append(roleChanged("p2", "PRE_CANDIDATE", 1_700_000_000_000L + i));
    }
    events.set(stream.toString());
    visit(1280);
    browser.await(
        "the events of all peers are counted",
        () -> browser.text("#events li:first-child").matches("(?s).*p2.*\u00d7\\d{3}"));
    assertThat(browser.count("#events li")).isEqualTo(3);
    assertThat(browser.text("#events li:last-child")).contains("p3", "leads");
  }

  @Test
  @DisplayName("the list of events has a text for each role")
  void describesRoles() {
    var stream = new StringBuilder();
    for (var role : RaftStatus.Role.values()) {
      stream.append(roleChanged("p1", role.name(), 1_700_000_000_000L));
    }
    events.set(stream.toString());
    visit(1280);
    browser.await(
        "all events are shown",
        () -> browser.count("#events li") >= RaftStatus.Role.values().length);
    assertThat(browser.text("#events")).contains("leads, term 7").doesNotContain("undefined");
  }

  @ParameterizedTest
  @DisplayName("the page is no wider than the screen, in light and dark mode")
  @ValueSource(ints = {360, 390, 768, 1280, 1920})
  void fitsScreen(int width) {
    visit(width);
    browser.await("the voter is counted", () -> browser.text("#subline").startsWith("1 voter."));
    for (var theme = 0; theme < THEME_COUNT; theme++) {
      browser.click("#theme");
      assertPageFitsScreen();
    }
  }

  @Test
  @DisplayName("on a touch screen, a tap selects an entry")
  void tapSelects() {
    visit(390);
    browser.await("an entry is shown", () -> browser.count("#log td[data-index='1']") > 0);
    browser.tap("#log td[data-index='1']", 5, 5);
    browser.await(
        "an entry is selected", () -> browser.text("#log-detail").startsWith("Entry 1: term "));
  }

  private void assertPageFitsScreen() {
    assertThat(browser.overflow()).as("the width beyond the screen").isZero();
  }

  @Test
  @DisplayName("WCAG 2: the contrast of text is at least 4.5 to 1, in light and dark mode")
  void contrast() {
    visit(1280);
    for (var theme = 0; theme < THEME_COUNT; theme++) {
      browser.click("#theme");
      var worst =
          browser.run(
              """
              const css = getComputedStyle(document.documentElement);
              const luminance = (name) => {
                const hex = css.getPropertyValue('--' + name).trim().slice(1);
                const [r, g, b] = [0, 2, 4].map((i) => parseInt(hex.slice(i, i + 2), 16) / 255)
                  .map((c) => (c <= 0.03928 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4));
                return 0.2126 * r + 0.7152 * g + 0.0722 * b;
              };
              const pairs = [['ink', 'bg'], ['ink', 'surface'],
                ['muted', 'bg'], ['muted', 'surface'], ['muted', 'raised'],
                ['faint', 'bg'], ['faint', 'surface'], ['faint', 'raised'],
                ['on-accent', 'accent'], ['accent', 'surface'],
                ['amber', 'amber-soft'], ['red', 'red-soft'],
                ...[0, 1, 2, 3, 4].map((t) => ['ink', 't' + t])];
              return Math.min(...pairs.map(([a, b]) => {
                const [x, y] = [luminance(a), luminance(b)].sort((p, q) => q - p);
                return (x + 0.05) / (y + 0.05);
              }));
              """);
      assertThat(((Number) worst).doubleValue())
          .as("the lowest contrast")
          .isGreaterThanOrEqualTo(4.5);
    }
  }
}
