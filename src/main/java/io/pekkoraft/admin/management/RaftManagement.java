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
 * The console ({@code /console}), the admin routes that {@code ctl} uses ({@code /raft}), the
 * health checks ({@code /health}) and the metrics ({@code /metrics}), for all groups and the event
 * store of a node, whenever they start.
 *
 * <pre>{@code
 * RaftManagement.bind(system, "127.0.0.1", 8558); // a server of its own
 * var routes = concat(shopRoutes, pathPrefix("ops", () -> RaftManagement.route(system)));
 * }</pre>
 *
 * <p>Most applications need no code: the setting {@code pekko-raft.http.port} starts a server with
 * the actor system, and Pekko Management serves the routes under {@code /pekko-raft}.
 */
@ApiMayChange
public final class RaftManagement {
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(1);

  private RaftManagement() {}

  /**
   * Starts a server for these routes, which stops with the actor system.
   *
   * @param port 0 for any free port
   * @return fails if the server can't listen
   * @throws IllegalArgumentException if a setting is invalid, or if other machines can reach {@code
   *     host} and {@code pekko-raft.http} has no admin token
   */
  public static CompletionStage<ServerBinding> bind(ActorSystem<?> system, String host, int port) {
    return bind(system, host, port, Console.redirectFromRoot(), NodeRoutes.MAX_BODY_BYTES);
  }

  /**
   * Like {@link #bind(ActorSystem, String, int)}, but the server also has routes of the
   * application. They are tried first, and the admin token does not protect them. The server reads
   * each request body into memory, and sends errors as problem documents (RFC 9457).
   *
   * @param maxBodyBytes the maximum size of a request body; a larger body gets status 413
   */
  public static CompletionStage<ServerBinding> bind(
      ActorSystem<?> system, String host, int port, Route application, long maxBodyBytes) {
    return RaftHttp.bind(
            system, host, port, Directives.concat(application, route(system)), maxBodyBytes)
        .thenApply(binding -> binding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system));
  }

  /**
   * The routes, for a server of the application, under any path prefix. They do not know who can
   * reach that server, so they serve changes, payloads and backups only if there is an admin token.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static Route route(ActorSystem<?> system) {

    return NodeRoutes.of(system, Console.route(), /* readOnly= */ false);
  }
}
