package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.cluster.placement.FormatUpgrade;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.adminapi.ClusterApi;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.NodeRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.PlanRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.RecoverRequest;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ReplicasRequest;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes that show and control the placement, which is the assignment of the replicas of
 * Raft groups to cluster nodes. Most routes delegate to {@link PlacementAdmin}. The routes for
 * upgrades are also here. A format version is a single number that covers all formats in which the
 * library stores and sends data. To finalize an upgrade is to activate the newer format version,
 * after which the upgrade cannot be rolled back.
 *
 * <p>All paths are under {@code /raft/placement}. In the tables below, a path is followed by its
 * JSON body, if there is one, and a question mark denotes an optional field. The following routes
 * respond with the current placement, in which the requested change may not be visible yet:
 *
 * <pre>
 *   GET  (no suffix)    returns the replicas and leaders on each node, and the replicas that are
 *                       being moved
 *   POST /drain         {"node": NAME} moves all replicas of a node to other nodes
 *   POST /undrain       {"node": NAME} allows a drained node to hold replicas again
 *   POST /replicas      {"replicas": N} changes the number of replicas of all groups
 *   POST /pause         pauses the automatic moving of replicas and leaders
 *   POST /resume        resumes the automatic moving of replicas and leaders
 *   POST /declare-lost  {"node": NAME} re-creates the replicas of a dead node on other nodes
 *   POST /recover       {"lost": [NAME], "plan": ID} executes a plan from /recovery-plan
 * </pre>
 *
 * The remaining routes have their own response types:
 *
 * <pre>
 *   POST /recovery-plan     {"lost": [NAME]} returns a plan for recovering the groups that have
 *                           no quorum without the lost nodes, and changes nothing
 *   POST /delete-group      {"group": NAME, "inUse": false} deletes a machine group, which is a
 *                           group that runs an application's state machine. With "inUse": true,
 *                           the group is deleted even if a running node uses it
 *   GET  /upgrade           returns the format versions of the cluster and its nodes
 *   POST /finalize          finalizes an upgrade, and returns the format versions
 * </pre>
 */
final class PlacementRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  PlacementRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("placement"),
        () ->
            concat(
                pathEnd(() -> get(run(() -> admin().status()))),
                change("drain", NodeRequest.class, body -> admin().drain(body.node())),
                change("undrain", NodeRequest.class, body -> admin().undrain(body.node())),
                change("declare-lost", NodeRequest.class, body -> admin().declareLost(body.node())),
                change(
                    "replicas",
                    ReplicasRequest.class,
                    body -> admin().setReplicas(body.replicas())),
                change("recover", RecoverRequest.class, this::recover),
                action(
                    "recovery-plan", PlanRequest.class, body -> admin().planRecovery(body.lost())),
                action("delete-group", ClusterApi.DeleteGroupRequest.class, this::deleteGroup),
                path("upgrade", () -> get(run(() -> upgrade().status()))),
                path("finalize", () -> adminPost(run(() -> upgrade().finalizeUpgrade()))),
                change("pause", PlacementAdmin::pause),
                change("resume", PlacementAdmin::resume)));
  }

  private PlacementAdmin admin() {
    return PlacementAdmin.of(system);
  }

  private Node node() {
    return Node.get(system);
  }

  private CompletionStage<Done> recover(RecoverRequest request) {
    return admin()
        .planRecovery(request.lost())
        .thenCompose(NodePlugin.of(system)::checkRecovery)
        .thenCompose(_ -> admin().recover(request.lost(), request.plan()));
  }

  private FormatUpgrade upgrade() {
    return node().placement().upgrade();
  }

  private CompletionStage<?> deleteGroup(ClusterApi.DeleteGroupRequest request) {
    return node()
        .placement()
        .machines()
        .delete(request.group(), request.inUse())
        .thenApply(hasExisted -> new ClusterApi.GroupDeleted(request.group(), hasExisted));
  }

  private CompletionStage<?> statusAfter(CompletionStage<Done> change) {
    return change.thenCompose(done -> admin().status());
  }

  private Route change(String name, Function<PlacementAdmin, CompletionStage<Done>> change) {
    return path(name, () -> adminPost(run(() -> statusAfter(change.apply(admin())))));
  }

  private <T extends Record> Route change(
      String name, Class<T> type, Function<T, CompletionStage<Done>> change) {
    return action(name, type, body -> statusAfter(change.apply(body)));
  }

  private <T extends Record> Route action(
      String name, Class<T> type, Function<T, CompletionStage<?>> action) {
    return path(name, () -> adminPost(run(type, action)));
  }

  private <T extends Record> Supplier<Route> run(
      Class<T> type, Function<T, CompletionStage<?>> action) {
    return answer(type, body -> withProblems(() -> action.apply(body)));
  }

  private Supplier<Route> run(Supplier<CompletionStage<?>> action) {
    return () -> answer(withProblems(action));
  }

  /**
   * Runs an operation, and maps an {@link IllegalArgumentException} to status 422 and an {@link
   * IllegalStateException} to status 503. The mapping applies whether the operation throws the
   * exception or returns a failed stage.
   */
  static CompletionStage<?> withProblems(Supplier<CompletionStage<?>> action) {
    var result = CompletableFuture.completedStage(null).thenCompose(now -> action.get());
    var refused =
        failingWith(HttpProblem.UNPROCESSABLE_CONTENT, IllegalArgumentException.class, result);
    return failingWith(StatusCodes.SERVICE_UNAVAILABLE, IllegalStateException.class, refused);
  }
}
