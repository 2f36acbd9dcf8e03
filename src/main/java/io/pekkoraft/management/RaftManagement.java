package io.pekkoraft.management;

import io.pekkoraft.internal.admin.console.Console;
import io.pekkoraft.internal.admin.http.NodeRoutes;
import io.pekkoraft.internal.admin.http.RaftHttp;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The console ({@code /console}), the admin routes that {@code ctl} uses ({@code /raft}), the
 * health checks ({@code /health}) and the metrics ({@code /metrics}), for all groups and entities
 * of a node, whenever they start.
 *
 * <p>Most applications need no code: the setting {@code pekko-raft.http.port} starts a server with
 * the actor system, and Pekko Management serves the routes under {@code /pekko-raft}.
 */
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
    var route = Directives.concat(Console.redirectFromRoot(), route(system));
    return RaftHttp.bind(system, host, port, route, NodeRoutes.MAX_BODY_BYTES)
        .thenApply(binding -> binding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system));
  }

  /**
   * The routes, for a server of the application, under any path prefix. Unless {@link RaftHttp}
   * binds that server, its address is unknown to the routes. They then serve changes, payloads and
   * backups only if there is an admin token.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static Route route(ActorSystem<?> system) {
    return route(system, false);
  }

  static Route route(ActorSystem<?> system, boolean readOnly) {
    return NodeRoutes.of(system, Console.route(), readOnly);
  }
}
