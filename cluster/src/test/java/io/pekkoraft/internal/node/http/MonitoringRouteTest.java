package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tls.Certificates;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the monitoring routes on the probes port, which needs no client certificate. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class MonitoringRouteTest {
  private static final long MAX_BODY_BYTES = 1024;

  @TempDir static Path directory;

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private final int probesPort = FreePorts.next();

  @BeforeAll
  void serve() {
    var tls = Certificates.in(directory, "--node", "n1=127.0.0.1").settings("n1");
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    tls
                        + ", pekko-raft.http.probes-port = "
                        + probesPort
                        + ", pekko-raft.monitoring.metrics ="
                        + " micrometer")
                .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
    RaftHttp.bind(kit.system(), "127.0.0.1", 0, Directives.complete("secret"), MAX_BODY_BYTES)
        .toCompletableFuture()
        .join();
  }

  private HttpResponse<String> get(String path) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + probesPort + path))
            .timeout(Duration.ofSeconds(20))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
  }

  @Test
  @DisplayName("the health checks and metrics on the probes port reflect the start of a group")
  void healthAndMetrics() throws Exception {
    var json = new ObjectMapper();
    var before = get("/health/ready");
    assertThat(before.statusCode()).isEqualTo(503);
    assertThat(json.readTree(before.body()))
        .isEqualTo(
            json.readTree(
                "{\"status\": \"not ready\", \"peers\": 0, \"problems\": [\"No peer is running on"
                    + " this node.\"]}"));
    assertThat(get("/health/started").statusCode()).isEqualTo(503);
    assertThat(get("/health/alive").statusCode()).isEqualTo(200);

    RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), SumMachine::new)
        .admin()
        .members()
        .toCompletableFuture()
        .get(20, TimeUnit.SECONDS);
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> {
              var ready = get("/health/ready");
              assertThat(ready.statusCode()).isEqualTo(200);
              assertThat(ready.body()).contains("\"peers\":3");
              return null;
            });
    assertThat(get("/health/started").statusCode()).isEqualTo(200);

    var metrics = get("/metrics");
    assertThat(metrics.statusCode()).isEqualTo(200);
    assertThat(metrics.headers().firstValue("Content-Type").orElseThrow())
        .startsWith("text/plain; version=0.0.4");
    assertThat(metrics.body()).contains("pekko_raft_commands_total{group=\"kv\",peer=\"p1\"}");
  }

  @Test
  @DisplayName("the probes port does not serve the routes of the main port")
  void otherRoutes() throws Exception {
    assertThat(get("/").statusCode()).isEqualTo(404);
    assertThat(get("/raft/status").statusCode()).isEqualTo(404);
  }

  @Test
  @DisplayName(
      "if the probes port is in use, binding fails with an error that names the port, and the main"
          + " port is closed")
  void probesPortInUse() {
    var port = FreePorts.next();
    assertThat(RaftHttp.bind(kit.system(), "127.0.0.1", port, Directives.reject(), MAX_BODY_BYTES))
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withMessageContaining("pekko-raft.http.probes-port = " + probesPort);
    assertThatCode(() -> new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close())
        .doesNotThrowAnyException();
  }
}
