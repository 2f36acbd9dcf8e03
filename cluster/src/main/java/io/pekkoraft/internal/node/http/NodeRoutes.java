package io.pekkoraft.internal.node.http;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.StopVerdict;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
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
 * <p>The Raft groups and the event store (the replicated journal) are looked up again for each
 * request, so they may start after the HTTP server.
 */
@InternalApi
public final class NodeRoutes extends AllDirectives {
  /**
   * The maximum size of a request body. The route {@code /raft/archive/undelete} is exempt, and has
   * a larger limit.
   */
  public static final long MAX_BODY_BYTES = JsonBody.MAX_BYTES;

  /**
   * The first path segments that these routes handle. Any other path is rejected in Pekko HTTP's
   * sense, so that the server's other routes can handle it.
   */
  private static final Set<String> ROOTS = Set.of("raft", "console", "health", "metrics");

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
            new ArchiveRoute(system).route(),
            pages,
            new MonitoringRoute(system).route(),
            pathPrefixTest(PathMatchers.segment("raft").slash("export"), this::eventStore),
            pathPrefixTest(PathMatchers.segment("raft").slash("placement"), this::placement),
            pathPrefixTest(PathMatchers.segment("raft").slash("entities"), this::eventStore),
            pathPrefixTest(PathMatchers.segment("raft").slash("projections"), this::eventStore));
    var guard = AdminGuard.onOtherServer(system.settings().config(), readOnly);
    var guarded =
        RaftHttp.withErrorsAndBodyLimit(
            new CrossOriginGuard().around(guard.around(routes)), MAX_BODY_BYTES);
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
    return RaftJson.ok(new Overview(shown, monitor.hasEventStore(), AdminGuard.access(request)))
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
    return monitor.placedGroups().isEmpty() ? noEventStore() : new PlacementRoute(system).route();
  }

  private Route noEventStore() {
    var text =
        IncludedConfigs.isWithoutJournal(system.settings().config())
            ? IncludedConfigs.NO_JOURNAL
            : "This node runs no event store.";
    return complete(HttpProblem.of(StatusCodes.NOT_FOUND, text).response());
  }

  /**
   * Returns the routes that use the event store, or a route that responds with status 404 if this
   * node runs no event store. The check must come first, because creating the routes would start
   * the event store in an application that does not use it.
   */
  private Route eventStore() {
    if (!monitor.hasEventStore()) {
      return noEventStore();
    }
    return concat(
        new ExportRoute(system).route(),
        new EntitiesRoute(system).route(),
        new RepairRoute(system).route(),
        new ProjectionsRoute(system).route());
  }
}
