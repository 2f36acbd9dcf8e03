package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.dashboard.SmallDashboard;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the HTTP interface of the dashboard with an HTTP client instead of a browser. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(60)
@FullTier
class DashboardHttpTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("kv-dashboard", ConfigFactory.load("in-memory-long-timeouts.conf"));

  private HttpTestClient http;

  @BeforeAll
  void serve() {
    RaftGroup group =
        RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    var dashboard = SmallDashboard.of(kit.system(), group, KeyValue::label);
    http = HttpTestClient.serve(kit.system(), dashboard.orElse(Demo.route(kit.system(), group)));
    http.putWithRetries("/kv/first", "x");
  }

  /** Stands in for an open dashboard page: a client of the event stream {@code /raft/events}. */
  private final class Page implements AutoCloseable {
    private final BufferedReader lines;

    private record Event(String type, String id, JsonNode data) {}

    private Page(String... headers) throws Exception {
      var request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + http.port() + "/raft/events"))
              .header("X-Admin-Token", HttpTestClient.localToken());
      var response =
          HttpClient.newHttpClient()
              .send(
                  (headers.length == 0 ? request : request.headers(headers)).build(),
                  BodyHandlers.ofInputStream());
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.headers().firstValue("Content-Type").orElseThrow())
          .startsWith("text/event-stream");
      assertThat(response.headers().firstValue("Cache-Control")).contains("no-store");
      lines = new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
    }

    private Event await(String type) throws IOException {
      return await(type, data -> true);
    }

    private Event next() throws IOException {
      var type = "";
      var id = "";
      var data = "";
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.isEmpty() && !data.isEmpty()) {
          return new Event(type, id, JSON.readTree(data));
        }
        var colon = line.indexOf(':');
        var value = colon < 0 ? "" : line.substring(colon + 1).strip();
        if (line.startsWith("event")) {
          type = value;
        } else if (line.startsWith("id")) {
          id = value;
        } else if (line.startsWith("data")) {
          data = value;
        }
      }
      throw new IOException("/raft/events ended before the next event.");
    }

    private Event await(String type, Predicate<JsonNode> wanted) throws IOException {
      for (; ; ) {
        var event = next();
        if (event.type().equals(type) && wanted.test(event.data())) {
          return event;
        }
      }
    }

    @Override
    public void close() throws IOException {
      lines.close();
    }
  }

  private Page openPage(String... headers) {
    return retryUntilAccepted(() -> {
      var page = new Page(headers);
      assertThat(page.next().type()).isEqualTo("hello");
      return page;
    });
  }

  /**
   * Repeats {@code open}, because a page that was closed a moment ago may still count towards the
   * maximum number of pages.
   */
  private <T> T retryUntilAccepted(Callable<T> open) {
    return kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> {
              try {
                return open.call();
              } catch (Exception e) {
                throw new AssertionError(e);
              }
            });
  }

  /**
   * Causes an election that the page can observe. The group's first election may have ended before
   * the page connected.
   */
  private void transferLeadership() {
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> http.send("POST", "/raft/transfer", BodyPublishers.noBody()).is(200));
    http.putWithRetries("/kv/first", "x");
  }

  @Test
  @DisplayName("the page has a strict content security policy, and no inline styles or handlers")
  void contentSecurityPolicy() {
    var page = http.get("/").is(200);
    assertThat(page.header("Content-Type")).isEqualTo("text/html; charset=UTF-8");
    assertThat(page.header("Content-Security-Policy"))
        .contains("default-src 'none'", "script-src 'self'")
        .doesNotContain("unsafe");
    assertThat(page.header("X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(page.text()).doesNotContain("style=").doesNotContain("onclick");
  }

  @Test
  @DisplayName("every file that the page or its main script refers to is available")
  void servesReferencedFiles() {
    var text = http.get("/").text();
    var files = Pattern.compile("(dashboard|console)/([a-z-]+\\.[a-z]+)").matcher(text);
    var count = 0;
    while (files.find()) {
      http.get("/" + files.group()).is(200);
      count++;
    }
    assertThat(count).as("files that the page refers to").isGreaterThan(4);
    var imports =
        Pattern.compile("from '\\./([a-z]+\\.js)'")
            .matcher(http.get("/dashboard/main.js").is(200).text())
            .results()
            .map(reference -> reference.group(1))
            .toList();
    assertThat(imports).isNotEmpty();
    for (var script : imports) {
      assertThat(http.get("/dashboard/" + script).is(200).header("Content-Type"))
          .startsWith("application/javascript");
    }
    assertThat(http.get("/dashboard/vendor-uplot-LICENSE.txt").is(200).text()).contains("MIT");
  }

  @ParameterizedTest
  @DisplayName("a path that names no file of the dashboard is answered with 404")
  @ValueSource(
      strings = {
        "/dashboard/",
        "/dashboard/Dashboard.class",
        "/dashboard/..%2Fapplication.conf",
        "/dashboard/%2e%2e/reference.conf",
        "/index.html"
      })
  void servesOnlyDashboardFiles(String path) {
    http.get(path).isProblem(404);
  }

  @Test
  @DisplayName("a page receives the peers, the events, the written entries and the messages")
  void events() throws Exception {
    try (var page = openPage()) {
      transferLeadership();
      page.await("event", data -> data.path("role").asText().equals("LEADER"));
      http.putWithRetries("/kv/seen", "value");
      var frame =
          page.await(
              "frame", data -> data.get("entries").findValuesAsText("label").contains("put seen"));
      assertThat(frame.data().get("peers")).hasSize(3);
      assertThat(frame.data().get("leader").isTextual()).isTrue();
      var messageSamples = page.await("samples", data -> !data.get("samples").isEmpty());
      assertThat(messageSamples.data().get("total").intValue()).isPositive();
    }
  }

  @Test
  @DisplayName("a page that reconnects receives only the events that it has missed")
  void resumes() throws Exception {
    String last;
    try (var page = openPage()) {
      transferLeadership();
      last = page.await("event", data -> data.path("role").asText().equals("LEADER")).id();
    }
    var number = Long.parseLong(last.substring(last.lastIndexOf('-') + 1));
    try (var page = openPage("Last-Event-ID", last)) {
      http.send("POST", "/demo/peers/p2/restart", BodyPublishers.noBody()).is(204);
      var next = page.await("event").id();
      assertThat(Long.parseLong(next.substring(next.lastIndexOf('-') + 1))).isEqualTo(number + 1);
    }
  }

  @Test
  @DisplayName(
      "while all allowed pages are open, another page is refused until one of them is closed")
  void refusesPageAboveLimit() throws Exception {
    try (var one = openPage();
        var two = openPage();
        var three = new Page()) {
      one.await("frame");
      two.await("frame");
      assertThat(three.next().type()).isEqualTo("full");
    }
    openPage().close();
  }

  @Test
  @DisplayName("a page that has stopped reading is disconnected, and another one can be opened")
  void disconnectsStalledPage() throws Exception {
    var stalled = new ArrayList<Socket>();
    try {
      for (var i = 0; i < 2; i++) { // The maximum number of pages.
        stalled.add(retryUntilAccepted(this::openStalledPage));
      }
      openPage().close();
    } finally {
      for (var page : stalled) {
        page.close();
      }
    }
  }

  /** Opens the event stream, waits until the server has accepted it, and then stops reading. */
  private Socket openStalledPage() throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(4096);
    socket.connect(new InetSocketAddress("127.0.0.1", http.port()));
    var request =
        "GET /raft/events HTTP/1.1\r\nHost: localhost\r\nX-Admin-Token: %s\r\n\r\n"
            .formatted(HttpTestClient.localToken());
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    var read = new StringBuilder();
    while (read.indexOf("event:hello") < 0) {
      assertThat(read).doesNotContain("event:full");
      var next = socket.getInputStream().read();
      assertThat(next).as("the stream ended after: %s", read).isNotNegative();
      read.append((char) next);
    }
    return socket;
  }

  @Test
  @DisplayName("an isolated peer is shown as isolated until it is healed")
  void showsIsolatedPeer() throws Exception {
    http.send("POST", "/demo/peers/p3/isolate", BodyPublishers.noBody()).is(204);
    try (var page = openPage()) {
      page.await("frame", data -> data.get("peers").get(2).get("isolated").booleanValue());
      http.send("POST", "/demo/peers/p3/heal", BodyPublishers.noBody()).is(204);
      page.await("frame", data -> !data.get("peers").get(2).get("isolated").booleanValue());
    }
  }

  @Test
  @DisplayName("a request to isolate an unknown peer is answered with 404")
  void rejectsIsolationOfUnknownPeer() {
    http.send("POST", "/demo/peers/p9/isolate", BodyPublishers.noBody()).isProblem(404);
  }
}
