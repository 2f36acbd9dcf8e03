package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.tool.demo.SalesLedger.Audit;
import io.pekkoraft.tool.demo.SalesLedger.Sale;
import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class TicketOfficeHttpTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.load(
              ConfigFactory.parseString(
"""
include "pekko-raft"
include "pekko-raft-test"
include "long-timeouts"
""")));

  private final HttpClient client = HttpClient.newHttpClient();
  private ServerBinding binding;

  @BeforeAll
  void bind() throws Exception {

    binding =
        RaftHttp.bind(
                kit.system(),
                "127.0.0.1",
                0,
                new TicketOfficeRoutes(kit.system(), Shows.start(kit.system()), false).route(),
                1024)
            .toCompletableFuture()
            .get(20, TimeUnit.SECONDS);
  }

  private HttpRequest.Builder requestTo(String path) {
    return HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + binding.localAddress().getPort() + path))
        .header("X-Admin-Token", HttpTestClient.localToken())
        .timeout(Duration.ofSeconds(20));
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    return client.send(
        requestTo(path).method(method, BodyPublishers.noBody()).build(), BodyHandlers.ofString());
  }

  @Test
  @DisplayName("a seat can be sold once, and again after its customer has cancelled it")
  void sells() throws Exception {
    var seat = "/shows/hamlet/seats/A1?customer=";
    assertThat(send("POST", seat + "ann").statusCode()).isEqualTo(200);
    assertThat(send("POST", seat + "ann").statusCode()).isEqualTo(200);
    var refused = send("POST", seat + "bob");
    assertThat(refused.statusCode()).isEqualTo(409);
    assertThat(refused.body()).isEqualTo("{\"seat\":\"A1\",\"customer\":\"ann\"}");
    assertThat(send("DELETE", seat + "bob").statusCode()).isEqualTo(409);
    assertThat(send("GET", "/shows/hamlet").body())
        .isEqualTo("{\"show\":\"hamlet\",\"taken\":{\"A1\":\"ann\"}}");
    assertThat(send("DELETE", seat + "ann").statusCode()).isEqualTo(200);
    assertThat(send("POST", seat + "bob").statusCode()).isEqualTo(200);
  }

  @Test
  @DisplayName("an audit reports a confirmed sale that the journal lacks, but no cancelled one")
  void auditFindsMissingSale() throws Exception {
    send("POST", "/shows/audited/seats/A1?customer=ann");
    send("DELETE", "/shows/audited/seats/A1?customer=ann");
    send("POST", "/shows/audited/seats/A1?customer=bob");
    var ledger = new SalesLedger();
    for (var customer : List.of("ann", "bob", "eve")) {
      ledger.confirm(new Sale("audited", "A1", customer), 0, 0);
    }

    var audit = ledger.audit(new SalesProjection(kit.system())::storedEvents, kit.system());

    assertThat(await(audit)).isEqualTo(new Audit(3, 1, 0));
  }

  @Test
  @DisplayName("an audit reports a seat that was sold twice")
  void auditFindsDoubleSale() throws Exception {
    List<Pair<String, Event>> journal =
        List.of(
            Pair.create("hamlet", new SeatSold("A1", "ann")),
            Pair.create("lear", new SeatSold("A1", "ann")),
            Pair.create("hamlet", new SeatSold("A1", "bob")));

    var audit = new SalesLedger().audit(() -> Source.from(journal), kit.system());

    assertThat(await(audit)).isEqualTo(new Audit(0, 0, 1));
  }

  @Test
  @DisplayName("an invalid seat or name is rejected with a message that describes valid ones")
  void rejectsInvalidNames() throws Exception {
    var noSeat = send("POST", "/shows/hamlet/seats/Z9?customer=ann");
    assertThat(noSeat.statusCode()).isEqualTo(404);
    assertThat(noSeat.body()).contains("The seats are A1 to J10.");
    var noCustomer = send("POST", "/shows/hamlet/seats/A2");
    assertThat(noCustomer.statusCode()).isEqualTo(400);
    assertThat(noCustomer.body()).contains("The name of the customer must have 1 to 64");
    var longShow = send("POST", "/shows/" + "x".repeat(65) + "/seats/A2?customer=ann");
    assertThat(longShow.statusCode()).isEqualTo(400);
    assertThat(longShow.body()).contains("The name of the show must have 1 to 64");
  }

  @Test
  @DisplayName("the server delivers the page and its files")
  void page() throws Exception {
    assertThat(send("GET", "/").body()).contains("Ticket office");
    assertThat(send("GET", "/office/office.js").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/dashboard/timeline.js").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/console/base.css").statusCode()).isEqualTo(200);
    assertThat(send("GET", "/office/other.js").statusCode()).isEqualTo(404);
  }

  @Test
  @DisplayName("a server of a single node offers no control of nodes")
  void withoutOptionalRoutes() throws Exception {
    assertThat(send("GET", "/office").body()).contains("\"nodes\":false");
    assertThat(send("GET", "/demo/nodes").statusCode()).isEqualTo(404);
  }

  @Test
  @DisplayName("when customers buy the same seat concurrently, exactly one gets it")
  void concurrentSales() throws Exception {
    var responses = new ArrayList<CompletableFuture<HttpResponse<String>>>();
    for (var i = 0; i < 30; i++) {
      responses.add(
          client.sendAsync(
              requestTo("/shows/contended/seats/B2?customer=c" + i)
                  .POST(BodyPublishers.noBody())
                  .build(),
              BodyHandlers.ofString()));
    }
    var sold = 0;
    for (var response : responses) {
      var status = response.get(20, TimeUnit.SECONDS).statusCode();
      assertThat(status).isIn(200, 409);
      sold += status == 200 ? 1 : 0;
    }
    assertThat(sold).isEqualTo(1);
  }

  @Test
  @DisplayName("a client of the event stream receives the customer of a sold seat")
  void streamsSales() throws Exception {
    var response =
        client.send(requestTo("/shows/live/events").GET().build(), BodyHandlers.ofInputStream());
    try (var lines =
        new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
      assertThat(lines.readLine()).contains("\"taken\":{}");
      send("POST", "/shows/live/seats/C3?customer=ann");
      var next = lines.readLine();
      while (!next.startsWith("data:") || next.equals("data:")) {
        next = lines.readLine();
      }
      assertThat(next).contains("\"C3\":\"ann\"");
    }
  }
}
