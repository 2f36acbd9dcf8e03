package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.admin.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sizes, paths and methods of the requests that the key-value demo's HTTP server accepts. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RequestsHttpTest {
  private static final int MIB = 1024 * 1024;

  private final ActorTestKit kit =
      ActorTestKit.create("kv-requests", ConfigFactory.load("in-memory-long-timeouts.conf"));
  private HttpTestClient http;

  @BeforeAll
  void serve() {
    RaftGroup group =
        RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    http =
        HttpTestClient.serve(
            kit.system(), Directives.concat(KeyValueRoute.of(group), RaftRoutes.of(group)));
  }

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName(
      "a value may have up to 1 MiB of any bytes; a larger value gets 413, even if it is sent in"
          + " chunks")
  void valueSize() {
    var path = "/kv/value";
    http.put(path, "").is(201);
    assertThat(http.get(path).is(200).response().body()).isEmpty();

    var largest = new byte[MIB];
    // Handling the value as text would change these two bytes.
    largest[0] = (byte) 0xFF;
    largest[MIB - 1] = '\r';
    var tag = http.send("PUT", path, BodyPublishers.ofByteArray(largest)).is(204).etag();
    assertThat(http.get(path).is(200).response().body()).isEqualTo(largest);

    var tooLarge = new byte[MIB + 1];
    http.send("PUT", path, BodyPublishers.ofByteArray(tooLarge)).isProblem(413);
    http.send("PUT", path, chunked(tooLarge)).isProblem(413);
    http.send("PUT", path, chunked(new byte[3 * MIB])).isProblem(413);
    assertThat(http.get(path).etag()).isEqualTo(tag);
    http.send("PUT", path, chunked(largest)).is(204);
  }

  @Test
  @DisplayName("a web page from another origin can't write a key")
  void crossOriginWrite() {
    http.put("/kv/foreign", "x", "Origin", "http://elsewhere.example").isProblem(403);
    http.get("/kv/foreign", "Origin", "http://elsewhere.example").isProblem(404);
    http.put("/kv/foreign", "x", "Origin", "http://127.0.0.1:" + http.port()).is(201);
  }

  @Test
  @DisplayName("a client that waits for 100 Continue gets 413 before it sends too large a body")
  void expectContinue() throws IOException {
    var response =
        sendRaw(
            "PUT /kv/large HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: "
                + (MIB + 1)
                + "\r\n\r\n");
    assertThat(response).startsWith("HTTP/1.1 413 ").contains("application/problem+json");
  }

  private static BodyPublisher chunked(byte[] body) {
    return BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body));
  }

  @ParameterizedTest
  @DisplayName("a key may contain any character, and a slash as %2F")
  @ValueSource(strings = {"a%2Fb", "%C3%A4%20%3F%23", "%00", "a+b", "%25", ";=,@:", "%F0%9F%9A%A3"})
  void keyCharacters(String key) {
    http.delete("/kv/" + key);
    http.put("/kv/" + key, key).is(201);
    assertThat(http.get("/kv/" + key).is(200).text()).isEqualTo(key);
  }

  @Test
  @DisplayName("a decoded key may have at most 1024 bytes")
  void keySize() {
    http.put("/kv/" + "k".repeat(1024), "x").is(201);
    http.put("/kv/" + "k".repeat(1025), "x").isProblem(400);
    http.put("/kv/" + "%C3%A4".repeat(512), "x").is(201);
    http.put("/kv/" + "%C3%A4".repeat(512) + "k", "x").isProblem(400);
    http.put("/kv/" + "%6B".repeat(1024), "x").is(204);
    http.get("/kv/" + "k".repeat(20_000)).isProblem(414);
  }

  @Test
  @DisplayName("a request whose key is empty or wrongly encoded is answered with 400")
  void invalidKey() throws IOException {
    http.get("/kv/").isProblem(400);
    http.put("/kv/", "x").isProblem(400);
    http.get("/kv/%FF").isProblem(400);
    http.get("/kv/%C3").isProblem(400);
    assertThat(sendRaw("GET /kv/%zz HTTP/1.1\r\nHost: x\r\n\r\n"))
        .startsWith("HTTP/1.1 400 ")
        .contains("application/problem+json");
  }

  @Test
  @DisplayName("a request for an unknown path is answered with 404")
  void unknownPath() {
    for (var path : List.of("/", "/kv", "/kvx", "/kv/a/b", "/kv/a/", "/raft", "/raft/status/x")) {
      http.get(path).isProblem(404);
    }
  }

  @Test
  @DisplayName("an unsupported method is answered with 405 and the allowed methods")
  void unsupportedMethod() {
    for (var method : List.of("POST", "PATCH", "OPTIONS")) {
      var refused = http.send(method, "/kv/k", BodyPublishers.ofString("x")).isProblem(405);
      assertThat(refused.header("Allow")).isEqualTo("DELETE, GET, HEAD, PUT");
    }
    var refused = http.put("/raft/status", "x").isProblem(405);
    assertThat(refused.header("Allow")).isEqualTo("GET, HEAD");
  }

  @ParameterizedTest
  @DisplayName(
      "an invalid HTTP request is answered with a problem document that has no stack trace")
  @ValueSource(
      strings = {
        "garbage\r\n\r\n",
        "\u0016\u0003\u0001\u0002\u0000\u0001\r\n\r\n",
        "GET /kv/a HTTP/1.1\r\n\r\n",
        "GET /kv/a HTTP/1.1\r\nHost: x\r\nBad Header: 1\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: x\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"
      })
  void invalidHttp(String request) throws IOException {
    assertThat(sendRaw(request))
        .matches("(?s)HTTP/1\\.1 (400|501) .*")
        .contains("application/problem+json")
        .doesNotContain("Exception")
        .doesNotContain("\tat ");
    http.get("/raft/status").is(200);
  }

  private String sendRaw(String request) throws IOException {
    try (var socket = new Socket("127.0.0.1", http.port())) {
      socket.setSoTimeout((int) Duration.ofSeconds(20).toMillis());
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
