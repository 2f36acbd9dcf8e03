package io.pekkoraft.internal.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.ops.metrics.PrometheusExposition;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Routes for monitoring: {@code GET /health/ready}, {@code /health/started} and {@code
 * /health/alive} return 200 or 503 with the reasons as JSON. {@code GET /metrics} returns metrics
 * for Prometheus if they are enabled.
 */
final class MonitoringRoute extends AllDirectives {
  private final ActorSystem<?> system;

  MonitoringRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    var health = Health.get(system);
    return concat(
        health("ready", health::ready),
        health("started", health::started),
        health("alive", health::alive),
        path("metrics", () -> get(() -> complete(metrics()))));
  }

  private Route health(String check, Supplier<CompletionStage<HealthReport>> runCheck) {
    return path(
        PathMatchers.segment("health").slash(check),
        () ->
            get(() ->
                extractRequest(request ->
                    completeWithFuture(
                        runCheck
                            .get()
                            .thenApply(
                                report -> response(check, report, StatusRedaction.of(request)))))));
  }

  private static HttpResponse response(
      String check, HealthReport report, StatusRedaction redaction) {
    record Result(String status, int peers, List<String> problems) {}
    var status = report.isHealthy() ? check : "not " + check;
    var problems =
        report.problems().stream().map(redaction::problem).map(Problem::description).toList();
    return RaftJson.ok(new Result(status, report.peers(), problems))
        .withStatus(report.isHealthy() ? StatusCodes.OK : StatusCodes.SERVICE_UNAVAILABLE);
  }

  private HttpResponse metrics() {
    return PrometheusExposition.of(system)
        .map(text ->
            HttpResponse.create()
                .withEntity(
                    HttpEntities.create(
                        ContentTypes.parse(PrometheusExposition.CONTENT_TYPE),
                        text.getBytes(UTF_8))))
        .orElseGet(() ->
            HttpProblem.of(
                    StatusCodes.NOT_FOUND,
                    "Metrics for Prometheus are disabled. Add"
                        + " io.micrometer:micrometer-registry-prometheus. If it is already on"
                        + " the class path, set pekko-raft.monitoring.metrics = micrometer and"
                        + " pekko-raft.metrics.registry = prometheus.")
                .response());
  }
}
