package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the HTTP interface of the key-value demo, using a real HTTP server and a group of three
 * peers.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class KeyValueHttpTest {
  private static final int MIB = 1024 * 1024;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("kv-requests", ConfigFactory.load("in-memory-long-timeouts.conf"));

  private HttpTestClient http;

  @BeforeAll
  void serve() {
    RaftGroup group =
        RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    http =
        HttpTestClient.serve(
            kit.system(),
            Directives.concat(
                KeyValueRoute.of(group), RaftRoutes.of(group, group.admin()::spawnPeer)));
  }

  @Test
  @DisplayName("PUT creates (201) or replaces (204) a value, and GET returns it")
  void putAndGet() {
    http.get("/kv/greeting").isProblem(404);
    http.put("/kv/greeting", "").is(201);
    assertThat(http.get("/kv/greeting").is(200).text()).isEmpty();
    http.put("/kv/greeting", "caf\u00e9").is(204);
    assertThat(http.get("/kv/greeting").is(200).text()).isEqualTo("caf\u00e9");
  }

  @Test
  @DisplayName("of concurrent writes that expect the same value, exactly one succeeds")
  void compareAndSet() {
    http.put("/kv/seat?expected=", "mine").isProblem(409);
    http.put("/kv/seat", "free").is(201);

    var sent =
        IntStream.range(0, 8)
            .mapToObj(i -> http.putAsync("/kv/seat?expected=free", "" + i))
            .toList();

    var statuses = sent.stream().map(response -> response.join().status()).toList();
    assertThat(statuses).containsOnly(204, 409).containsOnlyOnce(204);
    assertThat(http.get("/kv/seat").text()).isEqualTo("" + statuses.indexOf(204));
  }

  @Test
  @DisplayName("DELETE removes a key, unless the key has another value than the expected one")
  void delete() {
    http.delete("/kv/gone").isProblem(404);
    http.put("/kv/gone", "a").is(201);
    http.delete("/kv/gone?expected=b").isProblem(409);
    http.delete("/kv/gone?expect=b").isProblem(400);
    http.delete("/kv/gone?expected=a").is(204);
    http.get("/kv/gone").isProblem(404);
  }

  @ParameterizedTest
  @DisplayName("a write with an invalid time to live gets 400 and changes nothing")
  @ValueSource(strings = {"", "5", "0s", "-1s", "1.5s", "1w", "36501d", "99999999999999999999s"})
  void invalidTtl(String ttl) {
    http.put("/kv/ttl?ttl=" + ttl, "x").isProblem(400);
    http.get("/kv/ttl").isProblem(404);
  }

  @Test
  @DisplayName("only a key of up to 1024 characters may have a time to live")
  void longKeyWithTtl() {
    http.put("/kv/" + "k".repeat(1024) + "?ttl=36500d", "x").is(201);
    http.put("/kv/" + "k".repeat(1025) + "?ttl=1h", "x").isProblem(400);
    http.put("/kv/" + "k".repeat(1025), "x").is(201);
  }

  @Test
  @DisplayName("/keys lists the keys with a prefix in order")
  void keys() {
    List.of("list-b", "list", "list-a", "liste").forEach(key -> http.put("/kv/" + key, "x"));
    assertThat(http.get("/keys?prefix=list-").is(200).json().get("keys"))
        .hasToString("[\"list-a\",\"list-b\"]");
  }

  @Test
  @DisplayName("a write with an unknown condition or invalid UTF-8 gets 400 and changes nothing")
  void invalidWrite() {
    http.put("/kv/invalid?expect=a", "b").isProblem(400);
    http.put("/kv/invalid", "b", "If-Match", "\"1\"").isProblem(400);
    http.send("PUT", "/kv/invalid", chunked(new byte[] {-1})).isProblem(400);
    http.put("/kv/%FF", "b").isProblem(400);
    http.get("/kv/invalid").isProblem(404);
  }

  @Test
  @DisplayName("a value above 1 MiB gets 413, even in chunks, and too long a URL gets 414")
  void sizes() {
    http.put("/kv/value", "x".repeat(MIB)).is(201);
    http.put("/kv/value", "x".repeat(MIB + 1)).isProblem(413);
    http.send("PUT", "/kv/value", chunked(new byte[MIB + 1])).isProblem(413);
    assertThat(http.get("/kv/value").text()).hasSize(MIB);
    http.get("/kv/" + "k".repeat(3000)).isProblem(414);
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
    http.put("/kv/" + key, key).is(201);
    assertThat(http.get("/kv/" + key).is(200).text()).isEqualTo(key);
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
