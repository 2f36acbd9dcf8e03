package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.WalException;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.http.RaftHttp;
import io.pekkoraft.internal.http.RaftRoutes;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.dashboard.Dashboard;
import io.pekkoraft.tool.dashboard.FaultInjection;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Three peers of a key-value store in one process, each with its own journal, and an HTTP server.
 * The settings are in {@code application.conf}.
 */
public final class Demo {
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(3);
  private static final String GROUP = "kv";

  private final Config config;
  private final ActorSystem<Void> system;

  private Demo(Config config) {
    this.config = config;
    this.system = ActorSystem.create(Behaviors.empty(), "demo", config);
  }

  /**
   * Starts the demo, and returns when it accepts requests. The demo runs until the process ends.
   *
   * @throws StartupException when the journal can't be opened or the HTTP server can't listen; the
   *     actor system is then terminated
   */
  public static void start(Config config) throws StartupException {
    new Demo(config).start();
  }

  /** Starts the HTTP server last, so that the peers exist when the first request arrives. */
  private void start() throws StartupException {
    try {
      var console =
          system.systemActorOf(
              RaftEventPrinter.create(
                  System.out::println, event -> Optional.of(RaftEventPrinter.line(event))),
              "console",
              Props.empty());
      var group = spawn();
      var binding =
          bind(system, DemoRoutes.of(system, GROUP, group), KeyValueRoute.MAX_VALUE_BYTES);
      registerShutdown(binding, group);
      System.out.println(
          Banner.of(RaftHttp.scheme(system), binding.localAddress(), dataDirectory()));
      console.tell(new RaftEventPrinter.Begin());
    } catch (StartupException | RuntimeException e) {
      NodeProcess.stopNow(system);
      throw e;
    }
  }

  private RaftGroup spawn() throws StartupException {
    try {
      return RaftGroup.spawn(system, GROUP, PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
    } catch (WalException.NotOpened | WalException.Damaged e) {
      throw new StartupException(e.getMessage() + ".", e);
    }
  }

  private Path dataDirectory() {
    return Path.of(config.getString("pekko-raft.data-dir")).toAbsolutePath().normalize();
  }

  /** Starts the HTTP server of a demo, with the host and port in {@code pekko-raft.demo}. */
  static ServerBinding bind(ActorSystem<?> system, Route route, long maxBodyBytes)
      throws StartupException {
    var demo = system.settings().config().getConfig("pekko-raft.demo");
    var host = demo.getString("host");
    var port = demo.getInt("port");
    try {
      return RaftHttp.bind(system, host, port, route, maxBodyBytes).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw StartupException.ofBindFailure(
          "it can't listen on "
              + host
              + ":"
              + port
              + " ("
              + StartupException.reason(e)
              + "). Choose another address with --host or --port (PEKKO_RAFT_HOST,"
              + " PEKKO_RAFT_PORT), or stop the program that uses the port.",
          e);
    }
  }

  /** Registers the order of the shutdown: the HTTP server stops first, then the peers. */
  private void registerShutdown(ServerBinding binding, RaftGroup group) {
    binding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system);
    CoordinatedShutdown.get(system)
        .addTask(CoordinatedShutdown.PhaseServiceStop(), "stop-peers", group::stop);
  }

  static final class Banner {
    private Banner() {}

    static String of(String scheme, InetSocketAddress address, Path data) {
      return String.format(
          Locale.ROOT,
          """

          Pekko Raft demo: the peers p1, p2 and p3 replicate a key-value store.
          Their journals are in %2$s; Ctrl-C stops the demo and keeps the journals.

            %1$s/                    the dashboard, in a browser
            %1$s/kv/{key}            GET and PUT; with ?expected=VALUE, PUT is a compare-and-set
            %1$s/raft/status         the leader's status; with ?peer=p2, the status of p2
            %1$s/raft/explain        why a peer makes no progress
            %1$s/raft/members        the members of the group; POST changes them
            %1$s/raft/transfer       POST transfers leadership to another peer
            %1$s/demo/peers/p1/stop  POST stops p1; also start, restart, isolate and heal

          Try it:

            curl -i -X PUT --data-binary 'hello' %1$s/kv/greeting
            curl -i %1$s/kv/greeting
          """,
          url(scheme, address),
          data);
    }

    private static String url(String scheme, InetSocketAddress address) {
      var host = address.getAddress().getHostAddress();
      var literal = address.getAddress() instanceof Inet6Address ? "[" + host + "]" : host;
      return scheme + "://" + literal + ":" + address.getPort();
    }
  }

  static final class DemoRoutes {
    private DemoRoutes() {}

    /**
     * @param name the name of {@code group}, whose peers all run in {@code system}
     */
    static Route of(ActorSystem<?> system, String name, RaftGroup group) {
      return Directives.concat(
          KeyValueRoute.of(group),
          RaftRoutes.of(group, group.admin()::spawnPeer),
          Dashboard.of(system, group, /* peerControls= */ true, KeyValue::label),
          new PeersRoute(group.admin(), name, FaultInjection.get(system)).route(),
          RaftManagement.route(system));
    }
  }
}
