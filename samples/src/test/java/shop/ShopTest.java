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
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shop as a cluster of one node, and uses it over HTTP. */
class ShopTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private final HttpClient http = HttpClient.newHttpClient();
  @TempDir private Path data;
  private ActorTestKit node;
  private int port;

  private void start(String settings) throws Exception {
    var arteryPort = freePorts();
    var overrides =
        """
        NODE = 1
        shop.port = 0
        pekko-raft { data-dir = "%1$s", placement.replicas = 1, http.port = off }
        pekko {
          remote.artery.canonical.port = %2$d
          management.http.port = %3$d
          management.cluster.bootstrap.contact-point-discovery.required-contact-point-nr = 1
          discovery.config.services.shop.endpoints = [{ host = "127.0.0.1", port = %3$d }]
          coordinated-shutdown.exit-jvm = off
        }
        """
            .formatted(data, arteryPort, arteryPort + 1);
    var config =
        ConfigFactory.parseString(overrides + settings)
            .withFallback(ConfigFactory.defaultApplication());
    node = ActorTestKit.create("shop", ConfigFactory.load(config));
    port = Shop.start(node.system()).toCompletableFuture().join().localAddress().getPort();
  }

  @AfterEach
  void stop() {
    ActorTestKit.shutdown(node.system(), PATIENCE);
  }

  @Test
  void sellsOnlyItsStockAndCountsTheSales() throws Exception {
    start("");
    awaitResponse("/products/tea", "200 {\"units\":0}");

    assertEquals("200 {\"units\":10}", request("POST", "/products/tea/receive/10"));
    assertEquals("200 {\"units\":7}", request("POST", "/products/tea/sell/3"));
    assertEquals("409 {\"error\":\"Only 7 left\"}", request("POST", "/products/tea/sell/8"));
    awaitResponse("/sales", "200 {\"tea\":3}");

    awaitResponse("/products/wine", "200 {\"units\":0}");
    request("POST", "/products/wine/receive/10");
    request("POST", "/products/wine/sell/4");
    var wine = "{\"product\":\"wine\",\"units\":4}";
    awaitResponse("/bestsellers", "200 [" + wine + ",{\"product\":\"tea\",\"units\":3}]");
    assertEquals("200 [" + wine + "]", request("GET", "/bestsellers?at-least=4"));
  }

  @Test
  void refusesRequestsBeyondItsLimit() throws Exception {
    start("shop.max-asks = 0");

    assertEquals(
        "503 {\"error\":\"The shop is overloaded. Try again later.\"}",
        request("POST", "/products/tea/receive/10"));
  }

  private void awaitResponse(String path, String expected) {
    node.createTestProbe()
        .awaitAssert(
            PATIENCE,
            () -> {
              assertEquals(expected, request("GET", path));
              return null;
            });
  }

  private String request(String method, String path) {
    var uri = URI.create("http://127.0.0.1:" + port + path);
    var request = HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody());
    var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    return response.statusCode() + " " + response.body().strip();
  }

  /**
   * Returns a free port for Artery. The next port is free for Pekko Management, and the port 50
   * above it for Pekko Raft's own connections. All three are below the range from which the
   * operating system assigns ports, so no other socket receives one before the node has bound it.
   */
  private static int freePorts() {
    return IntStream.generate(() -> ThreadLocalRandom.current().nextInt(31_000, 32_000))
        .limit(100)
        .filter(port -> isFree(port) && isFree(port + 1) && isFree(port + 50))
        .findFirst()
        .orElseThrow();
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (IOException inUse) {
      return false;
    }
  }
}
