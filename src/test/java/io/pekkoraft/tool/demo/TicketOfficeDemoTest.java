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
import io.pekkoraft.LongRun;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.placement.plan.Eviction;
import io.pekkoraft.tool.demo.HttpTestClient.Response;
import io.pekkoraft.tool.demo.Shows.Variant;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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
  private static final int SEATS = 20;

  @TempDir private Path data;

  /** The actions that stop the demos after the test. Stopping a demo again has no effect. */
  private final List<Supplier<CompletionStage<Done>>> stopActions = new ArrayList<>();

  @AfterEach
  void stopAll() throws Exception {
    for (var stop : stopActions) {
      await(stop.get());
    }
  }

  private TicketOfficeDemo start() throws StartupException {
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
                        "pekko-raft.event-store.groups",
                        4,
                        "pekko-raft.data-dir",
                        data.toString()))
                .withFallback(settings)
                .withFallback(ConfigFactory.load()));
    stopActions.add(demo::stop);
    return demo;
  }

  private static String seat(int number) {
    return "" + (char) ('A' + number / 10) + (number % 10 + 1);
  }

  private static String salePath(int seat, String customer) {
    return "/shows/contended/seats/" + seat(seat) + "?customer=" + customer;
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

  private static List<String> nodeIds(HttpTestClient http) {
    return http.get("/demo/nodes").is(200).json().get("nodes").findValuesAsText("id");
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
      "after a kill of the node with the most leaders, no seat is sold twice or lost, and the"
          + " node can restart")
  void killNode() throws Exception {
    var demo = start();
    var http = new HttpTestClient(demo.port());
    sell(http, "/plain/shows/hamlet/seats/A1?customer=ann").is(200);
    sell(http, "/plain/shows/hamlet/seats/A1?customer=bob").is(409);
    sell(http, "/shows/hamlet/seats/A1?customer=ann").is(200);
    var victim = nodeWithMostLeaders(http);

    var before = sendCompetingSales(http, "before");
    var killed = http.postAsync("/demo/nodes/" + victim + "/kill");
    var during = sendCompetingSales(http, "during");
    var response = killed.join().is(200).json();
    assertThat(response.get("then").textValue()).contains("quorum");
    post(http, "/demo/nodes/" + victim + "/kill").isProblem(409);
    requireOneHolderPerSeat(http, before, during);
    assertThat(getWithRetries(http, "/shows/hamlet").is(200).json().at("/taken/A1").textValue())
        .isEqualTo("ann");

    awaitUntil(
        () ->
            http.get("/demo/outages")
                .json()
                .at("/outages/0/replicated/state")
                .asText()
                .equals("ended"));
    var outage = http.get("/demo/outages").json().at("/outages/0");
    assertThat(outage.get("node").textValue()).isEqualTo(victim);
    assertThat(outage.at("/replicated/seconds").doubleValue()).isPositive();
    assertThat(outage.at("/replicated/shows").intValue()).isPositive();
    assertThat(node(http, victim).get("state").textValue()).isEqualTo("down");
    var plain =
        awaitValue(
            () -> http.get("/demo/outages").json().at("/outages/0/plain"),
            json -> json.get("state").asText().equals("ended"));
    assertThat(plain.get("seconds").doubleValue()).isPositive();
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
    post(http, "/demo/nodes/" + other + "/kill").is(200);
    requireOneHolderPerSeat(http, before, sendCompetingSales(http, "after"));
  }

  @Test
  @DisplayName("the table of sales counts each event once while a node is killed")
  void salesStayExact() throws Exception {
    var http = new HttpTestClient(start().port());
    getWithRetries(http, "/sales").is(200); // Starts the projection on all nodes.
    sell(http, "/plain/shows/hamlet/seats/A1?customer=ann").is(200);
    sell(http, "/shows/hamlet/seats/A1?customer=ann").is(200);
    withRetries(() -> http.delete("/shows/hamlet/seats/A1?customer=ann")).is(200);
    var expected = new TreeMap<>(Map.of("plain hamlet", "1-0", "replicated hamlet", "1-1"));

    // The first running node answers, so n2 takes over. Sales go on until after the kill.
    var killed = http.postAsync("/demo/nodes/n1/kill");
    for (int show = 0, afterKill = 0; afterKill < 8; show++) {
      afterKill += killed.isDone() ? 1 : 0;
      sell(http, "/shows/s" + show + "/seats/A1?customer=ann").is(200);
      sell(http, "/shows/s" + show + "/seats/A2?customer=bob").is(200);
      expected.put("replicated s" + show, "2-0");
    }
    killed.join().is(200);
    awaitValue(() -> sales(http), expected::equals);
  }

  /** The sales and cancellations of each show, except the shows that measure the outage. */
  private static Map<String, String> sales(HttpTestClient http) throws Exception {
    var sales = new TreeMap<String, String>();
    for (var row : getWithRetries(http, "/sales").is(200).json().get("shows")) {
      var show = row.get("show").textValue();
      if (!OutageProbe.SHOWS.contains(show)) {
        sales.put(
            row.get("variant").textValue() + " " + show,
            row.get("sold") + "-" + row.get("cancelled"));
      }
    }
    return sales;
  }

  /**
   * Lets three customers try to buy every seat at once. Returns the pending responses by seat and
   * customer.
   */
  private static Map<Integer, Map<String, CompletableFuture<Response>>> sendCompetingSales(
      HttpTestClient http, String round) {
    var responses = new TreeMap<Integer, Map<String, CompletableFuture<Response>>>();
    for (var seat = 0; seat < SEATS; seat++) {
      for (var name : new String[] {"ann", "bob", "eve"}) {
        var customer = name + "-" + round;
        responses
            .computeIfAbsent(seat, none -> new TreeMap<>())
            .put(customer, http.postAsync(salePath(seat, customer)));
      }
    }
    return responses;
  }

  @SafeVarargs
  private static void requireOneHolderPerSeat(
      HttpTestClient http, Map<Integer, Map<String, CompletableFuture<Response>>>... rounds)
      throws Exception {
    var holders = new ArrayList<HashSet<String>>();
    for (var seat = 0; seat < SEATS; seat++) {
      holders.add(new HashSet<>());
    }
    for (var round : rounds) {
      round.forEach(
          (seat, customers) ->
              customers.forEach(
                  (customer, pending) -> {
                    var response = pending.join();
                    assertThat(response.status()).isIn(200, 409, 503, 504);
                    if (response.status() == 200) {
                      holders.get(seat).add(customer);
                    }
                  }));
    }
    var taken = getWithRetries(http, "/shows/contended").is(200).json().get("taken");
    for (var seat = 0; seat < SEATS; seat++) {
      var holder = taken.at("/" + seat(seat)).textValue();
      assertThat(holder).describedAs("the customer of " + seat(seat)).isNotNull();
      assertThat(holders.get(seat))
          .describedAs("the customers to whom %s was sold", seat(seat))
          .isSubsetOf(holder);
    }
  }

  @Test
  @DisplayName(
      "a sold seat is still sold after a second demo has failed to start on the same data, and"
          + " after a restart")
  void seatsSurviveRestart() throws Exception {
    var demo = start();
    var http = new HttpTestClient(demo.port());
    sell(http, "/shows/hamlet/seats/B2?customer=ann").is(200);
    sell(http, "/plain/shows/hamlet/seats/B2?customer=bob").is(200);
    assertThatThrownBy(this::start)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("in use");
    await(demo.stop());

    var restarted = start();
    var httpAfterRestart = new HttpTestClient(restarted.port());
    assertThat(
            getWithRetries(httpAfterRestart, "/shows/hamlet")
                .is(200)
                .json()
                .at("/taken/B2")
                .textValue())
        .isEqualTo("ann");
    assertThat(
            getWithRetries(httpAfterRestart, "/plain/shows/hamlet")
                .is(200)
                .json()
                .at("/taken/B2")
                .textValue())
        .isEqualTo("bob");
    assertThat(sales(httpAfterRestart))
        .isEqualTo(Map.of("plain hamlet", "1-0", "replicated hamlet", "1-0"));
  }

  @Test
  @DisplayName(
      "an added node replaces an initial one while seats are sold, and stays after a restart")
  @LongRun
  void replaceNode() throws Exception {
    var demo = start();
    var http = new HttpTestClient(demo.port());
    var before = sendCompetingSales(http, "before");
    post(http, "/demo/nodes/n1/remove").isProblem(409);
    post(http, "/demo/nodes").is(201);
    post(http, "/demo/nodes/n1/remove").is(202);
    var during = sendCompetingSales(http, "during");
    awaitUntil(() -> !nodeIds(http).contains("n1"));
    post(http, "/demo/nodes/n2/remove").isProblem(409);
    requireOneHolderPerSeat(http, before, during, sendCompetingSales(http, "after"));
    awaitUntil(() -> !Files.exists(data.resolve("n1")));
    await(demo.stop());

    var restarted = start();
    var httpAfterRestart = new HttpTestClient(restarted.port());
    assertThat(nodeIds(httpAfterRestart)).containsExactly("n2", "n3", "n4");
    requireOneHolderPerSeat(httpAfterRestart, before, during);
    var console = URI.create(node(httpAfterRestart, "n4").get("console").textValue());
    var admin = new HttpTestClient(console.getPort());
    assertThat(admin.get("/console").is(200).text()).contains("<html");
    assertThat(admin.get("/raft/placement").is(200).text()).contains("n4");

    for (var count = 4; count <= 6; count++) {
      post(httpAfterRestart, "/demo/nodes").is(201);
    }
    post(httpAfterRestart, "/demo/nodes").isProblem(409);
  }

  private TicketOfficeNodes startFirstNode() throws Exception {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.data-dir",
                    data.toString(),
                    "pekko-raft.demo.port",
                    0,
                    "pekko-raft.event-store.groups",
                    2))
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
        new RetryingShows(nodes, Variant.REPLICATED)
            .<TicketOffice.Reply>ask(
                "hamlet", to -> new Buy("A1", "ann", to), Duration.ofMinutes(1));
    nodes.kill("n1");
    assertThat(sold).isCompletedExceptionally();
    assertThatThrownBy(sold.toCompletableFuture()::get).hasCauseInstanceOf(OutcomeUnknown.class);
  }
}
