package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.dashboard.Dashboard;
import io.pekkoraft.tool.dashboard.FaultInjection;
import java.util.Locale;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The key-value demo, which the {@code demo} command starts by default. It runs three peers of a
 * replicated key-value store in one process. An HTTP server serves the store's API and the
 * dashboard, a web page that shows the peers. The settings are in {@code application.conf}.
 */
public final class Demo {
  static final String GROUP = "kv";

  private static final String BANNER =
      """
      Pekko Raft demo: the peers p1, p2 and p3 replicate a key-value store.
      Their journals are in %s; Ctrl-C stops the demo and keeps the journals.

      Open the dashboard in a browser: {link}

        {url}/kv/{key}            GET, PUT and DELETE; ?expected=VALUE makes a write conditional, ?ttl=30s lets the key expire
        {url}/watch?prefix=       the changes of all keys, as server-sent events; also ?key=
        {url}/raft/status         the leader's status; with ?peer=p2, the status of p2
        {url}/raft/explain        why a peer makes no progress
        {url}/raft/members        the members of the group; POST changes them
        {url}/raft/transfer       POST transfers leadership to another peer
        {url}/demo/peers/p1/stop  POST stops p1; also start, restart, isolate and heal

      Try it, with your own admin token if you have configured one:
        auth="Authorization: Bearer $(cat ~/.pekko-raft/admin-token)"
        curl -i -H "$auth" -X PUT --data-binary 'hello' {url}/kv/greeting
        curl -i -H "$auth" {url}/kv/greeting
      """;

  private Demo() {}

  /**
   * Starts the demo, and returns when the demo accepts requests. The demo keeps running until the
   * process exits.
   *
   * @return the port of the HTTP server
   */
  public static int start(Config config) {
    var system = ActorSystem.create(Behaviors.empty(), "demo", config);
    var launcher = Launcher.ofDemo(system);
    launcher.printEvents(RaftEventPrinter::line);
    return launcher.start(() -> {
      var group = spawnGroup(system);
      launcher.onStop(group::stop);
      return new Launcher.Running(
          route(system, group), String.format(Locale.ROOT, BANNER, launcher.dataDirectory()));
    });
  }

  /** Spawns the three founding peers, and the peers that were added during earlier runs. */
  static RaftGroup spawnGroup(ActorSystem<?> system) {
    var group = RaftGroup.spawn(system, GROUP, PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    for (var peer : PeerStorage.storedPeers(system, GROUP, PeerSettings.create(system))) {
      group.admin().spawnPeer(peer).toCompletableFuture().join();
    }
    return group;
  }

  /** Returns all HTTP routes of the demo. All peers of {@code group} must run in {@code system}. */
  static Route route(ActorSystem<?> system, RaftGroup group) {
    return Directives.concat(
        KeyValueRoute.of(group),
        RaftRoutes.of(group, group.admin()::spawnPeer),
        Dashboard.of(system, group, /* peerControls= */ true, KeyValue::label),
        new PeersRoute(group.admin(), FaultInjection.get(system)).route(),
        RaftManagement.route(system));
  }
}
