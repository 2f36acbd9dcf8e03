package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.node.http.AdminDirectives;
import io.pekkoraft.internal.node.http.RaftJson;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes that control the nodes of the ticket office demo, which all run in this process.
 *
 * <ul>
 *   <li>{@code GET /demo/nodes} returns the {@link FailoverMonitor.State}.
 *   <li>{@code POST /demo/nodes/{id}/kill} stops a node as if it had crashed.
 *   <li>{@code POST /demo/nodes/{id}/start} restarts a node with the same address and data.
 * </ul>
 */
final class NodesRoute extends AdminDirectives {
  private final TicketOfficeNodes nodes;
  private final FailoverMonitor monitor;

  NodesRoute(TicketOfficeNodes nodes, FailoverMonitor monitor) {
    this.nodes = nodes;
    this.monitor = monitor;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("demo").slash("nodes"),
        () ->
            concat(
                pathEnd(() -> get(() -> withToken(() -> complete(RaftJson.ok(monitor.state()))))),
                pathPrefix(PathMatchers.segment(), this::node)));
  }

  private Route node(String id) {
    return concat(
        path("kill", () -> adminPost(() -> kill(id))),
        path("start", () -> adminPost(() -> noContent(nodes.start(id)))));
  }

  private Route kill(String id) {
    monitor.kill(id);
    return complete(StatusCodes.NO_CONTENT);
  }
}
