package io.pekkoraft.admin.management;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.guide.ConsoleExample;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import io.pekkoraft.tool.demo.KeyValue;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the three ways to serve the web console and the admin routes: on the library's own HTTP
 * port, on another HTTP server of the application, and through Pekko Management.
 */
@FullTier
class RaftManagementTest {
  private static final String TOKEN = "0123456789abcdef0123";
  private static final String SHOWS = "{\"prefix\": \"Show|\"}";

  private final List<ActorTestKit> kits = new ArrayList<>();
  private final HttpClient client =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();

  @AfterEach
  void shutdown() {
    kits.forEach(ActorTestKit::shutdownTestKit);
  }

  private ActorSystem<?> start(String settings) {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString("pekko-raft.event-store.groups = 2\n" + settings)
                .withFallback(ConfigFactory.load("in-memory.conf"))
                .resolve());
    kits.add(kit);
    return kit.system();
  }

  private HttpResponse<String> get(String url) throws Exception {
    return client.send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.ofString());
  }

  private int post(String url, String body, String... headers) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(url)).POST(BodyPublishers.ofString(body));
    return client
        .send(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            BodyHandlers.ofString())
        .statusCode();
  }

  @Test
  @DisplayName("the port alone serves everything, also groups and entities that start later")
  void bySetting() throws Exception {
    var port = FreePorts.next();
    var url = "http://127.0.0.1:" + port;
    var system = start("pekko-raft.http.port = " + port);
    assertThat(get(url + "/").body()).contains("console.js");
    assertThat(get(url + "/raft/cluster").body()).contains("No group has started");
    assertThat(get(url + "/raft/entities/namespaces").statusCode()).isEqualTo(404);
    assertThat(get(url + "/health/alive").statusCode()).isEqualTo(200);

    await(RaftGroup.spawn(system, "kv", PeerId.setOf("p1"), KeyValue::new).admin().members());
    assertThat(Shell.run("ctl", "-e", url, "members").exits(0).out()).contains("p1");
    assertThat(get(url + "/metrics").body()).contains("pekko_raft_");

    RaftStore.get(system).groups();
    assertThat(post(url + "/raft/entities/list", SHOWS)).isEqualTo(401);
    Shell.run("ctl", "-e", url, "entities").exits(0);
    assertThat(Shell.run("ctl", "-e", url, "members").exits(1).err()).contains("--group");
    assertThat(Shell.run("ctl", "-e", url, "remove", "r1", "-g", "events-0").exits(1).err())
        .contains("The placement chooses");
  }

  @Test
  @DisplayName("without the token, no response has a tag, a path or the text of an exception")
  void withoutToken() throws Exception {
    var port = FreePorts.next();
    var url = "http://127.0.0.1:" + port;
    var system =
        start(
            "include \"pekko-raft-persistence\"\npekko-raft.http { port = %d, admin-token = secret-0123456789 }"
                .formatted(port));
    PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
        .eventsByTag("private-ann", Offset.noOffset())
        .run(system);
    var backup =
        new BackupInfoValue("1", Instant.now(), 1, "/private-path", 2, List.of(), List.of());
    await(BackupNode.get(system).announce(backup));
    var problem = Problem.notStarted("It has failed.").withAdvice("See /private-file.");
    Health.get(system).require("test", () -> List.of(problem));

    var cluster = HttpRequest.newBuilder(URI.create(url + "/raft/cluster"));
    var withToken = cluster.header("X-Admin-Token", "secret-0123456789").build();
    awaitValue(
        () -> client.send(withToken, BodyHandlers.ofString()).body(),
        body -> body.contains("events by tag") && body.contains("/private-path"));
    awaitValue(() -> get(url + "/metrics").body(), body -> body.contains("events by tag"));
    for (var path : List.of("/raft/cluster", "/metrics", "/health/ready", "/raft/projections")) {
      assertThat(get(url + path).body()).as(path).doesNotContain("private-");
    }
    assertThat(get(url + "/health/ready").body()).contains("It has failed.");
  }

  @Test
  @DisplayName("the actor system does not start if the port is in use, or open without TLS")
  void refusesToStart() throws Exception {
    try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> start("pekko-raft.http.port = " + other.getLocalPort()))
          .hasMessageContaining("can't listen");
    }
    // No machine has this address (RFC 5737), so even an allowed start opens no port.
    var open = "pekko-raft.http { port = 0, host = 192.0.2.1, admin-token = " + TOKEN + " }";
    assertThatThrownBy(() -> start(open)).hasMessageContaining("pekko-raft.trusted-network = on");
    assertThatThrownBy(() -> start(open + "\npekko-raft.trusted-network = on"))
        .hasMessageContaining("can't listen");
  }

  @Test
  @DisplayName("on another server, the routes keep to their paths, and need a token for payloads")
  void onServerOfApplication() throws Exception {
    var system = start("");
    RaftStore.get(system).groups();
    var route =
        Directives.concat(
            ConsoleExample.withConsole(system, Directives.reject()),
            Directives.complete("the application"));
    var binding = await(Http.get(system).newServerAt("127.0.0.1", 0).bind(route));
    var url = "http://127.0.0.1:" + binding.localAddress().getPort() + "/ops";

    assertThat(get(url + "/console/").body()).contains("console.js");
    assertThat(get(url + "/other").body()).isEqualTo("the application");
    assertThat(post(url + "/raft/entities/list", SHOWS)).isEqualTo(401);
    assertThat(post(url + "/raft/transfer?group=events-0", "{}")).isEqualTo(401);
    assertThat(Shell.run("ctl", "-e", url, "entities").exits(1).err())
        .contains("export PEKKO_RAFT_ADMIN_TOKEN=");
    Shell.run("ctl", "-e", url, "--token", HttpTestClient.localToken(), "entities").exits(0);
  }

  @Test
  @DisplayName("Pekko Management serves the routes, and refuses changes while it is read-only")
  void inPekkoManagement() throws Exception {
    var system =
        start(
            "pekko.management.http { hostname = 127.0.0.1, port = 0, base-path = admin }\n"
                // The tests have Cluster Bootstrap without Pekko Discovery.
                + "pekko.management.http.routes.cluster-bootstrap = null\n"
                + "pekko-raft.http.admin-token = "
                + TOKEN);
    RaftStore.get(system).groups();
    var url = await(PekkoManagement.get(system).start()) + "/pekko-raft";

    assertThat(get(url).body()).contains("console.js");
    assertThat(post(url + "/raft/entities/list", SHOWS)).isEqualTo(401);
    assertThat(post(url + "/raft/entities/list", SHOWS, "X-Admin-Token", TOKEN)).isEqualTo(200);
    assertThat(Shell.run("ctl", "-e", url, "--token", TOKEN, "drop", "old", "--yes").err())
        .contains("route-providers-read-only");
  }
}
