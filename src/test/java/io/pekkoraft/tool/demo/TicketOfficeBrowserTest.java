package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Browser;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The page of the ticket office in a real browser. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
@FullTier
class TicketOfficeBrowserTest {
  private Browser browser;
  private TicketOfficeDemo demo;

  @BeforeAll
  void serve(@TempDir Path data) {
    browser = Browser.open();
    demo =
        TicketOfficeDemo.start(
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.demo.port",
                        0,
                        "pekko-raft.event-store.min-groups",
                        4,
                        "pekko-raft.data-dir",
                        data.toString()))
                // On a busy machine, a pause must not look like a failed leader.
                .withFallback(
                    ConfigFactory.parseString(
                        "pekko-raft.election-timeout { min = 800ms, max = 1600ms }"))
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
    browser.visit("http://127.0.0.1:" + demo.port() + "/");
    browser.run("sessionStorage.setItem('customer', 'ann')");
    browser.visit("http://127.0.0.1:" + demo.port() + "/");
    browser.await(
        "the page shows the number of sold seats", () -> browser.text("#count").endsWith("sold"));
  }

  @AfterEach
  void noUnexpectedErrors() {
    // The browser logs the 409 response to a click on another customer's seat as an error.
    assertThat(browser.drainErrors()).filteredOn(line -> !line.contains("409")).isEmpty();
  }

  private static String seatSelector(String seat) {
    return "[data-seat=" + seat + "]";
  }

  private boolean isMarked(String seat, String state) {
    return browser.find(seatSelector(seat)).getAttribute("class").contains(state);
  }

  private void chooseVariant(String variant) {
    browser.click("input[value=" + variant + "]");
  }

  @Test
  @DisplayName(
      "a click buys a seat, a second click cancels it, and another customer's seat is shown as"
          + " taken")
  void sells() {
    assertThat(browser.count(".seat")).isEqualTo(100);
    browser.click(seatSelector("C4"));
    browser.await("C4 is mine", () -> isMarked("C4", "mine"));
    browser.await(
        "the page confirms the sale", () -> browser.text("#says").startsWith("C4 is yours"));
    new HttpTestClient(demo.port()).postAsync("/shows/hamlet/seats/C5?customer=bob").join().is(200);
    browser.await("C5 is shown as taken without a reload", () -> isMarked("C5", "taken"));
    browser.click(seatSelector("C5"));
    browser.await(
        "the page names the customer", () -> browser.text("#says").startsWith("C5 belongs to bob"));
    browser.click(seatSelector("C4"));
    browser.await("C4 is free", () -> !isMarked("C4", "mine"));
  }

  @Test
  @DisplayName("a customer can choose and buy a seat with the keyboard")
  void byKeyboard() {
    browser.run("document.querySelector('[data-seat=A1]').focus()");
    browser.find(seatSelector("A1")).sendKeys(Keys.ARROW_RIGHT);
    browser.find(seatSelector("A2")).sendKeys(Keys.ARROW_DOWN);
    browser.find(seatSelector("B2")).sendKeys(Keys.ENTER);
    browser.await("B2 is mine", () -> isMarked("B2", "mine"));
    assertThat(browser.find(seatSelector("B2")).getAttribute("aria-label")).isEqualTo("B2, yours");
    assertThat(browser.find(seatSelector("A1")).getAttribute("tabindex")).isEqualTo("-1");
  }

  @Test
  @DisplayName("the page fits the screen of a phone")
  void fitsPhone() {
    browser.resize(360, 740);
    assertThat(browser.run("return document.documentElement.scrollWidth")).isEqualTo(360L);
  }

  @Test
  @DisplayName("the plain shows have their own seats, and the page shows the outage after a kill")
  void showsOutageAfterKill() {
    chooseVariant("plain");
    browser.await(
        "the seats of the plain show are counted", () -> browser.text("#count").endsWith("sold"));
    browser.click(seatSelector("J10"));
    browser.await("J10 is mine", () -> isMarked("J10", "mine"));
    browser.await(
        "the table has the sale", () -> browser.text("#sales").contains("hamlet plain 1 0 1"));
    chooseVariant("replicated");
    browser.await("J10 is not sold in the replicated show", () -> !isMarked("J10", "mine"));

    browser.click("[data-node=n2] button");
    assertThat(browser.text("[data-node=n2] .then")).contains("quorum");
    browser.click("[data-node=n2] button.sure");
    browser.await(
        "n2 is down",
        () -> "down".equals(browser.find("[data-node=n2]").getAttribute("data-state")));
    assertThat(browser.text("#nodes")).doesNotContain("is starting");
    browser.await(
        "the outage of the replicated shows is over",
        () ->
            "ended"
                .equals(browser.find(".bar[data-variant=replicated]").getAttribute("data-state")));
    assertThat(browser.text(".bar[data-variant=replicated] .long")).matches("\\d+\\.\\d+ s *");
    browser.click(seatSelector("D5"));
    browser.await("D5 is mine", () -> isMarked("D5", "mine"));
    browser.saveScreenshot("ticket-office");
    browser.click("[data-node=n2] button");
    browser.await(
        "n2 is up", () -> "up".equals(browser.find("[data-node=n2]").getAttribute("data-state")));
  }

  @Test
  @DisplayName(
      "a click adds a node, the page shows the node's number of replicas, and another click removes"
          + " the node")
  void addsNode() {
    browser.click("#add-node");
    browser.await(
        "n4 has replicas",
        () -> browser.text("[data-node=n4] .what").matches("[3-9] replicas, leads .*"));
    browser.click(seatSelector("E6"));
    browser.await("E6 is mine", () -> isMarked("E6", "mine"));
    browser.click("[data-node=n4] .remove");
    browser.await("n4 is removed", () -> browser.count("[data-node=n4]") == 0);
  }
}
