package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.internal.http.RaftHttp;
import io.pekkoraft.tool.demo.Shows.Variant;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;

/**
 * The ticket office demo, which runs all nodes of a Pekko Cluster in this process. It sells the
 * seats of shows in two variants: with replicated entities, and with plain Pekko Cluster Sharding
 * entities. The HTTP server has its own actor system, which keeps running when a node is killed.
 * The server's settings are in {@code application.conf}, and those of the nodes in {@code
 * ticket-office-demo.conf}.
 */
public final class TicketOfficeDemo {
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(3);

  /**
   * The timeout of each step that waits for all nodes: to start, to become ready, to join the
   * cluster, and to stop.
   */
  private static final int NODES_TIMEOUT_SECONDS = 120;

  private static final Duration WARM_UP_TIMEOUT = Duration.ofSeconds(20);

  private final Config config;
  private final ActorSystem<Void> httpSystem;
  private final TicketOfficeNodes nodes;
  private final OutageMeasurements outageMeasurements;
  private ServerBinding binding;

  private TicketOfficeDemo(Config config) {
    this.config = config;
    this.httpSystem = ActorSystem.create(Behaviors.empty(), "http-server", config);
    this.nodes = createNodes(config, httpSystem);
    this.outageMeasurements = new OutageMeasurements(httpSystem, nodes);
    CoordinatedShutdown.get(httpSystem)
        .addTask(CoordinatedShutdown.PhaseServiceStop(), "stop-nodes", nodes::terminate);
  }

  private static TicketOfficeNodes createNodes(Config config, ActorSystem<Void> httpSystem) {
    try {
      return new TicketOfficeNodes(
          config, httpSystem.dispatchers().lookup(DispatcherSelector.blocking()));
    } catch (RuntimeException e) { // For example because no port is free.
      httpSystem.terminate();
      throw e;
    }
  }

  /**
   * Starts the demo, and returns when it accepts requests. It stops when the process ends.
   *
   * @throws StartupException if the demo can't start; nothing is left running
   */
  public static TicketOfficeDemo start(Config config) throws StartupException {
    var demo = new TicketOfficeDemo(config);
    try {
      demo.start();
      return demo;
    } catch (StartupException | RuntimeException e) {
      demo.stop().toCompletableFuture().orTimeout(NODES_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
      throw e;
    }
  }

  private void start() throws StartupException {
    try {
      awaitAll(nodes.ids().stream().map(nodes::start));
      awaitAll(nodes.running().map(TicketOfficeNode::ready));
      awaitAll(nodes.running().map(TicketOfficeNode::joined));
      outageMeasurements.warmUp(WARM_UP_TIMEOUT).toCompletableFuture().join();
      binding = bind();
    } catch (CompletionException e) {
      throw cannotStart(e.getCause());
    }
    System.out.println(banner());
  }

  private static void awaitAll(Stream<CompletionStage<Done>> stages) {
    CompletableFuture.allOf(
            stages.map(CompletionStage::toCompletableFuture).toArray(CompletableFuture<?>[]::new))
        .orTimeout(NODES_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  private static StartupException cannotStart(Throwable cause) {
    if (cause instanceof TimeoutException) {
      return new StartupException(
          "the nodes were not ready within "
              + NODES_TIMEOUT_SECONDS
              + " s. Check the log for the reason.",
          cause);
    }
    return StartupException.of(cause);
  }

  private ServerBinding bind() throws StartupException {
    var route =
        Directives.concat(
            TicketOfficeRoutes.of(
                httpSystem,
                new RetryingShows(nodes, Variant.REPLICATED),
                Optional.of(new RetryingShows(nodes, Variant.PLAIN)),
                TicketOfficeRoutes.WITH_NODE_CONTROL),
            SalesRoute.of(() -> nodes.running().map(TicketOfficeNode::sales)),
            new NodesRoute(nodes, outageMeasurements).route());
    var serverBinding = Demo.bind(httpSystem, route, TicketOfficeService.MAX_BODY_BYTES);
    serverBinding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, httpSystem);
    return serverBinding;
  }

  private String banner() {
    var url =
        RaftHttp.scheme(httpSystem)
            + "://"
            + config.getString("pekko-raft.demo.host")
            + ":"
            + port();
    return String.format(
        Locale.ROOT,
        """

        The ticket office listens on %1$s
        Its nodes %3$s are in this process. Their data is in %2$s.

          %1$s/                        seats, nodes and outages, in a browser
          %1$s/shows/{show}            the sold seats; POST, DELETE on /seats/{seat}?customer=NAME
          %1$s/plain/shows/{show}      the same shows on plain Pekko Cluster Sharding
          %1$s/sales                   the sales of all shows, from a projection
          %1$s/demo/nodes/n1/kill      POST kills n1, as a crash would; POST n1/start restarts it
          %1$s/demo/nodes              the nodes, each with its own console; POST adds one
          %1$s/demo/outages            how long both variants were unavailable after a kill
        """,
        url,
        Path.of(config.getString("pekko-raft.data-dir")).toAbsolutePath().normalize(),
        nodes.ids());
  }

  /** The port of the HTTP server. */
  public int port() {
    return binding.localAddress().getPort();
  }

  /** Stops the HTTP server and the nodes. The result completes when all have stopped. */
  public CompletionStage<Done> stop() {
    httpSystem.terminate();
    return httpSystem.getWhenTerminated();
  }
}
