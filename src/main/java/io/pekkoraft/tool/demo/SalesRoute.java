package io.pekkoraft.tool.demo;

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

/** {@code GET /sales} returns the view of a {@link SalesProjection}. */
final class SalesRoute {
  private static final int TIMEOUT_SECONDS = 10;

  private SalesRoute() {}

  /**
   * @param projections those of the nodes that run in this process. All are asked, because any may
   *     be killed meanwhile
   */
  static Route of(Supplier<Stream<SalesProjection>> projections) {
    return Directives.path(
        "sales",
        () -> Directives.get(() -> Directives.completeWithFuture(firstTable(projections.get()))));
  }

  private static CompletionStage<HttpResponse> firstTable(Stream<SalesProjection> projections) {
    var first = new CompletableFuture<List<Row>>();
    projections.forEach(
        projection ->
            CompletableFuture.completedStage(projection)
                .thenCompose(SalesProjection::table)
                .thenAccept(first::complete));
    var unavailable =
        HttpProblem.unavailable(
            "No node can read the view. Check that most nodes are running, and try again.");
    return first
        .thenApply(rows -> RaftJson.ok(Map.of("shows", rows)))
        .completeOnTimeout(unavailable.response(), TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
