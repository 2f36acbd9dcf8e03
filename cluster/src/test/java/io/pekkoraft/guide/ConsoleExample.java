package io.pekkoraft.guide;

import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.pathPrefix;

import io.pekkoraft.admin.management.RaftManagement;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The example of docs/operations/monitoring.md: an application's server that serves the console.
 */
public final class ConsoleExample {
  private ConsoleExample() {}

  public static Route withConsole(ActorSystem<?> system, Route shopRoutes) {
    var management = RaftManagement.route(system); // Create it once, not for each request.
    var route = concat(shopRoutes, pathPrefix("ops", () -> management));
    return route;
  }
}
