package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.tool.demo.TicketOffice.GetShow;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.server.Directives;

/**
 * The ticket office demo, which sells the seats of shows with Pekko Cluster Sharding and stores the
 * sales in the replicated journal. All nodes of the Pekko Cluster run in this process, and the user
 * can kill a node from a web page to watch the failover.
 *
 * <p>The HTTP server has its own actor system, which keeps running when a node is killed. The
 * settings of the server and of the nodes are in {@code application.conf}.
 */
public final class TicketOfficeDemo {

  /**
   * The timeout for each of the three startup steps that wait for the nodes: starting the nodes,
   * waiting for them to join the cluster, and starting the show entities.
   */
  private static final int NODES_TIMEOUT_SECONDS = 120;

  private static final String BANNER =
      """
      The ticket office listens on {url}
      Its nodes %s are in this process. Their data is in %s.

      Open this in a browser, and kill the leader: {link}

      These requests need the admin token, by default from ~/.pekko-raft/admin-token:
        {url}/shows/{show}            the sold seats; POST, DELETE on /seats/{seat}?customer=NAME
        {url}/sales                   the sales of all shows, from a view
        {url}/demo/nodes/n1/kill      POST kills n1, as a crash would; POST n1/start restarts it
        {url}/demo/nodes              the role and the shards of each node, and the last failover
      """;

  private final ActorSystem<Void> httpSystem;
  private final int port;

  private TicketOfficeDemo(Config config) {
    this.httpSystem = ActorSystem.create(Behaviors.empty(), "http-server", config);
    var launcher = Launcher.ofDemo(httpSystem);
    this.port = launcher.start(() -> startNodes(config, launcher));
  }

  /**
   * Starts the demo, and returns when the demo accepts requests. The demo runs until {@link #stop}
   * is called or the process exits. If the nodes fail to start or the HTTP server cannot listen,
   * the server's actor system and the running nodes are terminated.
   */
  public static TicketOfficeDemo start(Config config) {
    return new TicketOfficeDemo(config);
  }

  private Launcher.Running startNodes(Config config, Launcher launcher) {
    var nodes =
        new TicketOfficeNodes(
            config, httpSystem.dispatchers().lookup(DispatcherSelector.blocking()));
    launcher.onStop(nodes::terminate);
    awaitAll(nodes.ids().stream().map(nodes::start));
    awaitAll(nodes.running().map(TicketOfficeNode::joined));
    var ledger = new SalesLedger();
    var shows = new RetryingShows(nodes, ledger);
    var timeout = Duration.ofSeconds(NODES_TIMEOUT_SECONDS);
    awaitAll(Customers.SHOWS.stream().map(show -> shows.ask(show, GetShow::new, timeout)));
    Customers.start(httpSystem, shows);
    return new Launcher.Running(
        Directives.concat(
            new TicketOfficeRoutes(httpSystem, shows, /* controlsNodes= */ true).route(),
            SalesRoute.of(() -> nodes.running().map(TicketOfficeNode::sales)),
            new NodesRoute(nodes, new FailoverMonitor(httpSystem, nodes, ledger)).route()),
        String.format(Locale.ROOT, BANNER, nodes.ids(), launcher.dataDirectory()));
  }

  private static <T> void awaitAll(Stream<CompletionStage<T>> stages) {
    try {
      CompletionStages.all(stages.toList())
          .orTimeout(NODES_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof TimeoutException
          ? new IllegalStateException(
              "the nodes were not ready within "
                  + NODES_TIMEOUT_SECONDS
                  + " s. Check the log for the reason.",
              e)
          : e;
    }
  }

  /** Returns the port on which the HTTP server listens. */
  public int port() {
    return port;
  }

  /**
   * Stops the HTTP server and the nodes. The returned stage completes when the server and all nodes
   * have stopped, or when the coordinated shutdown has timed out waiting for them.
   */
  public CompletionStage<Done> stop() {
    httpSystem.terminate();
    return httpSystem.getWhenTerminated();
  }
}
