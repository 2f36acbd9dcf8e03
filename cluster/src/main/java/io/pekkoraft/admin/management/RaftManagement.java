package io.pekkoraft.admin.management;

import io.pekkoraft.internal.node.http.NodeRoutes;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.internal.node.http.console.Console;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Provides the HTTP routes for operating a node: the web console ({@code /console}), the admin
 * routes that the command {@code pekko-raft ctl} uses ({@code /raft}), the health checks ({@code
 * /health}) and the metrics ({@code /metrics}). The routes cover the event store (the replicated
 * journal) and all Raft groups of the node, including groups that start later.
 *
 * <pre>{@code
 * RaftManagement.bind(system, "127.0.0.1", 8558); // a server of its own
 * var routes = concat(shopRoutes, pathPrefix("ops", () -> RaftManagement.route(system)));
 * }</pre>
 *
 * Most applications do not need to call this class. The setting {@code pekko-raft.http.port} starts
 * a server together with the actor system, and Pekko Management serves the routes under {@code
 * /pekko-raft}.
 */
@ApiMayChange
public final class RaftManagement {
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(1);

  private RaftManagement() {}

  /**
   * Starts an HTTP server for the management routes. The server stops with the actor system.
   *
   * @param port the port to listen on, or 0 for any free port
   * @return a stage that completes with the server binding, or fails if the server cannot listen on
   *     the address
   * @throws IllegalArgumentException if a setting is invalid, or if {@code host} is not a loopback
   *     address, {@code pekko-raft.tls} does not configure HTTPS, and {@code
   *     pekko-raft.trusted-network} is off
   */
  public static CompletionStage<ServerBinding> bind(ActorSystem<?> system, String host, int port) {
    return bind(system, host, port, Console.redirectFromRoot(), NodeRoutes.MAX_BODY_BYTES);
  }

  /**
   * Starts an HTTP server like {@link #bind(ActorSystem, String, int)} that also serves routes of
   * the application. The application's routes are tried first, and the admin token does not protect
   * them. The server normally reads each request body into memory, and sends errors as problem
   * documents (RFC 9457).
   *
   * @param maxBodyBytes the maximum size of a request body. A request with a larger body is
   *     rejected with status 413. The route {@code /raft/archive/undelete} has its own limit
   */
  public static CompletionStage<ServerBinding> bind(
      ActorSystem<?> system, String host, int port, Route application, long maxBodyBytes) {
    return RaftHttp.bind(
            system, host, port, Directives.concat(application, route(system)), maxBodyBytes)
        .thenApply(binding -> binding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system));
  }

  /**
   * Returns the management routes, which the application can add to its own HTTP server under any
   * path prefix. Changes, backups and the application's data require the admin token. The routes
   * accept the token only over HTTPS or on a loopback address, unless {@code
   * pekko-raft.trusted-network} is on.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static Route route(ActorSystem<?> system) {

    return NodeRoutes.of(system, Console.route(), /* readOnly= */ false);
  }
}
