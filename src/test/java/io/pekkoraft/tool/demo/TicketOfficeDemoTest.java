package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.HttpTestClient.Response;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.placement.plan.Eviction;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The ticket office demo with all its nodes in the process of the test. */
@Timeout(300)
@FullTier
@FourEventLoops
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
                    Map.of(
                        "pekko-raft.demo.port",
                        0,
                        "pekko-raft.event-store.min-groups",
                        4,
                        "pekko-raft.data-dir",
                        data.toString()))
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

  private static Response getWithRetries(HttpTestClient http, String path) throws Exception {
    return withRetries(() -> http.get(path));
  }

  private static Response withRetries(Supplier<Response> request) throws Exception {
    return awaitValue(request::get, response -> response.status() < 503);
  }

  private static JsonNode node(HttpTestClient http, String id) {
    return StreamSupport.stream(
            http.get("/demo/nodes").is(200).json().get("nodes").spliterator(), false)
        .filter(node -> node.get("id").textValue().equals(id))
        .findFirst()
        .orElseThrow();
  }

  private static String nodeWithMostLeaders(HttpTestClient http) {
    var nodes = http.get("/demo/nodes").is(200).json().get("nodes");
    return StreamSupport.stream(nodes.spliterator(), false)
        .max((a, b) -> a.get("leads").intValue() - b.get("leads").intValue())
        .orElseThrow()
        .get("id")
        .textValue();
  }

  @Test
  @DisplayName(
      "after a kill of the node with the most leaders, the demo measures the outage, and keeps all"
          + " sales, also over its own restart")
  void killNode() throws Exception {
    var demo = start();
    var http = new HttpTestClient(demo.port());
    sell(http, "/shows/hamlet/seats/A1?customer=ann").is(200);
    sell(http, "/shows/hamlet/seats/A2?customer=bob").is(200);
    withRetries(() -> http.delete("/shows/hamlet/seats/A2?customer=bob")).is(200);
    post(http, "/demo/nodes/n1/remove").isProblem(409);
    assertThatThrownBy(this::start).hasStackTraceContaining("in use");

    var victim = nodeWithMostLeaders(http);
    var response = post(http, "/demo/nodes/" + victim + "/kill").is(200).json();
    assertThat(response.get("then").textValue()).contains("quorum");
    post(http, "/demo/nodes/" + victim + "/kill").isProblem(409);
    assertSales(http);

    var other = victim.equals("n1") ? "n2" : "n1";
    var console =
        new HttpTestClient(URI.create(node(http, other).get("console").textValue()).getPort());
    // The shards have not waited for the victim's lease.
    awaitValue(
        () -> console.get("/raft/cluster").text(),
        cluster -> cluster.contains(Eviction.Reason.PROCESS_ENDED.description()));

    post(http, "/demo/nodes/" + victim + "/start").is(204);
    post(http, "/demo/nodes/" + victim + "/start").isProblem(409);
    post(http, "/demo/nodes/n9/start").isProblem(404);
    awaitUntil(
        () ->
            node(http, victim).get("state").textValue().equals("up")
                && node(http, victim).path("withoutLeader").asInt(-1) == 0
                && node(http, victim).get("member").textValue().equals("up"));
    await(demo.stop());
    assertSales(new HttpTestClient(start().port()));
  }

  private static void assertSales(HttpTestClient http) throws Exception {
    sell(http, "/shows/hamlet/seats/A1?customer=eve").is(409);
    awaitValue(() -> sales(http), Map.of("hamlet", "2-1")::equals);
  }

  /** The sales and cancellations of each show, except the shows that measure the outage. */
  private static Map<String, String> sales(HttpTestClient http) throws Exception {
    var sales = new TreeMap<String, String>();
    for (var row : getWithRetries(http, "/sales").is(200).json().get("shows")) {
      var show = row.get("show").textValue();
      sales.put(show, row.get("sold") + "-" + row.get("cancelled"));
    }
    return sales;
  }

  private TicketOfficeNodes startFirstNode() throws Exception {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.data-dir",
                    data.toString(),
                    "pekko-raft.demo.port",
                    0,
                    "pekko-raft.event-store.min-groups",
                    2,
                    "pekko-raft.event-store.regrouping.automatic",
                    false))
            .withFallback(ConfigFactory.load());
    var nodes = new TicketOfficeNodes(config, Runnable::run);
    stopActions.add(nodes::terminate);
    await(nodes.start("n1"));
    return nodes;
  }

  @Test
  @DisplayName("the removal of a node that was killed continues when the node restarts")
  void continuesRemovalAfterRestart() throws Exception {
    var nodes = startFirstNode();
    await(nodes.start("n2"));
    await(nodes.start("n3"));
    await(nodes.add());
    nodes.remove("n4");
    nodes.kill("n4");

    await(nodes.start("n4"));

    awaitUntil(() -> !Files.exists(data.resolve("n4")));
    assertThat(nodes.ids()).containsExactly("n1", "n2", "n3");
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
        new RetryingShows(nodes)
            .<TicketOffice.Reply>ask(
                "hamlet", to -> new Buy("A1", "ann", to), Duration.ofMinutes(1));
    nodes.kill("n1");
    assertThat(sold).isCompletedExceptionally();
    assertThatThrownBy(sold.toCompletableFuture()::get).hasCauseInstanceOf(OutcomeUnknown.class);
  }
}
