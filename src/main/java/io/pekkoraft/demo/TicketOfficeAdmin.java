package io.pekkoraft.demo;

import io.pekkoraft.dashboard.Dashboard;
import io.pekkoraft.http.EntitiesRoute;
import io.pekkoraft.http.PlacementRoute;
import io.pekkoraft.http.RaftHttp;
import io.pekkoraft.http.RaftRoutes;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes for administering a node of the ticket office demo: {@code /dashboard} and the
 * routes below {@code /raft}. The dashboard displays the first Raft group of the entities in
 * detail, and all groups in a heat map.
 */
final class TicketOfficeAdmin {
  private TicketOfficeAdmin() {}

  /**
   * @param system the actor system in which the ticket office was started
   */
  static Route of(ActorSystem<?> system) {
    var sharding = RaftSharding.get(system);
    var firstGroup = sharding.groups().get(0);
    var groupName = RaftSharding.groupName(0);
    return Directives.concat(
        RaftRoutes.of(sharding.groups()),
        PlacementRoute.of(sharding),
        EntitiesRoute.of(sharding),
        Dashboard.of(system, groupName, firstGroup, Set.of(), command -> Optional.empty()));
  }

  /**
   * Starts an HTTP server for these routes.
   *
   * @param port the preferred port; if the server can't use it, a free port is chosen
   * @return completes with the URL when the server accepts requests
   */
  static CompletionStage<String> serve(ActorSystem<?> system, String host, int port) {
    var route = of(system);
    return bind(system, host, port, route)
        .exceptionallyCompose(bindFailure -> bind(system, host, 0, route))
        .thenApply(
            binding ->
                RaftHttp.scheme(system) + "://" + host + ":" + binding.localAddress().getPort());
  }

  private static CompletionStage<ServerBinding> bind(
      ActorSystem<?> system, String host, int port, Route route) {
    return RaftHttp.bind(system, host, port, route, TicketOfficeService.MAX_BODY_BYTES);
  }
}
