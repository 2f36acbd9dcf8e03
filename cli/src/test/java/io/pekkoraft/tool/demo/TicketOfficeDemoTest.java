package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.HttpTestClient.Response;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ticket office demo, with all of its nodes running in the test's JVM. */
@Timeout(300)
@FullTier
class TicketOfficeDemoTest {

  @TempDir private Path data;

  /** The actions that stop the demos after the test. Stopping a demo again has no effect. */
  private final List<Supplier<CompletionStage<Done>>> stopActions = new ArrayList<>();

  @AfterEach
  void stopAll() throws Exception {
    for (var stop : stopActions) {
      await(stop.get());
    }
  }

  private TicketOfficeDemo start() {
    var settings =
        // On a busy machine, a pause must not look like a failed leader.
        ConfigFactory.parseString(
            "pekko-raft { election-timeout { min = 1s, max = 2s }, leadership.disk-timeout = 10s"
                + " }");
    var demo =
        TicketOfficeDemo.start(
            ConfigFactory.parseMap(
                    Map.of("pekko-raft.demo.port", 0, "pekko-raft.data-dir", data.toString()))
                .withFallback(settings)
                .withFallback(ConfigFactory.load()));
    stopActions.add(demo::stop);
    return demo;
  }

  private static Response post(HttpTestClient http, String path) {
    return http.postAsync(path).join();
  }

  /**
   * Sells a seat, with retries. Retrying is safe, because a repeated sale to the same customer has
   * no effect.
   */
  private static Response sell(HttpTestClient http, String path) throws Exception {
    return withRetries(() -> post(http, path));
  }

  private static Response withRetries(Supplier<Response> request) throws Exception {
    return awaitValue(request::get, response -> response.status() < 503);
  }

  @Test
  @DisplayName(
      "the demo keeps all confirmed sales over a kill of all its nodes, and over its own restart")
  void killAllNodes() throws Exception {
    var demo = start();
    var http = new HttpTestClient(demo.port());
    sell(http, "/shows/cats/seats/A1?customer=ann").is(200);
    sell(http, "/shows/cats/seats/A2?customer=bob").is(200);
    withRetries(() -> http.delete("/shows/cats/seats/A2?customer=bob")).is(200);
    post(http, "/demo/nodes/n1/start").isProblem(409);
    post(http, "/demo/nodes/n9/start").isProblem(404);
    assertThatThrownBy(this::start).hasStackTraceContaining("in use");

    var nodes = List.of("/demo/nodes/n1", "/demo/nodes/n2", "/demo/nodes/n3");
    nodes.forEach(node -> post(http, node + "/kill").is(204));
    post(http, "/demo/nodes/n1/kill").isProblem(409);
    http.get("/shows/cats").isProblem(503);
    var confirmed = http.get("/demo/nodes").json().get("confirmed").intValue();
    nodes.forEach(node -> post(http, node + "/start").is(204));

    var audit =
        awaitValue(() -> http.get("/demo/nodes").json().at("/failover/audit"), JsonNode::isObject);
    assertThat(audit.get("checked").intValue()).isGreaterThan(confirmed);
    assertThat(audit.get("missing").intValue()).isZero();
    assertThat(audit.get("soldTwice").intValue()).isZero();

    await(demo.stop());
    var restarted = new HttpTestClient(start().port());
    sell(restarted, "/shows/cats/seats/A1?customer=eve").is(409);
    sell(restarted, "/shows/cats/seats/A3?customer=eve").is(200);
    awaitValue(
        () -> restarted.get("/sales").text(),
        sales -> sales.contains("{\"show\":\"cats\",\"sold\":3,\"cancelled\":1}"));
  }

  private TicketOfficeNodes startFirstNode() throws Exception {
    return startFirstNode(ConfigFactory.load());
  }

  private TicketOfficeNodes startFirstNode(Config application) throws Exception {
    var config =
        ConfigFactory.parseMap(
                Map.of("pekko-raft.data-dir", data.toString(), "pekko-raft.demo.port", 0))
            .withFallback(application);
    var nodes = new TicketOfficeNodes(config, Runnable::run);
    stopActions.add(nodes::terminate);
    await(nodes.start("n1"));
    return nodes;
  }

  @Test
  @DisplayName("a change of the top-level application.conf reaches the nodes of the demo")
  void readsApplicationConf() throws Exception {
    var text = Files.readString(Path.of("application.conf"));
    assertThat(ConfigFactory.parseResources("application.conf"))
        .as("the resource that the demo loads")
        .isEqualTo(ConfigFactory.parseString(text));
    var changed =
        text.replace("number-of-shards = 9", "number-of-shards = 7").replace("1100 KiB", "2 MiB");

    var nodes = startFirstNode(ConfigFactory.load(ConfigFactory.parseString(changed)));

    var config = nodes.requireRunning("n1").system().settings().config();
    assertThat(config.getInt("pekko.cluster.sharding.number-of-shards")).isEqualTo(7);
    assertThat(config.getString("pekko-raft.proposals.max-command-size")).isEqualTo("2 MiB");
  }

  @Test
  @DisplayName("a node that the cluster has removed is restarted")
  void restartsDownedNode() throws Exception {
    var nodes = startFirstNode();
    var removed = nodes.requireRunning("n1");
    // The node joins itself, so that it forms a cluster without waiting for the other nodes.
    removed.cluster().join(nodes.slot("n1").address());
    await(removed.joined());
    removed.cluster().down(nodes.slot("n1").address());
    awaitUntil(() -> nodes.slot("n1").node().filter(node -> node != removed).isPresent());
  }

  @Test
  @DisplayName(
      "the outcome of a command is unknown if its node was killed and no other node is running")
  void allNodesKilled() throws Exception {
    var nodes = startFirstNode();
    var sold =
        new RetryingShows(nodes, new SalesLedger())
            .<TicketOffice.Reply>ask(
                "hamlet", to -> new Buy("A1", "ann", to), Duration.ofMinutes(1));
    nodes.kill("n1");
    assertThatThrownBy(() -> sold.toCompletableFuture().get(1, TimeUnit.MINUTES))
        .hasCauseInstanceOf(TimeoutException.class);
  }
}
