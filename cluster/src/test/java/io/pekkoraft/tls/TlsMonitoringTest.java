package io.pekkoraft.tls;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.transport.node.NodeTraffic;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class TlsMonitoringTest {
  @Test
  @DisplayName(
      "the expiry of the certificate is a metric and a warning, and a notice names open ports")
  void reportsExpiryAndOpenPorts(@TempDir Path directory) throws Exception {
    var certificates = Certificates.in(directory, "--days", "3", "--node", "n1=127.0.0.1");
    var settings =
        """
        include classpath("pekko-raft-tls.conf")
        pekko-raft { tls.http = off, monitoring.metrics = micrometer, node.unreachable-after = 10s }
        """;
    var traffic = new NodeTraffic();
    try (var nodes =
        new ConnectedNodes(traffic.setup(), settings + certificates.settings("n1"), "p1", "p2")) {
      for (var id : List.of("p1", "p2")) {
        var system = nodes.system(id);
        RaftGroup.spawn(
            system,
            "sum",
            PeerId.of(id),
            nodes.addresses(),
            SumMachine::new,
            RaftSettings.create(system));
        assertThat(await(ClusterMonitor.get(system).status()).problems(Problem.Kind.NO_MUTUAL_TLS))
            .isEmpty();
      }
      var binding =
          await(RaftManagement.bind(nodes.system("p1"), "127.0.0.1", 0, Directives.reject(), 1024));
      var endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();

      awaitUntil(() -> expiryAt(endpoint) > 0);
      assertThat(
              Duration.between(Instant.now(), Instant.ofEpochSecond(expiryAt(endpoint))).toHours())
          .isEqualTo(71);

      awaitUntil(() ->
          await(ClusterMonitor.get(nodes.system("p1")).status())
              .problems(Problem.Kind.CERTIFICATE_EXPIRING)
              .stream()
              .map(Problem::nodes)
              .toList()
              .equals(List.of(List.of("p1"), List.of("p2"))));
      var admin = RaftGroup.of(nodes.system("p2"), "sum", PeerId.setOf("p1", "p2")).admin();
      awaitUntil(() ->
          await(admin.explain()).get(PeerId.of("p2")).problems().stream()
              .anyMatch(it -> it.kind() == Problem.Kind.CERTIFICATE_EXPIRING));

      traffic.pretendOpenPorts();
      awaitUntil(() ->
          await(ClusterMonitor.get(nodes.system("p1")).status())
              .problems(Problem.Kind.NO_MUTUAL_TLS)
              .stream()
              .anyMatch(it ->
                  it.severity() == Problem.Severity.NOTICE
                      && it.text().contains("No mutual TLS on p1, p2")));
    }
  }

  /** 0 while the metric has no value. */
  private static long expiryAt(String endpoint) throws Exception {
    try (var in = URI.create(endpoint + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("pekko_raft_certificate_expiry_seconds"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }
}
