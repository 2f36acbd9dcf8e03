package io.pekkoraft.internal.admin.console;

import io.pekkoraft.internal.admin.http.StaticFiles;
import java.util.List;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The files of the console and the dashboard. All their URLs are relative, so that the pages work
 * under any path prefix.
 */
final class Pages extends AllDirectives {
  private static final List<String> FILES =
      List.of(
          "index.html",
          "dashboard.css",
          "icon.svg",
          "main.js",
          "api.js",
          "stream.js",
          "dom.js",
          "names.js",
          "state.js",
          "ring.js",
          "peers.js",
          "log.js",
          "timeline.js",
          "plots.js",
          "actions.js",
          "events.js",
          "theme.js",
          "console.html",
          "console.css",
          "console.js",
          "cluster.js",
          "traffic.js",
          "entities.js",
          "units.js",
          "vendor-uplot.js",
          "vendor-uplot.css",
          "vendor-uplot-LICENSE.txt");

  private final StaticFiles files = new StaticFiles(Pages.class, FILES);

  /** {@code /dashboard}, and the scripts and styles of both pages. */
  Route route() {
    return concat(
        path("dashboard", () -> get(this::dashboard)),
        path(
            PathMatchers.segment("dashboard").slash(PathMatchers.segment()),
            name -> get(() -> files.file(name))));
  }

  Route dashboard() {
    return files.file("index.html");
  }

  Route console() {
    return files.file("console.html");
  }
}
