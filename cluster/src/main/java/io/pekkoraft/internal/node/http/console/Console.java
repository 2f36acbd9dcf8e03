package io.pekkoraft.internal.node.http.console;

import io.pekkoraft.internal.node.http.StaticFiles;
import java.util.List;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Serves the files of the console at {@code /console}. The console is the web page that shows the
 * nodes, Raft groups and entities of the cluster. All URLs in the page are relative, so it works
 * under any path prefix. Applications obtain this route through {@code RaftManagement}.
 */
@InternalApi
public final class Console extends AllDirectives {
  private static final List<String> FILES =
      List.of(
          "api.js",
          "base.css",
          "cluster.js",
          "console.css",
          "console.html",
          "console.js",
          "controls.js",
          "dom.js",
          "entities.js",
          "group.js",
          "icon.svg",
          "projections.js",
          "theme.js",
          "traffic.js",
          "units.js");

  private final StaticFiles files = new StaticFiles(Console.class, FILES);

  private Console() {}

  public static Route route() {
    return Directives.pathPrefix("console", new Console()::files);
  }

  private Route files() {
    return concat(
        pathEnd(() -> get(() -> files.file("console.html"))),
        pathSingleSlash(() -> redirectTo("../console")),
        path(PathMatchers.segment(), name -> get(() -> files.file(name))));
  }

  /** Returns a route that redirects the root of a server, or of a path prefix, to the console. */
  public static Route redirectFromRoot() {
    return Directives.pathEndOrSingleSlash(() ->
        Directives.extractUri(uri ->
            redirectTo(
                uri.path().replaceFirst(".*/", "./")
                    + (uri.path().endsWith("/") ? "" : "/")
                    + "console")));
  }

  /**
   * Returns a route that redirects GET requests to a relative location. An absolute location could
   * be wrong, because a proxy may have removed a prefix from the request's path.
   */
  private static Route redirectTo(String location) {
    return Directives.get(() ->
        Directives.complete(
            HttpResponse.create()
                .withStatus(StatusCodes.FOUND)
                .addHeader(RawHeader.create("Location", location))));
  }
}
