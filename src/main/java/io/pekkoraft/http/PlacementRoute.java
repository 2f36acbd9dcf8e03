package io.pekkoraft.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.util.Causes;
import io.pekkoraft.sharding.PlacementStatus;
import io.pekkoraft.sharding.javadsl.PlacementAdmin;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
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
 * </pre>
 *
 * <p>Every successful response contains the placement. The requested change may not be visible in
 * it yet.
 */
public final class PlacementRoute extends AdminDirectives {
  private final RaftSharding sharding;

  private PlacementRoute(RaftSharding sharding) {
    this.sharding = sharding;
  }

  /** Creates the route, which must be bound by {@link RaftHttp}. */
  public static Route of(RaftSharding sharding) {
    return new PlacementRoute(sharding).route();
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
                clusterRoute("pause", PlacementAdmin::pause),
                clusterRoute("resume", PlacementAdmin::resume)));
  }

  private interface NodeAction {
    CompletionStage<Done> run(PlacementAdmin admin, String node);
  }

  private Route nodeRoute(String name, NodeAction action) {
    return path(
        name,
        () ->
            adminPost(
                () ->
                    extractRequest(
                        request -> {
                          var node = JsonBody.of(request, "node").text("node");
                          return completeWithFuture(
                              runAndReturnPlacement(admin -> action.run(admin, node)));
                        })));
  }

  private Route clusterRoute(String name, Function<PlacementAdmin, CompletionStage<Done>> action) {
    return path(name, () -> adminPost(() -> completeWithFuture(runAndReturnPlacement(action))));
  }

  private CompletionStage<HttpResponse> runAndReturnPlacement(
      Function<PlacementAdmin, CompletionStage<Done>> action) {
    try {
      var admin = sharding.placement();
      return action
          .apply(admin)
          .thenCompose(done -> admin.status())
          .handle(
              (status, failure) -> {
                var cause = Causes.unwrapped(failure);
                if (cause instanceof IllegalArgumentException) {
                  throw new ProblemException(StatusCodes.UNPROCESSABLE_CONTENT, cause.getMessage());
                } else if (cause instanceof IllegalStateException) {
                  throw unavailable(cause);
                } else if (cause != null) {
                  throw new CompletionException(cause);
                }
                return RaftJson.ok(json(status));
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
    var stores = json.putArray("stores");
    for (var store : placement.stores()) {
      stores
          .addObject()
          .put("node", store.node())
          .put("peer", store.peer())
          .put("state", store.state().name().toLowerCase(Locale.ROOT))
          .put("zone", store.zone().orElse(null))
          .put("replicas", store.replicas())
          .put("leaders", store.leaders());
    }
    var moves = json.putArray("moves");
    for (var move : placement.moves()) {
      moves
          .addObject()
          .put("group", move.group())
          .put("from", move.from())
          .put("to", move.to())
          .put("progress", Math.round(move.progress() * 100) / 100.0);
    }
    return json.put("paused", placement.paused()).put("balanced", placement.balanced());
  }
}
