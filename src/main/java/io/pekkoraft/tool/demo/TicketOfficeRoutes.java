package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.http.RaftJson;
import io.pekkoraft.internal.http.StaticFiles;
import io.pekkoraft.tool.demo.Shows.Variant;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes of the ticket office demo: the replicated shows at {@code /shows}, the plain
 * shows at {@code /plain/shows}, and the web page.
 */
final class TicketOfficeRoutes {
  /** The web page has buttons that kill and start nodes. */
  static final boolean WITH_NODE_CONTROL = true;

  static final boolean WITHOUT_NODE_CONTROL = false;

  private TicketOfficeRoutes() {}

  /**
   * @param system the actor system whose {@code pekko-raft.client.timeout} limits each request
   * @param plain the shows of {@link PlainTicketOffice}; empty if they do not run
   */
  static Route of(
      ActorSystem<?> system, Shows replicated, Optional<Shows> plain, boolean nodeControl) {
    var timeout = PeerSettings.create(system).client().timeout();
    var variants = EnumSet.of(Variant.REPLICATED);
    plain.ifPresent(shows -> variants.add(Variant.PLAIN));
    var route =
        Directives.concat(
            ShowsRoute.of(replicated, timeout), TicketOfficePage.of(variants, nodeControl));
    return plain
        .map(shows -> Directives.pathPrefix("plain", () -> ShowsRoute.of(shows, timeout)))
        .map(plainRoute -> Directives.concat(route, plainRoute))
        .orElse(route);
  }

  /**
   * Serves the web page. {@code GET /} returns its HTML, and {@code GET /office/{file}} returns its
   * scripts, styles and images. {@code GET /office} tells the page which variants of shows exist
   * and whether nodes can be controlled.
   */
  static final class TicketOfficePage extends AllDirectives {
    private static final String INDEX = "office.html";

    private static final List<String> FILES =
        List.of(
            INDEX,
            "office.css",
            "office.js",
            "seats.js",
            "nodes.js",
            "outages.js",
            "sales.js",
            "ticket.svg");

    private final StaticFiles files = new StaticFiles(TicketOfficePage.class, FILES);
    private final String features;

    private TicketOfficePage(EnumSet<Variant> variants, boolean nodeControl) {
      var json = RaftJson.object();
      var offered = json.putArray("variants");
      variants.forEach(variant -> offered.add(variant.httpName()));
      features = json.put("nodes", nodeControl).toString();
    }

    static Route of(EnumSet<Variant> variants, boolean nodeControl) {
      return new TicketOfficePage(variants, nodeControl).route();
    }

    private Route route() {
      return get(
          () ->
              concat(
                  pathSingleSlash(() -> files.file(INDEX)),
                  path(
                      "office",
                      () -> complete(HttpEntities.create(ContentTypes.APPLICATION_JSON, features))),
                  path(PathMatchers.segment("office").slash(PathMatchers.segment()), files::file)));
    }
  }
}
