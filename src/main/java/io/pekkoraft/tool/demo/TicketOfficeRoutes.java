package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.node.http.RaftJson;
import io.pekkoraft.internal.node.http.StaticFiles;
import io.pekkoraft.internal.node.http.console.Console;
import io.pekkoraft.tool.dashboard.Dashboard;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes of the ticket office demo: the shows at {@code /shows}, and the web page at
 * {@code /}, with its files under {@code /office}. {@code GET /office} returns the page's {@link
 * Features}.
 */
final class TicketOfficeRoutes extends AllDirectives {
  private static final String INDEX = "office.html";
  private static final List<String> FILES =
      List.of(
          INDEX, "office.css", "office.js", "seats.js", "nodes.js", "failover.js", "history.js");

  private final StaticFiles files = new StaticFiles(TicketOfficeRoutes.class, FILES);
  private final Route console = Console.route();
  private final Shows shows;
  private final Duration timeout;
  private final Features features;

  /**
   * @param nodes whether the page has buttons that kill and start nodes
   */
  private record Features(List<String> shows, boolean nodes) {}

  /**
   * @param system the actor system whose {@code pekko-raft.client.timeout} limits each request
   */
  TicketOfficeRoutes(ActorSystem<?> system, Shows shows, boolean controlsNodes) {
    this.shows = shows;
    this.timeout = PeerSettings.create(system).client().timeout();
    this.features = new Features(Customers.SHOWS, controlsNodes);
  }

  Route route() {
    return concat(new ShowsRoute(shows, timeout).route(), get(this::page));
  }

  /** The page is built from the scripts and styles of the dashboard and the console. */
  private Route page() {
    return concat(
        pathSingleSlash(() -> files.file(INDEX)),
        path("office", () -> complete(RaftJson.ok(features))),
        path(PathMatchers.segment("office").slash(PathMatchers.segment()), files::file),
        Dashboard.files(),
        pathPrefixTest(PathMatchers.segment("console").slash(), () -> console));
  }
}
