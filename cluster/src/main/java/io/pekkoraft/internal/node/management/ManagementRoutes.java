package io.pekkoraft.internal.node.management;

import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.node.http.NodeRoutes;
import io.pekkoraft.internal.node.http.console.Console;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.management.javadsl.ManagementRouteProvider;
import org.apache.pekko.management.javadsl.ManagementRouteProviderSettings;

/**
 * Adds the routes of {@link RaftManagement#route} to Pekko Management's server, under the path
 * {@code /pekko-raft}. This provider is registered in {@code reference.conf}.
 */
public final class ManagementRoutes implements ManagementRouteProvider {
  private final ActorSystem<?> system;

  public ManagementRoutes(ExtendedActorSystem system) {
    this.system = Adapter.toTyped(system);
  }

  @Override
  public Route routes(ManagementRouteProviderSettings settings) {
    var route =
        Directives.concat(
            Console.redirectFromRoot(),
            NodeRoutes.of(system, Console.route(), settings.readOnly()));
    return Directives.pathPrefix("pekko-raft", () -> route);
  }
}
