package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The header {@code Idempotency-Key} with a real server and a real group. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class IdempotencyHttpTest {
  private static final String IDEMPOTENCY_KEY = "Idempotency-Key";

  private final ActorTestKit kit =
      ActorTestKit.create("idempotency", ConfigFactory.load("in-memory-long-timeouts.conf"));
  private final AtomicInteger pathCount = new AtomicInteger();
  private RaftGroup group;
  private HttpTestClient http;

  @BeforeAll
  void serve() {
    group =
        RaftGroup.spawn(
            kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), IdempotentKeyValue::new);
    http = HttpTestClient.serve(kit.system(), KeyValueRoute.of(group));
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
      "a repeated request with the same idempotency key gets the first response and has no second"
          + " effect")
  void replayed() {
    var path = newPath();
    var first = http.put(path, "one", IDEMPOTENCY_KEY, "\"put-1\"").is(201);
    http.put(path, "two").is(204);
    assertThat(http.put(path, "one", IDEMPOTENCY_KEY, "put-1").is(201).etag())
        .isEqualTo(first.etag());
    assertThat(http.get(path).text()).isEqualTo("two");
    http.delete(path, IDEMPOTENCY_KEY, "delete-1").is(204);
    http.delete(path, IDEMPOTENCY_KEY, "delete-1").is(204);
    http.delete(path).isProblem(404);
  }

  @Test
  @DisplayName(
      "a refused request that is repeated with the same idempotency key is refused again, even if"
          + " its precondition now holds")
  void refusalReplayed() {
    var path = newPath();
    http.put(path, "one", IDEMPOTENCY_KEY, "cas-1", "If-Match", "*").isProblem(412);
    var etag = http.put(path, "one").is(201).etag();
    http.put(path, "one", IDEMPOTENCY_KEY, "cas-1", "If-Match", "*").isProblem(412);
    http.put(path, "two", IDEMPOTENCY_KEY, "cas-2", "If-Match", etag).is(204);
  }

  @Test
  @DisplayName(
      "a different request that reuses an idempotency key is answered with 422 and has no effect")
  void keyReused() {
    var path = newPath();
    http.put(path, "one", IDEMPOTENCY_KEY, "used").is(201);
    http.put(path, "two", IDEMPOTENCY_KEY, "used").isProblem(422);
    http.put(newPath(), "one", IDEMPOTENCY_KEY, "used").isProblem(422);
    http.put(path, "one", IDEMPOTENCY_KEY, "used", "If-None-Match", "*").isProblem(422);
    http.delete(path, IDEMPOTENCY_KEY, "used").isProblem(422);
    assertThat(http.get(path).text()).isEqualTo("one");
  }

  @Test
  @DisplayName("after a leadership transfer, a repeated request still gets the first response")
  void replayedAfterTransfer() throws Exception {
    var path = newPath();
    var etag = http.put(path, "one", IDEMPOTENCY_KEY, "before").is(201).etag();
    group.admin().transferLeadership().toCompletableFuture().get(20, TimeUnit.SECONDS);
    assertThat(http.put(path, "one", IDEMPOTENCY_KEY, "before").is(201).etag()).isEqualTo(etag);
  }

  @Test
  @DisplayName("concurrent copies of a request take effect once, and all get the same response")
  void concurrentDuplicates() {
    var path = newPath();
    var sent =
        IntStream.range(0, 20)
            .mapToObj(i -> http.putAsync(path, "one", IDEMPOTENCY_KEY, "race"))
            .toList();
    var etags = sent.stream().map(response -> response.join().is(201).etag()).distinct();
    assertThat(etags).hasSize(1);
  }

  @ParameterizedTest
  @DisplayName("a malformed idempotency key is answered with 400, and nothing is written")
  @ValueSource(strings = {"", "\"\"", "two words", "a\"b", "back\\slash", "\"open"})
  void malformed(String value) {
    var path = newPath();
    http.put(path, "x", IDEMPOTENCY_KEY, value).isProblem(400);
    http.delete(path, IDEMPOTENCY_KEY, value).isProblem(400);
    http.get(path).isProblem(404);
  }

  @Test
  @DisplayName("a request may have only one idempotency key, of at most 200 characters")
  void keyLimits() {
    var path = newPath();
    http.put(path, "x", IDEMPOTENCY_KEY, "x".repeat(200)).is(201);
    http.put(path, "x", IDEMPOTENCY_KEY, "x".repeat(201)).isProblem(400);
    http.put(path, "x", IDEMPOTENCY_KEY, "a", IDEMPOTENCY_KEY, "b").isProblem(400);
  }
}
