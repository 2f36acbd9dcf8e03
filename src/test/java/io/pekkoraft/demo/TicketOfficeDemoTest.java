package io.pekkoraft.demo;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.demo.HttpTestClient.Response;
import io.pekkoraft.demo.Shows.Variant;
import io.pekkoraft.demo.TicketOffice.Buy;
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

@Timeout(300)
class TicketOfficeDemoTest {
  private static final int SEATS = 20;

  @TempDir private Path data;

  /** The actions that stop the demos after the test. Stopping a demo again has no effect. */
  private final List<Supplier<CompletionStage<Done>>> stops = new ArrayList<>();

  @AfterEach
  void stopAll() throws Exception {
    for (var stop : stops) {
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
                        "pekko-raft.sharding.groups",
                        4,
                        "pekko-raft.journal.dir",
                        data.toString()))
                .withFallback(settings)
                .withFallback(ConfigFactory.load()));
    stops.add(demo::stop);
    return demo;
  }

  private static String seat(int number) {
    return "" + (char) ('A' + number / 10) + (number % 10 + 1);
  }

  private static String salePath(int seat, String customer) {
    return "/shows/rush/seats/" + seat(seat) + "?customer=" + customer;
  }

  private static Response post(HttpTestClient office, String path) {
    return office.postAsync(path).join();
  }

  /** A repeated sale to the same customer has no further effect. */
  private static Response sell(HttpTestClient office, String path) throws Exception {
    return withRetries(() -> post(office, path));
  }

  private static Response get(HttpTestClient office, String path) throws Exception {
    return withRetries(() -> office.get(path));
  }

  private static Response withRetries(Supplier<Response> request) throws Exception {
    return awaitValue(request::get, answer -> answer.status() < 503);
  }

  private static JsonNode node(HttpTestClient office, String id) {
    return StreamSupport.stream(
            office.get("/demo/nodes").is(200).json().get("nodes").spliterator(), false)
        .filter(node -> node.get("id").textValue().equals(id))
        .findFirst()
        .orElseThrow();
  }

  private static List<String> ids(HttpTestClient office) {
    return office.get("/demo/nodes").is(200).json().get("nodes").findValuesAsText("id");
  }

  private static String busiest(HttpTestClient office) {
    var nodes = office.get("/demo/nodes").is(200).json().get("nodes");
    return StreamSupport.stream(nodes.spliterator(), false)
        .max((a, b) -> a.get("leads").intValue() - b.get("leads").intValue())
        .orElseThrow()
        .get("id")
        .textValue();
  }

  @Test
  @DisplayName(
      "after a kill of the node with most leaders, no seat is sold twice or lost, and the"
          + " node can restart")
  void killed() throws Exception {
    var demo = start();
    var office = new HttpTestClient(demo.port());
    sell(office, "/plain/shows/hamlet/seats/A1?customer=ann").is(200);
    sell(office, "/plain/shows/hamlet/seats/A1?customer=bob").is(409);
    sell(office, "/shows/hamlet/seats/A1?customer=ann").is(200);
    var victim = busiest(office);

    var before = rush(office, "before");
    var killed = office.postAsync("/demo/nodes/" + victim + "/kill");
    var meanwhile = rush(office, "meanwhile");
    var response = killed.join().is(200).json();
    assertThat(response.get("then").textValue()).contains("majority");
    post(office, "/demo/nodes/" + victim + "/kill").isProblem(409);
    requireOneHolderEach(office, before, meanwhile);
    assertThat(get(office, "/shows/hamlet").is(200).json().at("/taken/A1").textValue())
        .isEqualTo("ann");

    awaitUntil(
        () ->
            office
                .get("/demo/outages")
                .json()
                .at("/outages/0/replicated/state")
                .asText()
                .equals("over"));
    var outage = office.get("/demo/outages").json().at("/outages/0");
    assertThat(outage.get("node").textValue()).isEqualTo(victim);
    assertThat(outage.at("/replicated/seconds").doubleValue()).isLessThan(40);
    assertThat(outage.at("/replicated/shows").intValue()).isPositive();
    assertThat(node(office, victim).get("state").textValue()).isEqualTo("down");

    post(office, "/demo/nodes/" + victim + "/start").is(204);
    post(office, "/demo/nodes/" + victim + "/start").isProblem(409);
    post(office, "/demo/nodes/n9/start").isProblem(404);
    awaitUntil(
        () ->
            node(office, victim).get("state").textValue().equals("up")
                && node(office, victim).get("member").textValue().equals("up"));
    var other = victim.equals("n1") ? "n2" : "n1";
    post(office, "/demo/nodes/" + other + "/kill").is(200);
    requireOneHolderEach(office, before, rush(office, "after"));
  }

  /** Sends a sale of each seat for each of three customers, without waiting for answers. */
  private static Map<Integer, Map<String, CompletableFuture<Response>>> rush(
      HttpTestClient office, String round) {
    var asked = new TreeMap<Integer, Map<String, CompletableFuture<Response>>>();
    for (var seat = 0; seat < SEATS; seat++) {
      for (var name : new String[] {"ann", "bob", "eve"}) {
        var customer = name + "-" + round;
        asked
            .computeIfAbsent(seat, none -> new TreeMap<>())
            .put(customer, office.postAsync(salePath(seat, customer)));
      }
    }
    return asked;
  }

  @SafeVarargs
  private static void requireOneHolderEach(
      HttpTestClient office, Map<Integer, Map<String, CompletableFuture<Response>>>... rushes)
      throws Exception {
    var holders = new ArrayList<HashSet<String>>();
    for (var seat = 0; seat < SEATS; seat++) {
      holders.add(new HashSet<>());
    }
    for (var rush : rushes) {
      rush.forEach(
          (seat, customers) ->
              customers.forEach(
                  (customer, asked) -> {
                    var answer = asked.join();
                    assertThat(answer.status()).isIn(200, 409, 503, 504);
                    if (answer.status() == 200) {
                      holders.get(seat).add(customer);
                    }
                  }));
    }
    var taken = get(office, "/shows/rush").is(200).json().get("taken");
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
      "a sold seat is still sold after a restart, and a second demo with the same data is refused")
  void survives() throws Exception {
    var demo = start();
    var office = new HttpTestClient(demo.port());
    sell(office, "/shows/hamlet/seats/B2?customer=ann").is(200);
    sell(office, "/plain/shows/hamlet/seats/B2?customer=bob").is(200);
    assertThatThrownBy(this::start).isInstanceOf(StartupException.class);
    var console = URI.create(node(office, "n1").get("console").textValue());
    var node = new HttpTestClient(console.getPort());
    assertThat(node.get("/dashboard").is(200).text()).contains("<html");
    assertThat(node.get("/raft/placement").is(200).json().get("stores")).hasSize(3);
    await(demo.stop());

    var again = start();
    var after = new HttpTestClient(again.port());
    assertThat(get(after, "/shows/hamlet").is(200).json().at("/taken/B2").textValue())
        .isEqualTo("ann");
    assertThat(get(after, "/plain/shows/hamlet").is(200).json().at("/taken/B2").textValue())
        .isEqualTo("bob");
  }

  @Test
  @DisplayName(
      "an added node takes its share of the replicas while seats are sold, and exists after a"
          + " restart")
  void added() throws Exception {
    var demo = start();
    var office = new HttpTestClient(demo.port());
    var before = rush(office, "before");
    var added = post(office, "/demo/nodes").is(201).json();
    assertThat(added.get("id").textValue()).isEqualTo("n4");
    var meanwhile = rush(office, "meanwhile");
    // The four entity groups and the placement group have 15 replicas, which four nodes share.
    awaitUntil(() -> node(office, "n4").get("replicas").intValue() >= 3);
    requireOneHolderEach(office, before, meanwhile, rush(office, "after"));
    await(demo.stop());

    var again = start();
    var after = new HttpTestClient(again.port());
    assertThat(node(after, "n4").get("replicas").intValue()).isGreaterThanOrEqualTo(3);
    post(after, "/demo/nodes").is(201);
    post(after, "/demo/nodes").is(201);
    post(after, "/demo/nodes").isProblem(409);
  }

  @Test
  @DisplayName("a founder can be removed while seats are sold, if three other nodes are running")
  void removed() throws Exception {
    var demo = start();
    var office = new HttpTestClient(demo.port());
    var before = rush(office, "before");
    post(office, "/demo/nodes/n1/remove").isProblem(409);
    post(office, "/demo/nodes").is(201);
    post(office, "/demo/nodes/n1/remove").is(202);
    var meanwhile = rush(office, "meanwhile");
    awaitUntil(() -> !ids(office).contains("n1"));
    post(office, "/demo/nodes/n2/remove").isProblem(409);
    requireOneHolderEach(office, before, meanwhile, rush(office, "after"));
    awaitUntil(() -> !Files.exists(data.resolve("n1")));
    await(demo.stop());

    var again = start();
    var after = new HttpTestClient(again.port());
    assertThat(ids(after)).containsExactly("n2", "n3", "n4");
    requireOneHolderEach(after, before, meanwhile);
  }

  private TicketOfficeNodes startFirstNode() throws Exception {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.journal.dir", data.toString()))
            .withFallback(ConfigFactory.load());
    var nodes = new TicketOfficeNodes(config, "jdbc:h2:mem:", Runnable::run);
    stops.add(nodes::terminate);
    await(nodes.start("n1"));
    return nodes;
  }

  @Test
  @DisplayName("a node that the cluster has removed is restarted")
  void removedFromCluster() throws Exception {
    var nodes = startFirstNode();
    var removed = nodes.require("n1");
    removed.cluster().join(nodes.slot("n1").address()); // Without waiting for the other nodes.
    await(removed.joined());
    removed.cluster().down(nodes.slot("n1").address());
    awaitUntil(() -> nodes.slot("n1").node().filter(node -> node != removed).isPresent());
  }

  @Test
  @DisplayName(
      "the outcome of a command is unknown if its node was killed and no other one is running")
  void allNodesKilled() throws Exception {
    var nodes = startFirstNode();
    var sold =
        new TicketOfficeShows(nodes, Variant.REPLICATED)
            .<TicketOffice.Reply>ask(
                "hamlet", to -> new Buy("A1", "ann", to), Duration.ofMinutes(1));
    nodes.kill("n1");
    assertThat(sold).isCompletedExceptionally();
    assertThatThrownBy(sold.toCompletableFuture()::get).hasCauseInstanceOf(OutcomeUnknown.class);
  }
}
