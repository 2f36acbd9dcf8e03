package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.StoreMaintenance;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.NodeRequest;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.jspecify.annotations.NullMarked;

/**
 * The HTTP routes that remove deleted data from disk. They are under {@code /raft/placement}, and
 * report errors as {@link PlacementRoute} does.
 *
 * <pre>
 *   POST /erase             {"id": UUID, "entity"?, "namespace"?, "force"?} makes all nodes remove
 *                           deleted data from their files, and returns their progress. The
 *                           fields are described in {@link ErasureRequest}
 *   POST /erasure           {"id": UUID} returns the progress of an earlier /erase request
 *   POST /release-outvoted  {"node": NAME} allows a node to delete the old files of replicas whose
 *                           data differed from the majority. The node keeps these files in case
 *                           the majority was wrong
 * </pre>
 */
@NullMarked
final class ErasureRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  ErasureRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("placement"),
        () ->
            concat(
                path("erase", () -> adminPost(run(ErasureRequest.class, this::erase))),
                path("release-outvoted", () -> adminPost(run(NodeRequest.class, this::release))),
                path("erasure", () -> adminRead(run(ErasureRequest.class, this::progress)))));
  }

  private CompletionStage<?> erase(ErasureRequest request) {
    return maintenance().erasure().begin(request);
  }

  private CompletionStage<?> release(NodeRequest request) {
    return maintenance().outvotedFiles().release(request.node());
  }

  private CompletionStage<?> progress(ErasureRequest request) {
    return maintenance().erasure().progress(request);
  }

  private StoreMaintenance maintenance() {
    if (IncludedConfigs.isWithoutJournal(system.settings().config())) {
      throw new ProblemException(StatusCodes.CONFLICT, IncludedConfigs.NO_JOURNAL);
    }
    return JournalNode.get(system).maintenance();
  }

  private <T extends Record> Supplier<Route> run(
      Class<T> type, Function<T, CompletionStage<?>> action) {
    return answer(type, body -> PlacementRoute.withProblems(() -> action.apply(body)));
  }
}
