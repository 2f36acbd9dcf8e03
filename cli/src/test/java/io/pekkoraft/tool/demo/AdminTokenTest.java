package io.pekkoraft.tool.demo;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.dashboard.Dashboard;
import io.pekkoraft.tool.dashboard.FaultInjection;
import java.net.http.HttpRequest.BodyPublishers;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class AdminTokenTest {
  private static final String TOKEN = "0123456789abcdef0123";

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          "admin-token",
          ConfigFactory.parseString(
                  "pekko-raft.event-store.groups = 1, pekko-raft.http.admin-token = " + TOKEN)
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  private HttpTestClient http;

  @BeforeAll
  void serve() {
    RaftGroup group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1"), KeyValue::new);
    RaftStore.get(kit.system()).groups();
    var routes =
        Directives.concat(
            KeyValueRoute.of(group),
            RaftRoutes.of(group, group.admin()::spawnPeer),
            RaftManagement.route(kit.system()),
            // The token check precedes any use of the null arguments.
            new NodesRoute(null, null).route(),
            new ShowsRoute(null, null).route(),
            SalesRoute.of(null),
            Dashboard.of(kit.system(), group, false, KeyValue::label),
            new PeersRoute(group.admin(), FaultInjection.get(kit.system())).route());
    http = HttpTestClient.serve(kit.system(), Directives.pathPrefix("orders", () -> routes));
  }

  @ParameterizedTest
  @DisplayName("an admin request needs the token, even if the routes have a path prefix")
  @ValueSource(
      strings = {
        "/raft/transfer",
        "/%72aft/transfer",
        "/raft/snapshot",
        "/raft/skip-entry",
        "/raft/finalize",
        "/raft/members",
        "/raft/placement/drain",
        "/raft/placement/undrain",
        "/raft/placement/replicas",
        "/raft/placement/pause",
        "/raft/placement/resume",
        "/raft/placement/finalize",
        "/raft/placement/erase",
        "/raft/placement/release-outvoted",
        "/raft/placement/erasure",
        "/raft/entities/list",
        "/raft/entities/events",
        "/raft/entities/snapshots",
        "/raft/entities/state",
        "/raft/entities/find",
        "/raft/entities/preview-cleanup",
        "/raft/entities/cleanup",
        "/raft/entities/preview-replacement",
        "/raft/entities/replacement",
        "/raft/projections/status",
        "/raft/projections/pause",
        "/raft/projections/resume",
        "/raft/projections/rebuild",
        "/raft/projections/drop",
        "/raft/projections/rows",
        "/raft/projections/row",
        "/raft/projections/delete-row",
        "/demo/peers/p1/stop",
        "/demo/peers/p1/start",
        "/demo/peers/p1/restart",
        "/demo/peers/p1/isolate",
        "/demo/peers/p1/heal",
        "/demo/nodes/n1/kill",
        "/demo/nodes/n1/start"
      })
  void needsToken(String path) {
    http.send("POST", "/orders" + path, BodyPublishers.ofString("{}")).isProblem(401);
  }

  @ParameterizedTest
  @DisplayName("the demos neither change nor show their data without the token")
  @CsvSource({
    "PUT, /kv/x",
    "DELETE, /kv/x",
    "GET, /kv/x",
    "GET, /keys",
    "HEAD, /watch?prefix=",
    "HEAD, /raft/events",
    "GET, /shows/hamlet",
    "HEAD, /shows/hamlet/events",
    "POST, /shows/hamlet/seats/A1?customer=ann",
    "DELETE, /shows/hamlet/seats/A1?customer=ann",
    "GET, /sales",
    "GET, /demo/nodes"
  })
  void dataNeedsToken(String method, String path) {
    http.send(method, "/orders" + path, BodyPublishers.noBody()).is(401);
  }

  @Test
  @DisplayName("the status needs no token")
  void statusNeedsNoToken() throws Exception {
    assertThat(awaitValue(() -> http.get("/orders/raft/status"), it -> it.status() == 200).text())
        .contains("p1");
  }

  @Test
  @DisplayName("an admin request with the token is accepted")
  void acceptsToken() {
    http.putWithRetries("/orders/kv/in-the-snapshot", "1", "X-Admin-Token", TOKEN);

    http.send(
            "POST",
            "/orders/raft/snapshot",
            BodyPublishers.noBody(),
            "Authorization",
            "Bearer " + TOKEN)
        .is(200);
  }
}
