package io.pekkoraft.internal.admin.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.sharding.PlacementStatus;
import io.pekkoraft.sharding.RecoveryPlan;
import io.pekkoraft.sharding.javadsl.PlacementAdmin;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes that show and control the placement: which nodes have the replicas of each entity
 * group.
 *
 * <pre>
 *   GET  /raft/placement          the replicas and leaders of each node, and the moves
 *   POST /raft/placement/drain    {"node": NAME} moves all replicas of a node to other nodes
 *   POST /raft/placement/undrain  {"node": NAME} lets the node have replicas again
 *   POST /raft/placement/pause    prevents new moves and leadership transfers
 *   POST /raft/placement/resume   ends the pause
 *   POST /raft/placement/declare-lost   {"node": NAME} recreates the replicas of a dead node
 *   POST /raft/placement/recovery-plan  {"lost": [NAME]} returns a plan, and changes nothing
 *   POST /raft/placement/recover        {"lost": [NAME], "plan": ID} carries the plan out
 * </pre>
 *
 * <p>Every other successful response contains the placement. The requested change may not be
 * visible in it yet.
 */
final class PlacementRoute extends AdminDirectives {
  private final EventStoreAdmin store;

  private PlacementRoute(EventStoreAdmin store) {
    this.store = store;
  }

  static Route of(EventStoreAdmin store) {
    return new PlacementRoute(store).route();
  }

  private Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("placement"),
        () ->
            concat(
                pathEnd(
                    () ->
                        get(
                            () ->
                                completeWithFuture(
                                    runAndReturnPlacement(
                                        admin -> CompletableFuture.completedStage(Done.done()))))),
                nodeRoute("drain", PlacementAdmin::drain),
                nodeRoute("undrain", PlacementAdmin::undrain),
                nodeRoute("declare-lost", PlacementAdmin::declareLost),
                requestRoute("recovery-plan", this::plan),
                requestRoute("recover", this::recover),
                clusterRoute("pause", PlacementAdmin::pause),
                clusterRoute("resume", PlacementAdmin::resume)));
  }

  private interface NodeAction {
    CompletionStage<Done> run(PlacementAdmin admin, String node);
  }

  private Route requestRoute(
      String name, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
    return path(
        name,
        () ->
            adminPost(() -> extractRequest(request -> completeWithFuture(handler.apply(request)))));
  }

  private Route nodeRoute(String name, NodeAction action) {
    return requestRoute(
        name,
        request -> {
          var node = JsonBody.of(request, "node").text("node");
          return runAndReturnPlacement(admin -> action.run(admin, node));
        });
  }

  private CompletionStage<HttpResponse> plan(HttpRequest request) {
    var lost = JsonBody.of(request, "lost").texts("lost");
    return run(admin -> admin.planRecovery(lost).thenApply(PlacementRoute::json));
  }

  private CompletionStage<HttpResponse> recover(HttpRequest request) {
    var body = JsonBody.of(request, "lost", "plan");
    return runAndReturnPlacement(admin -> admin.recover(body.texts("lost"), body.text("plan")));
  }

  private Route clusterRoute(String name, Function<PlacementAdmin, CompletionStage<Done>> action) {
    return path(name, () -> adminPost(() -> completeWithFuture(runAndReturnPlacement(action))));
  }

  private CompletionStage<HttpResponse> runAndReturnPlacement(
      Function<PlacementAdmin, CompletionStage<Done>> action) {
    return run(
        admin ->
            action
                .apply(admin)
                .thenCompose(done -> admin.status())
                .thenApply(PlacementRoute::json));
  }

  private CompletionStage<HttpResponse> run(
      Function<PlacementAdmin, CompletionStage<ObjectNode>> action) {
    try {
      return action
          .apply(store.placement())
          .handle(
              (json, failure) -> {
                var cause = Causes.unwrapped(failure);
                if (cause instanceof IllegalArgumentException) {
                  throw new ProblemException(StatusCodes.UNPROCESSABLE_CONTENT, cause.getMessage());
                } else if (cause instanceof IllegalStateException) {
                  throw unavailable(cause);
                } else if (cause != null) {
                  throw new CompletionException(cause);
                }
                return RaftJson.ok(json);
              });
    } catch (IllegalStateException e) {
      throw unavailable(e);
    }
  }

  private static ProblemException unavailable(Throwable cause) {
    return new ProblemException(Problem.unavailable(cause.getMessage()));
  }

  private static ObjectNode json(PlacementStatus placement) {
    var json = RaftJson.object().put("version", placement.version());
    var dataDirs = json.putArray("dataDirs");
    for (var dataDir : placement.dataDirs()) {
      dataDirs
          .addObject()
          .put("node", dataDir.node())
          .put("peer", dataDir.peer())
          .put("state", dataDir.state().name().toLowerCase(Locale.ROOT))
          .put("zone", dataDir.zone().orElse(null))
          .put("replicas", dataDir.replicas())
          .put("leaders", dataDir.leaders());
    }
    ClusterJson.addMoves(json.putArray("moves"), placement.moves());
    placement.withoutQuorum().forEach(json.putArray("withoutQuorum")::add);
    return json.put("paused", placement.paused()).put("balanced", placement.balanced());
  }

  private static ObjectNode json(RecoveryPlan plan) {
    var json = RaftJson.object().put("plan", plan.id());
    plan.lostNodes().forEach(json.putArray("lost")::add);
    var groups = json.putArray("groups");
    for (var group : plan.groups()) {
      var row =
          groups
              .addObject()
              .put("group", group.name())
              .put("node", group.node())
              .put("damaged", group.damaged());
      group
          .last()
          .ifPresent(
              last ->
                  row.put("lastIndex", last.index().value()).put("lastTerm", last.term().value()));
    }
    return json;
  }
}
