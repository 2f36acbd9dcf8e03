package io.pekkoraft.internal.http;

import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.RecoveryPlan;
import io.pekkoraft.internal.admin.api.ClusterApi.NodeRequest;
import io.pekkoraft.internal.admin.api.ClusterApi.PlanRequest;
import io.pekkoraft.internal.admin.api.ClusterApi.RecoverRequest;
import io.pekkoraft.internal.admin.api.ClusterApi.ReplicasRequest;
import io.pekkoraft.internal.admin.api.ErasureApi;
import io.pekkoraft.internal.admin.api.ErasureApi.ErasureReport;
import io.pekkoraft.internal.admin.api.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.admin.erasure.ClusterErasure;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.store.javadsl.PlacementAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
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
 *   POST /raft/placement/replicas {"replicas": N} changes the number of replicas of all groups
 *   POST /raft/placement/pause    prevents new moves and leadership transfers
 *   POST /raft/placement/resume   ends the pause
 *   POST /raft/placement/declare-lost   {"node": NAME} recreates the replicas of a dead node
 *   POST /raft/placement/recovery-plan  {"lost": [NAME]} returns a plan, and changes nothing
 *   POST /raft/placement/recover        {"lost": [NAME], "plan": ID} carries the plan out
 *   GET  /raft/placement/upgrade        returns the format versions of the cluster and its nodes
 *   POST /raft/placement/finalize       finalizes an upgrade, and returns the format versions
 *   POST /raft/placement/erase          {"id": UUID} all nodes erase deleted data; returns their progress
 *   POST /raft/placement/erasure        {"id": UUID} only returns the progress
 *   POST /raft/placement/release-outvoted  {"node": NAME} lets the node delete its outvoted files
 * </pre>
 *
 * <p>Every other successful response contains the placement. The requested change may not be
 * visible in it yet.
 */
final class PlacementRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  private PlacementRoute(ActorSystem<?> system) {
    this.system = system;
  }

  static Route of(ActorSystem<?> system) {
    return new PlacementRoute(system).route();
  }

  private Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("placement"),
        () ->
            concat(
                pathEnd(() -> get(() -> answer(run(PlacementAdmin::status)))),
                nodeRoute("drain", PlacementAdmin::drain),
                nodeRoute("undrain", PlacementAdmin::undrain),
                nodeRoute("declare-lost", PlacementAdmin::declareLost),
                path("replicas", () -> adminPost(answer(ReplicasRequest.class, this::setReplicas))),
                path("recovery-plan", () -> adminPost(answer(PlanRequest.class, this::plan))),
                path("recover", () -> adminPost(answer(RecoverRequest.class, this::recover))),
                path(
                    "upgrade",
                    () ->
                        get(
                            () ->
                                answer(
                                    withProblems(Node.get(system).placement().upgrade()::status)))),
                path(
                    "finalize",
                    () ->
                        adminPost(
                            () ->
                                answer(
                                    withProblems(
                                        Node.get(system).placement().upgrade()::finalizeUpgrade)))),
                path("erase", () -> adminPost(erasure(ClusterErasure::begin))),
                path("erasure", () -> adminRead(erasure(ClusterErasure::progress))),
                path("release-outvoted", () -> adminPost(answer(NodeRequest.class, this::release))),
                clusterRoute("pause", PlacementAdmin::pause),
                clusterRoute("resume", PlacementAdmin::resume)));
  }

  private Supplier<Route> erasure(
      BiFunction<ClusterErasure, ErasureRequest, CompletionStage<ErasureReport>> action) {
    return answer(
        ErasureRequest.class,
        body -> withProblems(() -> action.apply(Node.get(system).erasure(), body)));
  }

  private Route nodeRoute(
      String name, BiFunction<PlacementAdmin, String, CompletionStage<Done>> action) {
    var handler =
        answer(NodeRequest.class, body -> change(admin -> action.apply(admin, body.node())));
    return path(name, () -> adminPost(handler));
  }

  private Route clusterRoute(String name, Function<PlacementAdmin, CompletionStage<Done>> action) {
    return path(name, () -> adminPost(() -> answer(change(action))));
  }

  private CompletionStage<PlacementStatus> setReplicas(ReplicasRequest request) {
    return change(admin -> admin.setReplicas(request.replicas()));
  }

  private CompletionStage<ErasureApi.Released> release(NodeRequest request) {
    return withProblems(() -> Node.get(system).outvotedFiles().release(request.node()));
  }

  private CompletionStage<RecoveryPlan> plan(PlanRequest request) {
    return run(admin -> admin.planRecovery(request.lost()));
  }

  private CompletionStage<PlacementStatus> recover(RecoverRequest request) {
    return change(admin -> admin.recover(request.lost(), request.plan()));
  }

  private CompletionStage<PlacementStatus> change(
      Function<PlacementAdmin, CompletionStage<Done>> action) {
    return run(admin -> action.apply(admin).thenCompose(done -> admin.status()));
  }

  private <T> CompletionStage<T> run(Function<PlacementAdmin, CompletionStage<T>> action) {
    return withProblems(() -> action.apply(RaftStore.get(system).placement()));
  }

  private static <T> CompletionStage<T> withProblems(Supplier<CompletionStage<T>> action) {
    try {
      return action
          .get()
          .handle(
              (result, failure) -> {
                var cause = Causes.unwrapped(failure);
                if (cause instanceof IllegalArgumentException) {
                  throw new ProblemException(HttpProblem.UNPROCESSABLE_CONTENT, cause.getMessage());
                } else if (cause instanceof IllegalStateException) {
                  throw unavailable(cause);
                } else if (cause != null) {
                  throw new CompletionException(cause);
                }
                return result;
              });
    } catch (IllegalStateException e) {
      throw unavailable(e);
    }
  }

  private static ProblemException unavailable(Throwable cause) {
    return new ProblemException(HttpProblem.unavailable(cause.getMessage()));
  }
}
