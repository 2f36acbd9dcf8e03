package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.admin.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.HttpTestClient.Response;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The contract of {@code /kv} and {@code /raft/status}, with a real server and a real group. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KeyValueHttpTest {
  private final ActorTestKit kit =
      ActorTestKit.create("kv-http", ConfigFactory.load("in-memory-long-timeouts.conf"));
  private final AtomicInteger pathCount = new AtomicInteger();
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

  private String newPath() {
    return "/kv/key-" + pathCount.incrementAndGet();
  }

  @Test
  @DisplayName(
      "PUT creates (201) or replaces (204) a value, GET returns it with its ETag, and DELETE"
          + " removes it (204)")
  void createReplaceDelete() {
    var path = newPath();
    http.get(path).isProblem(404);
    var created = http.put(path, "one").is(201);
    var replaced = http.put(path, "two").is(204);
    assertThat(created.etag()).matches("\"[1-9][0-9]*\"").isNotEqualTo(replaced.etag());

    var found = http.get(path).is(200);
    assertThat(found.text()).isEqualTo("two");
    assertThat(found.etag()).isEqualTo(replaced.etag());
    assertThat(found.header("Content-Type")).isEqualTo("application/octet-stream");

    assertThat(http.delete(path).is(204).etag()).isNull();
    http.delete(path).isProblem(404);
    http.get(path).isProblem(404);
  }

  @Test
  @DisplayName("the ETag is the log index of the last write")
  void etagIsLogIndex() {
    http.put(newPath(), "x").is(201);
    var before = commitIndex();
    var etag = http.put(newPath(), "x").is(201).etag();
    assertThat(Long.parseLong(etag.replace("\"", "")))
        .isGreaterThan(before)
        .isLessThanOrEqualTo(commitIndex());
  }

  private long commitIndex() {
    return http.get("/raft/status").is(200).json().get("commitIndex").longValue();
  }

  @Test
  @DisplayName("HEAD returns the headers of GET without the value")
  void head() {
    var path = newPath();
    var etag = http.put(path, "value").etag();
    var head = http.send("HEAD", path, BodyPublishers.noBody()).is(200);
    assertThat(head.etag()).isEqualTo(etag);
    assertThat(head.header("Content-Length")).isEqualTo("5");
    assertThat(head.text()).isEmpty();
    http.send("HEAD", newPath(), BodyPublishers.noBody()).is(404);
  }

  @Test
  @DisplayName(
      "If-Match is compare-and-set; a request with an outdated ETag gets 412 and changes nothing")
  void ifMatch() {
    var path = newPath();
    http.put(path, "x", "If-Match", "\"1\"").isProblem(412);
    http.put(path, "x", "If-Match", "*").isProblem(412);
    http.get(path).isProblem(404);
    var first = http.put(path, "one").etag();
    var second = http.put(path, "two", "If-Match", first).is(204).etag();
    http.put(path, "three", "If-Match", first).isProblem(412);
    http.put(path, "three", "If-Match", "W/" + second).isProblem(412);
    http.delete(path, "If-Match", first).isProblem(412);
    assertThat(http.get(path).text()).isEqualTo("two");
    http.get(path, "If-Match", first).isProblem(412);
    http.get(path, "If-Match", second).is(200);
    http.put(path, "three", "If-Match", first + ", \"x\"", "If-Match", second).is(204);
    http.put(path, "four", "If-Match", "*").is(204);
    http.delete(path, "If-Match", http.get(path).etag()).is(204);
    http.delete(path, "If-Match", "*").isProblem(404);
  }

  @Test
  @DisplayName(
      "a write gets 412 if its If-None-Match matches the key's ETag, and succeeds otherwise")
  void writeIfNoneMatch() {
    var path = newPath();
    var etag = http.put(path, "one", "If-None-Match", "*").is(201).etag();
    http.put(path, "two", "If-None-Match", "*").isProblem(412);
    http.put(path, "two", "If-None-Match", "W/" + etag).isProblem(412);
    http.delete(path, "If-None-Match", etag).isProblem(412);
    http.put(path, "two", "If-None-Match", "\"x\"").is(204);
  }

  @Test
  @DisplayName("a GET gets 304 only if its If-None-Match matches the key's ETag")
  void getIfNoneMatch() {
    var path = newPath();
    var etag = http.put(path, "one").is(201).etag();
    for (var known : List.of(etag, "W/" + etag, "\"x\", " + etag, "*")) {
      var unchanged = http.get(path, "If-None-Match", known).is(304);
      assertThat(unchanged.etag()).isEqualTo(etag);
      assertThat(unchanged.text()).isEmpty();
    }
    http.get(path, "If-None-Match", "\"x\"").is(200);
    http.get(newPath(), "If-None-Match", "*").isProblem(404);
  }

  @ParameterizedTest
  @DisplayName("a malformed precondition is answered with 400, and nothing is written")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "If-Match|5",
        "If-Match|\"5",
        "If-Match|*,\"5\"",
        "If-Match|''",
        "If-None-Match|*x",
        "If-None-Match|w/\"5\"",
        "If-None-Match|\"1\" \"2\""
      })
  void malformedPrecondition(String name, String value) {
    var path = newPath();
    http.put(path, "x", name, value).isProblem(400);
    http.get(path).isProblem(404);
    http.put(path, "x");
    http.get(path, name, value).isProblem(400);
    http.delete(path, name, value).isProblem(400);
    http.get(path).is(200);
  }

  @Test
  @DisplayName("when concurrent requests create the same key, exactly one succeeds")
  void createRace() {
    var path = newPath();
    var responses =
        sendConcurrently(24, i -> http.putAsync(path, "from " + i, "If-None-Match", "*"));
    assertThat(responses).filteredOn(response -> response.status() == 201).hasSize(1);
    assertThat(responses).filteredOn(response -> response.status() == 412).hasSize(23);
  }

  @Test
  @DisplayName("when concurrent requests replace the same version, exactly one succeeds")
  void compareAndSetRace() {
    var path = newPath();
    var etag = http.put(path, "0").etag();
    for (var round = 1; round <= 5; round++) {
      var expected = etag;
      var responses =
          sendConcurrently(8, i -> http.putAsync(path, "from " + i, "If-Match", expected));
      var succeeded = responses.stream().filter(response -> response.status() == 204).toList();
      assertThat(succeeded).hasSize(1);
      assertThat(responses).filteredOn(response -> response.status() == 412).hasSize(7);
      etag = http.get(path).etag();
      assertThat(etag).isEqualTo(succeeded.get(0).etag());
    }
  }

  private static List<Response> sendConcurrently(
      int count, IntFunction<CompletableFuture<Response>> request) {
    var sent = new ArrayList<>(IntStream.range(0, count).mapToObj(request).toList());
    return sent.stream().map(CompletableFuture::join).toList();
  }

  @Test
  @DisplayName(
      "/raft/status returns the leader's status, or the status of the peer that the request names")
  void status() {
    http.put(newPath(), "x").is(201);
    var leader = http.get("/raft/status").is(200).json();
    assertThat(leader.fieldNames())
        .toIterable()
        .containsExactlyInAnyOrder(
            "id",
            "group",
            "groupId",
            "role",
            "term",
            "leader",
            "votedFor",
            "commitIndex",
            "lastApplied",
            "firstIndex",
            "lastIndex",
            "configuration",
            "quiescent",
            "incarnationMismatch",
            "peers");
    var id = leader.get("id").textValue();
    assertThat(leader.get("group").textValue()).isEqualTo("kv");
    assertThat(leader.get("role").textValue()).isEqualTo("LEADER");
    assertThat(leader.get("leader").textValue()).isEqualTo(id);
    assertThat(leader.get("peers")).hasSize(2);
    var followerId = leader.get("peers").fieldNames().next();
    assertThat(leader.get("peers").get(followerId).fieldNames())
        .toIterable()
        .containsExactlyInAnyOrder("matchIndex", "nextIndex", "state");

    var follower = http.get("/raft/status?peer=" + followerId).is(200).json();
    assertThat(follower.get("id").textValue()).isEqualTo(followerId);
    assertThat(follower.get("role").textValue()).isEqualTo("FOLLOWER");
    assertThat(follower.has("peers")).isFalse();
    http.get("/raft/status?peer=p4").isProblem(404);
    http.get("/raft/status?peer=").isProblem(404);
  }
}
