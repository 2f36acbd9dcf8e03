package io.pekkoraft.tool.demo;

import static io.pekkoraft.internal.node.http.AdminDirectives.withToken;

import io.pekkoraft.internal.node.http.HttpProblem;
import io.pekkoraft.internal.node.http.RaftJson;
import io.pekkoraft.tool.demo.SalesProjection.Row;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP route {@code GET /sales} of the ticket office demo, which returns the sales per show
 * that the {@link SalesProjection} has counted.
 */
final class SalesRoute {
  private static final int TIMEOUT_SECONDS = 10;

  private SalesRoute() {}

  /**
   * Creates the route.
   *
   * @param projections supplies the {@code SalesProjection} of each node that is running in this
   *     process. The route queries all these nodes and returns the first result, because any node
   *     may be killed during the request
   */
  static Route of(Supplier<Stream<SalesProjection>> projections) {
    return Directives.path(
        "sales",
        () ->
            Directives.get(() ->
                withToken(() -> Directives.completeWithFuture(firstTable(projections.get())))));
  }

  private static CompletionStage<HttpResponse> firstTable(Stream<SalesProjection> projections) {
    var first = new CompletableFuture<List<Row>>();
    projections.forEach(projection ->
        CompletableFuture.completedStage(projection)
            .thenCompose(SalesProjection::table)
            .thenAccept(first::complete));
    var unavailable =
        HttpProblem.unavailable(
            "No node can read the view. Check that a majority of the nodes are running, and try"
                + " again.");
    return first
        .thenApply(rows -> RaftJson.ok(Map.of("shows", rows)))
        .completeOnTimeout(unavailable.response(), TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
