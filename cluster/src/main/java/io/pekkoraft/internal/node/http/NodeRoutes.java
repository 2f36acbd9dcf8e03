package io.pekkoraft.internal.node.http;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.StopVerdict;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.ops.status.StopRules;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Combines the HTTP routes of a node: status, administration, backups, monitoring and the web
 * pages. Applications obtain these routes through {@code RaftManagement}.
 *
 * <p>The Raft groups are looked up again for each request, so they may start after the HTTP server.
 * The {@link NodePlugin} adds further routes.
 */
@InternalApi
public final class NodeRoutes extends AllDirectives {
  /**
   * The maximum size of a request body. The {@link NodePlugin#pathsWithOwnBodyLimit} are exempt.
   */
  public static final long MAX_BODY_BYTES = JsonBody.MAX_BYTES;

  /**
   * The first path segments that these routes handle. Any other path is rejected in Pekko HTTP's
   * sense, so that the server's other routes can handle it.
   */
  private static final Set<String> ROOTS = Set.of("raft", "console", "health", "metrics");

  static final String NO_EVENT_STORE = "This node runs no event store.";

  private final ActorSystem<?> system;
  private final ClusterMonitor monitor;

  private NodeRoutes(ActorSystem<?> system) {
    this.system = system;
    this.monitor = ClusterMonitor.get(system);
  }

  /**
   * Creates the routes of a node. They include their own check of the admin token (see {@link
   * AdminGuard}), error handling and body size limit, so any Pekko HTTP server may bind them.
   *
   * @param pages the routes of the web pages and of the data that the pages load
   * @param readOnly whether to reject all requests for changes
   */
  public static Route of(ActorSystem<?> system, Route pages, boolean readOnly) {
    return new NodeRoutes(system).route(pages, readOnly);
  }

  private Route route(Route pages, boolean readOnly) {
    var routes =
        concat(
            path(PathMatchers.segment("raft").slash("cluster"), this::cluster),
            path(PathMatchers.segment("raft").slash("may-stop"), this::mayStop),
            RaftRoutes.ofAllGroups(system),
            new BackupRoute(system).route(),
            pages,
            new MonitoringRoute(system).route(),
            pathPrefixTest(PathMatchers.segment("raft").slash("placement"), this::placement),
            concat(reject(), NodePlugin.of(system).routes().toArray(Route[]::new)));
    var guard = AdminGuard.onOtherServer(system.settings().config(), readOnly);
    var guarded =
        RaftHttp.withErrorsAndBodyLimit(
            system, new CrossOriginGuard().around(guard.around(routes)), MAX_BODY_BYTES);
    return extractRequest(request ->
        extractUnmatchedPath(path -> {
          if (!ROOTS.contains(path.replaceFirst("^/", "").split("/", -1)[0])) {
            return reject();
          }
          return AdminGuard.guards(request) && !readOnly ? routes : guarded;
        }));
  }

  private Route cluster() {
    return get(() ->
        extractRequest(request ->
            completeWithFuture(monitor.status().thenApply(status -> response(status, request)))));
  }

  private HttpResponse response(ClusterStatus status, HttpRequest request) {
    record Overview(
        @JsonUnwrapped ClusterStatus status, boolean eventStore, AdminGuard.Access access) {}
    var shown = StatusRedaction.of(request).status(status);
    return RaftJson.ok(
            new Overview(shown, monitor.eventGroupCount() > 0, AdminGuard.access(request)))
        .addHeader(RawHeader.create("Cache-Control", "no-store"));
  }

  private Route mayStop() {
    return get(() -> extractRequest(request -> completeWithFuture(verdict(request))));
  }

  private CompletionStage<HttpResponse> verdict(HttpRequest request) {
    var node = request.getUri().query().get("node");
    return monitor
        .freshStatus()
        .thenApply(StatusRedaction.of(request)::status)
        .thenApply(status -> verdict(status, node.orElse(status.self())));
  }

  private static HttpResponse verdict(ClusterStatus status, String node) {
    var names = status.nodes().stream().map(ClusterStatus.Node::name).toList();
    if (!names.contains(node) && !node.equals(status.self())) {
      return HttpProblem.of(
              HttpProblem.UNPROCESSABLE_CONTENT,
              "There is no node " + node + ". Choose one of " + names + ".")
          .response();
    }
    var reason = StopRules.whyNotStop(status, node);
    return RaftJson.ok(new StopVerdict(node, reason.isEmpty(), reason));
  }

  private Route placement() {
    return monitor.placedGroups().isEmpty()
        ? complete(HttpProblem.of(StatusCodes.NOT_FOUND, NO_EVENT_STORE).response())
        : new PlacementRoute(system).route();
  }
}
