package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three nodes of the shop in one JVM, and uses them over HTTP. */
class ShopTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<ActorTestKit> nodes = new ArrayList<>();
  private final List<Integer> httpPorts = new ArrayList<>();

  @BeforeEach
  void startNodes(@TempDir Path data) throws Exception {
    var ports = List.of(freePort(), freePort(), freePort());
    var seeds = ports.stream().map(port -> "\"pekko://shop@127.0.0.1:" + port + "\"").toList();
    var bindings = new ArrayList<CompletionStage<ServerBinding>>();
    for (var port : ports) {
      var overrides =
          """
          NODE = %d
          pekko.remote.artery.canonical.port = %d
          pekko.cluster { seed-nodes = %s, jmx.enabled = off }
          pekko.cluster { gossip-interval = 200ms, leader-actions-interval = 200ms }
          pekko-raft { data-dir = "%s", http.port = off }
          pekko.coordinated-shutdown.exit-jvm = off
          shop.port = 0
          """
              .formatted(nodes.size() + 1, port, seeds, data.resolve("node-" + port));
      var config =
          ConfigFactory.parseString(overrides).withFallback(ConfigFactory.defaultApplication());
      var node = ActorTestKit.create("shop", ConfigFactory.load(config));
      nodes.add(node);
      bindings.add(Shop.start(node.system()));
    }
    for (var binding : bindings) {
      var bound = binding.toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      httpPorts.add(bound.localAddress().getPort());
    }
  }

  @AfterEach
  void stopNodes() {
    nodes.forEach(node -> ActorTestKit.shutdown(node.system(), PATIENCE));
  }

  @Test
  void stockAndSalesSurviveTheStopOfANode() {
    assertEquals("200 {\"units\":10}", request(0, "POST", "/products/tea/receive/10"));
    assertEquals("200 {\"units\":7}", request(1, "POST", "/products/tea/sell/3"));
    assertEquals("409 {\"error\":\"Only 7 left\"}", request(2, "POST", "/products/tea/sell/8"));

    ActorTestKit.shutdown(nodes.get(0).system(), PATIENCE);

    awaitResponse(1, "/products/tea", "200 {\"units\":7}");
    assertEquals("200 {\"units\":5}", request(2, "POST", "/products/tea/sell/2"));
    awaitResponse(1, "/sales", "200 {\"tea\":5}");
  }

  private void awaitResponse(int node, String path, String expected) {
    nodes
        .get(node)
        .createTestProbe()
        .awaitAssert(
            PATIENCE,
            () -> {
              assertEquals(expected, request(node, "GET", path));
              return null;
            });
  }

  private String request(int node, String method, String path) {
    var uri = URI.create("http://127.0.0.1:" + httpPorts.get(node) + path);
    var request = HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody());
    var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    return response.statusCode() + " " + response.body().strip();
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }
}
