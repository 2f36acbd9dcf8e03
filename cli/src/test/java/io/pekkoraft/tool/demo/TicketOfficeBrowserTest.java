package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Browser;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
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
import org.openqa.selenium.Keys;

/** Tests the web page of the ticket office demo in a real browser. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(180)
@FullTier
class TicketOfficeBrowserTest {
  /** The opacity of a pending main button, and whether it has given up the accent's background. */
  private static final String PENDING_LOOK =
      """
      const button = document.createElement('button');
      button.className = 'primary';
      document.body.append(button);
      const accent = getComputedStyle(button).backgroundColor;
      button.setAttribute('aria-busy', 'true');
      const { opacity, backgroundColor } = getComputedStyle(button);
      button.remove();
      return [opacity, backgroundColor !== accent];
      """;

  private static final String LEADER = "[data-role=leader]";

  private Browser browser;
  private TicketOfficeDemo demo;
  private Path link;

  @BeforeAll
  void serve(@TempDir Path data) {
    browser = Browser.open();
    link = data.resolve(Launcher.LINK_FILE);
    demo =
        TicketOfficeDemo.start(
            ConfigFactory.parseMap(
                    Map.of("pekko-raft.demo.port", 0, "pekko-raft.data-dir", data.toString()))

                // On a busy machine, a pause must not look like a failed leader.
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load()));
  }

  @AfterAll
  void shutdown() throws Exception {
    if (browser != null) {
      browser.close();
    }
    if (demo != null) {
      demo.stop().toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
  }

  @BeforeEach
  void visit() {
    browser.resize(1280, 900);
    browser.visit(link.toUri().toString());
    browser.await(
        "the page shows the number of sold seats", () -> browser.text("#count").endsWith("sold"));
  }

  @AfterEach
  void noUnexpectedErrors() {
    // The browser logs the 409 response to a click on another customer's seat as an error, and
    // the 503 or 504 for a read of the view during a slow election or without a majority.
    assertThat(browser.drainErrors())
        .filteredOn(line -> !line.contains("409") && !line.matches("(?s).*/sales .*50[34].*"))
        .isEmpty();
  }

  private static String seatSelector(String seat) {
    return "[data-seat=" + seat + "]";
  }

  private boolean isMarked(String seat, String state) {
    return browser.find(seatSelector(seat)).getAttribute("class").contains(state);
  }

  @Test
  @DisplayName(
      "a click buys a seat, a second click cancels it, and another customer's seat is shown as"
          + " taken")
  void sells() {
    assertThat(browser.count(".seat")).isEqualTo(100);
    browser.click(seatSelector("A4"));
    browser.await("A4 is mine", () -> isMarked("A4", "mine"));
    awaitMessage("A4 is yours");
    new HttpTestClient(demo.port()).postAsync("/shows/hamlet/seats/A5?customer=bob").join().is(200);
    browser.await("A5 is shown as taken without a reload", () -> isMarked("A5", "taken"));
    browser.click(seatSelector("A5"));
    awaitMessage("A5 belongs to bob");
    browser.click(seatSelector("A4"));
    browser.await("A4 is free", () -> !isMarked("A4", "mine"));
  }

  private void awaitMessage(String start) {
    browser.await("the page says " + start, () -> browser.text("#says").startsWith(start));
  }

  @Test
  @DisplayName("a double click buys a seat once, and a new tab shows the seat as the user's own")
  void sameCustomerInNewTab() {
    browser.press(seatSelector("A3"));
    browser.await("A3 is mine", () -> isMarked("A3", "mine"));
    assertThat(browser.repeatPress(seatSelector("A3"))).isEmpty();

    browser.inNewTab(() -> {
      visit();
      browser.await("A3 is mine in the new tab", () -> isMarked("A3", "mine"));
    });
  }

  @Test
  @DisplayName("a message about a seat is withdrawn when the seat or the selected show changes")
  void withdrawsMessages() {
    var http = new HttpTestClient(demo.port());
    http.postAsync("/shows/hamlet/seats/A8?customer=bob").join().is(200);
    browser.await("A8 is taken", () -> isMarked("A8", "taken"));
    browser.click(seatSelector("A8"));
    awaitMessage("A8 belongs to bob");
    http.delete("/shows/hamlet/seats/A8?customer=bob").is(200);
    awaitMessage("Press a free seat");

    browser.click(seatSelector("A8"));
    awaitMessage("A8 is yours");
    browser.find("#show option:last-child").click();
    assertThat(browser.text("#says")).startsWith("Press a free seat");
  }

  @Test
  @DisplayName("a customer can choose and buy a seat with the keyboard")
  void byKeyboard() {
    browser.run("document.querySelector('[data-seat=A1]').focus()");
    browser.find(seatSelector("A1")).sendKeys(Keys.ARROW_RIGHT);
    browser.find(seatSelector("A2")).sendKeys(Keys.ARROW_DOWN);
    browser.find(seatSelector("B2")).sendKeys(Keys.ARROW_UP);
    browser.find(":focus").sendKeys(Keys.ENTER);
    browser.await("A2 is mine", () -> isMarked("A2", "mine"));
    assertThat(browser.find(seatSelector("A2")).getAttribute("aria-label")).isEqualTo("A2, yours");
    assertThat(browser.find(seatSelector("A1")).getAttribute("tabindex")).isEqualTo("-1");
  }

  @Test
  @DisplayName("the page fits the screen of a phone, even with the longest customer name")
  void fitsPhone() {
    browser.resize(360, 740);
    browser.await("the nodes are shown", () -> browser.count(".node") == 3);
    var sale = "/shows/hamlet/seats/A9?customer=" + "W".repeat(64);
    new HttpTestClient(demo.port()).postAsync(sale).join().is(200);
    browser.click(seatSelector("A9"));
    awaitMessage("A9 belongs to");
    assertThat(browser.run("return document.documentElement.scrollWidth")).isEqualTo(360L);
  }

  @Test
  @DisplayName(
      "a kill of the leader shows an election, the shards that move and the audit; the node gets"
          + " shards again after its start")
  void showsFailover() throws Exception {
    awaitBalancedShards();
    browser.await("a node leads", () -> browser.count(LEADER) == 1);
    var killed = "[data-node=" + browser.find(LEADER).getAttribute("data-node") + "]";
    var term = number(killed + " .term");
    browser.click(seatSelector("A7"));
    browser.await("A7 is mine", () -> isMarked("A7", "mine"));

    assertThat(browser.run(PENDING_LOOK)).isEqualTo(List.of("1", true));
    browser.press("#next-action");

    browser.await(
        "the button offers a start", () -> browser.text("#next-action").startsWith("Start"));
    assertThat(browser.hasFocus("#next-action")).isTrue();
    assertThat(browser.repeatPress("#next-action")).isEmpty();
    browser.await("all steps are completed", () -> browser.count("#steps .done") == 5);
    assertThat(browser.text("#steps"))
        .contains("won the election", "moved 3 shards", "No confirmed sale is missing");
    assertThat(browser.text(killed + " .role")).isEqualTo("down");
    assertThat(browser.count(killed + " .shard")).isZero();
    assertThat(browser.count(".shard.moved")).isPositive();
    browser.await("the leader has a later term", () -> number(LEADER + " .term") > term);
    browser.await("the show answers", () -> browser.text("#count").endsWith("sold"));
    assertThat(isMarked("A7", "mine")).isTrue();
    var sales = browser.text("#sales");
    browser.await(
        "the view counts further sales",
        () -> {
          var now = browser.text("#sales");
          return now.startsWith("Projection:") && !now.equals(sales);
        });
    browser.saveScreenshot("ticket-office");
    // The shards have not waited for the lease of the killed node.
    var console =
        new HttpTestClient(URI.create(browser.find(LEADER + " a").getAttribute("href")).getPort());
    awaitUntil(() ->
        console.get("/raft/cluster").text().contains(Eviction.Reason.PROCESS_ENDED.description()));
    var commitIndex = number(LEADER + " .commit");

    browser.click(killed + " button");

    browser.await("the node has caught up", () -> number(killed + " .commit") > commitIndex);
    awaitBalancedShards();
  }

  @Test
  @Order(Integer.MAX_VALUE) // Runs last, because n2 stays down.
  @DisplayName("after two kills, the page says why nothing sells, before and after a node's start")
  void explainsOutage() throws Exception {
    browser.click("[aria-label='Kill n1']");
    browser.click("[aria-label='Kill n2']");
    browser.await(
        "the page names the missing majority",
        () -> browser.text("#outage").contains("needs a majority"));
    browser.await("n3 has downed itself", () -> browser.count(".shard:not(.lost)") == 0);

    browser.click("[aria-label='Start n1']");

    browser.await(
        "the page says what the nodes wait for",
        () -> browser.text("#outage").contains("form a new Pekko Cluster"));
    browser.saveScreenshot("outage");
    awaitUntil(() -> browser.text("#outage").isEmpty());
  }

  private void awaitBalancedShards() {
    browser.await(
        "each node runs three shards",
        () ->
            Stream.of("n1", "n2", "n3")
                .allMatch(id -> browser.count("[data-node=" + id + "] .shard:not(.lost)") == 3));
  }

  private long number(String css) {
    return Long.parseLong(browser.text(css).replace(",", ""));
  }
}
