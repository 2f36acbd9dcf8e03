package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Browser;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.node.http.RaftHttp;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Route;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard of the key-value demo in a real browser, against a running group. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(120)
@FullTier
class DashboardBrowserTest {
  private static final String TOKEN = "a-token-of-sixteen-characters-and-more";

  private Path data;
  private ActorTestKit kit;
  private Browser browser;
  private Route route;
  private ServerBinding binding;

  @BeforeAll
  void serve(@TempDir Path directory) {
    browser = Browser.open();
    data = directory;
    startDemo();
  }

  private void startDemo() {
    // The timeouts are long, because the browser competes with the peers for the CPU.
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.http.admin-token", TOKEN, "pekko-raft.data-dir", data.toString()))
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load());
    kit = ActorTestKit.create("kv-browser", config);
    route = Demo.route(kit.system(), Demo.spawnGroup(kit.system()));
    binding = bind(0);
  }

  private ServerBinding bind(int port) {
    return RaftHttp.bind(kit.system(), "127.0.0.1", port, route, KeyValueRoute.MAX_VALUE_BYTES)
        .toCompletableFuture()
        .join();
  }

  @AfterAll
  void shutdown() {
    if (browser != null) {
      browser.close();
      kit.shutdownTestKit();
    }
  }

  @BeforeEach
  void visit() {
    browser.resize(1280, 900);
    browser.visit("about:blank"); // A change of only the fragment would not load the page again.
    browser.visit("http://127.0.0.1:" + binding.localAddress().getPort() + "/#token=" + TOKEN);
    browser.run(
        """
        window.shownMessages = '';
        const toasts = document.getElementById('toasts');
        new MutationObserver(() => (window.shownMessages += toasts.textContent))
          .observe(toasts, { childList: true });
        """);
    awaitLeader();
  }

  /** All messages so far. The page shows each for only 4 s, which a busy machine may miss. */
  private String shownMessages() {
    return (String) browser.run("return window.shownMessages");
  }

  @AfterEach
  void noUnexpectedErrors() {
    // Some requests are expected to fail: tests stop the leader or the server, or omit the token.
    assertThat(browser.drainErrors())
        .filteredOn(line -> !line.contains("401") && !line.contains("net::ERR"))
        .filteredOn(line -> !line.matches("(?s).*a status of 50[34] .*"))
        .isEmpty();
  }

  private String awaitLeader() {
    browser.await("there is a leader", () -> browser.text("h1").endsWith(" leads"));
    return browser.text("h1").replace(" leads", "");
  }

  private static String row(String peer) {
    return ".peer[data-peer=" + peer + "]";
  }

  private static String button(String peer, String action) {
    return row(peer) + " [data-action=" + action + "]";
  }

  private void press(String peer, String action) {
    browser.press(button(peer, action));
  }

  private void expandRow(String peer) {
    browser.click(row(peer) + " .peer-buttons .quiet");
  }

  private boolean hasRole(String peer, String role) {
    return role.equals(browser.read(row(peer), it -> it.getAttribute("data-role")));
  }

  private void put(String key, String value) {
    browser.run(
        """
        document.getElementById('put-key').value = arguments[0];
        document.getElementById('put-value').value = arguments[1];
        """,
        key,
        value);
    browser.click("#put-form button");
  }

  @Test
  @DisplayName("the page shows the leader, its role and vote, and an election timeout")
  void showsLeader() {
    var leader = awaitLeader();
    browser.await("the page has three peers", () -> browser.count(".peer") == 3);
    browser.await(leader + " leads in its row, too", () -> hasRole(leader, "leader"));
    assertThat(browser.text("#ring-svg")).contains("p1", "p2", "p3", "leader", "3 of 3");
    assertThat(browser.text(row(leader))).contains("voted " + leader);
    browser.await(
        "the page has an election timeout",
        () -> browser.text("#peers").matches("(?s).*timeout \\d+ ms.*"));
    assertThat(browser.text("#connection")).isEqualTo("Live");
  }

  @Test
  @DisplayName("the page says that it shows only a sample of the messages")
  void saysThatMessagesAreSampled() {
    browser.await(
        "the page says that messages are sampled",
        () -> browser.text("#sampled").matches("A sample: about \\d+ of [\\d,]+ messages .*"));
  }

  @Test
  @DisplayName(
      "a leader that is stopped from the page is replaced, and is a follower after its restart;"
          + " the button keeps the focus, and ignores the second click of a double click")
  void stopsTheLeader() {
    var oldLeader = awaitLeader();
    press(oldLeader, "power");
    browser.await(oldLeader + " is down", () -> hasRole(oldLeader, "down"));
    browser.await("another peer leads", () -> browser.text("h1").matches("p\\d leads"));
    var newLeader = awaitLeader();
    assertThat(newLeader).isNotEqualTo(oldLeader);
    browser.await("the ring shows two peers", () -> browser.text("#ring-svg").contains("2 of 3"));
    browser.await(
        "the page confirms the stop", () -> shownMessages().contains(oldLeader + " has stopped"));
    assertThat(browser.hasFocus(button(oldLeader, "power"))).isTrue();
    assertThat(browser.repeatPress(button(oldLeader, "power"))).isEmpty();
    press(oldLeader, "power");
    browser.await(oldLeader + " follows", () -> hasRole(oldLeader, "follower"));
    browser.await("the ring shows three peers", () -> browser.text("#ring-svg").contains("3 of 3"));
  }

  @Test
  @DisplayName(
      "a put is shown as applied in every peer's log, and is listed among the latest entries")
  void putAppears() {
    put("seat-12A", "taken");
    browser.await(
        "the entry is among the latest", () -> browser.text("#latest").contains("put seat-12A"));
    var index =
        browser.run(
            "return [...document.querySelectorAll('#latest li')]"
                + ".find(li => li.textContent.includes('seat-12A')).dataset.index");
    for (var peer : PeerId.setOf("p1", "p2", "p3")) {
      browser.await(
          "applied at " + peer,
          () ->
              browser.count(
                      "#log tr[data-peer=%s] td.applied[data-index='%s']".formatted(peer, index))
                  == 1);
    }
    browser.await(
        "a message confirms the change", () -> shownMessages().contains("seat-12A is new"));
  }

  @Test
  @DisplayName("an isolated leader is replaced, and is a follower after it is healed")
  void isolatesTheLeader() {
    var oldLeader = awaitLeader();
    press(oldLeader, "isolate");
    browser.await(
        "another peer leads",
        () ->
            browser.text("h1").matches("p\\d leads") && !browser.text("h1").startsWith(oldLeader));
    browser.await(
        "the peer is shown as isolated", () -> browser.text(row(oldLeader)).contains("isolated"));
    press(oldLeader, "isolate");
    browser.await(oldLeader + " follows", () -> hasRole(oldLeader, "follower"));
    browser.await(
        "the peer is no longer shown as isolated",
        () -> !browser.text(row(oldLeader)).contains("isolated"));
  }

  @Test
  @DisplayName("the message of an action replaces the message of the previous action")
  void replacesMessage() {
    put("color", "red");
    browser.await("the key is new", () -> shownMessages().contains("color is new"));
    put("color", "blue");
    browser.await("the key is replaced", () -> shownMessages().contains("color is replaced"));
    assertThat(shownMessages()).containsOnlyOnce("color is new");
  }

  @Test
  @DisplayName("the page can transfer leadership to a follower")
  void transfersLeadership() {
    var oldLeader = awaitLeader();
    var successor = oldLeader.equals("p1") ? "p2" : "p1";
    expandRow(successor);
    press(successor, "transfer");
    browser.await(successor + " leads", () -> browser.text("h1").equals(successor + " leads"));
    browser.await("its row shows the new role", () -> hasRole(successor, "leader"));
    assertThat(browser.find(button(successor, "transfer")).isDisplayed()).isTrue();
    assertThat(browser.hasFocus(button(successor, "transfer"))).isTrue();
  }

  @Test
  @Order(Integer.MAX_VALUE - 1) // Runs late, because a snapshot compacts the shared log.
  @DisplayName("a snapshot that is requested from the page is confirmed, and shown in the log")
  void takesSnapshot() {
    var leader = awaitLeader();
    expandRow(leader);
    press(leader, "snapshot");
    browser.await(
        "the page confirms the snapshot",
        () -> shownMessages().contains(leader + " has a snapshot"));
    browser.await(
        "the log shows the end of the snapshot",
        () -> browser.count("#log tr[data-peer=" + leader + "] td.snapend") == 1);
  }

  @Test
  @Order(Integer.MAX_VALUE) // Runs last, because the page keeps a row for the removed peer.
  @DisplayName(
      "a voter that the page has added runs after a restart of the demo, and is removed after a"
          + " confirmation")
  void addsAndRemovesVoter() {
    browser.run("document.getElementById('add-id').value = 'p4'");
    browser.click("#add-form button");
    browser.await(
        "there are four voters, and the change is complete",
        () -> browser.text("#subline").equals("4 voters."));

    browser.visit("about:blank");
    kit.shutdownTestKit();
    startDemo();
    visit();
    browser.await("p4 runs", () -> hasRole("p4", "follower") || hasRole("p4", "leader"));

    expandRow("p4");
    press("p4", "remove");
    browser.await(
        "the page asks for a confirmation",
        () -> browser.text(row("p4")).contains("Remove p4 from the"));
    press("p4", "remove");
    browser.await("there are three voters", () -> browser.text("#subline").startsWith("3 voters"));
    press("p4", "power");
    browser.await("p4 is down", () -> hasRole("p4", "down"));
  }

  @Test
  @DisplayName(
      "if an action needs the admin token, the page asks for the token, stores it, and executes the"
          + " action")
  void asksForTheToken() {
    browser.run("sessionStorage.clear()");
    var peer = awaitLeader().equals("p3") ? "p2" : "p3";
    press(peer, "restart");
    browser.await("the page asks for the token", () -> browser.find("#token-dialog").isDisplayed());
    browser.find("#token").sendKeys(TOKEN);
    browser.click("#token-form .primary");
    browser.await(
        "the page confirms the restart", () -> shownMessages().contains(peer + " has restarted"));
    assertThat(browser.run("return sessionStorage.getItem('pekko-raft-token')")).isEqualTo(TOKEN);
  }

  @Test
  @DisplayName("the page reports a lost connection to its node, and reconnects by itself")
  void reconnects() {
    var port = binding.localAddress().getPort();
    binding.terminate(Duration.ofMillis(100)).toCompletableFuture().join();
    browser.await(
        "the page reports the loss", () -> browser.text("#connection").equals("Disconnected"));
    assertThat(browser.text("#banner")).contains("The connection to the node is lost");
    binding = bind(port);
    browser.await("the page is connected again", () -> browser.text("#connection").equals("Live"));
    assertThat(browser.find("#banner").isDisplayed()).isFalse();
  }
}
