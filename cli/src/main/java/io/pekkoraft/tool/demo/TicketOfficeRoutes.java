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
 * The HTTP routes of the ticket office demo, which sells the seats of shows. The {@link ShowsRoute}
 * is at {@code /shows}. The web page is at {@code /}, and its scripts and styles are under {@code
 * /office}. {@code GET /office} returns the {@link Features} that the page should offer.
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
   * The settings with which the web page configures itself.
   *
   * @param shows the names of the shows that the page offers
   * @param nodes true if the page should have buttons that kill and start nodes
   */
  private record Features(List<String> shows, boolean nodes) {}

  /**
   * Creates the routes.
   *
   * @param system the actor system whose setting {@code pekko-raft.client.timeout} limits the time
   *     that a request to read, sell or cancel seats waits for a reply from {@code shows}
   * @param controlsNodes true if the web page should have buttons that kill and start nodes
   */
  TicketOfficeRoutes(ActorSystem<?> system, Shows shows, boolean controlsNodes) {
    this.shows = shows;
    this.timeout = PeerSettings.create(system).client().timeout();
    this.features = new Features(Customers.SHOWS, controlsNodes);
  }

  Route route() {
    return concat(new ShowsRoute(shows, timeout).route(), get(this::page));
  }

  /**
   * Serves the web page. The route also serves the files of the {@link Dashboard} and of the {@link
   * Console}, because the page reuses their scripts and styles.
   */
  private Route page() {
    return concat(
        pathSingleSlash(() -> files.file(INDEX)),
        path("office", () -> complete(RaftJson.ok(features))),
        path(PathMatchers.segment("office").slash(PathMatchers.segment()), files::file),
        Dashboard.files(),
        pathPrefixTest(PathMatchers.segment("console").slash(), () -> console));
  }
}
