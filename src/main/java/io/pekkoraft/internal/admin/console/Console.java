package io.pekkoraft.internal.admin.console;

import io.pekkoraft.RaftSettings;
import io.pekkoraft.internal.admin.http.Problem;
import io.pekkoraft.internal.admin.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The pages of a node: the cluster at {@code /console}, and each group at {@code
 * /dashboard?group=NAME}. Applications use {@code RaftManagement}.
 */
@InternalApi
public final class Console extends AllDirectives {
  private final ActorSystem<?> system;

  /** A group gets its observer when its page is first opened. */
  private final Map<String, Route> eventsByGroup = new ConcurrentHashMap<>();

  private Console(ActorSystem<?> system) {
    this.system = system;
  }

  public static Route of(ActorSystem<?> system) {
    return new Console(system).route();
  }

  /** Redirects the root of a server, or of a path prefix, to the console. */
  public static Route redirectFromRoot() {
    return Directives.pathEndOrSingleSlash(
        () ->
            Directives.extractUri(
                uri ->
                    redirectTo(
                        uri.path().replaceFirst(".*/", "./")
                            + (uri.path().endsWith("/") ? "" : "/")
                            + "console")));
  }

  /** The location is relative, because a proxy may have removed a prefix from the request. */
  private static Route redirectTo(String location) {
    return Directives.get(
        () ->
            Directives.complete(
                HttpResponse.create()
                    .withStatus(StatusCodes.FOUND)
                    .addHeader(RawHeader.create("Location", location))));
  }

  private Route route() {
    var pages = new Pages();
    return concat(
        path("console", () -> get(pages::console)),
        pathPrefix("console", () -> pathSingleSlash(() -> redirectTo("../console"))),
        pages.route(),
        pathPrefixTest(
            PathMatchers.segment("raft").slash("events"),
            () -> parameterOptional("group", this::events)));
  }

  /** Without a name, the first group is shown. */
  private Route events(Optional<String> asked) {
    return ClusterMonitor.get(system).groupNames().stream()
        .filter(name -> asked.orElse(name).equals(name))
        .findFirst()
        .map(name -> eventsByGroup.computeIfAbsent(name, this::observe))
        .orElseGet(
            () ->
                complete(
                    Problem.of(StatusCodes.NOT_FOUND, "This node has no such group.").response()));
  }

  private Route observe(String name) {
    var raft = RaftSettings.create(system);
    var setup =
        new Dashboard.Setup(
            RaftGroup.located(system, name, raft), name, Set.of(), raft, DashboardSettings.DEFAULT);
    return Dashboard.events(system, setup, command -> Optional.empty());
  }
}
