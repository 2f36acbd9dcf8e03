package io.pekkoraft.internal.node.http;

import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupFormats;
import io.pekkoraft.javadsl.RaftAdmin;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes for upgrading the plain groups of a node. Both return {@link GroupFormats}.
 * {@link PlacementRoute} has the routes for the groups that a placement manages.
 *
 * <pre>
 *   GET  /raft/upgrade    returns the format versions of each group and its members
 *   POST /raft/finalize   finalizes all groups, unless any of them is not ready
 * </pre>
 */
final class UpgradeRoute extends AdminDirectives {
  private final Supplier<List<RaftAdmin>> plainGroups;

  UpgradeRoute(Supplier<List<RaftAdmin>> plainGroups) {
    this.plainGroups = plainGroups;
  }

  /** Returns the routes, relative to {@code /raft}. */
  Route route() {
    return concat(
        path("upgrade", () -> get(() -> answer(askAll(RaftAdmin::formatStatus)))),
        path("finalize", () -> adminPost(() -> answer(finalizeAll()))));
  }

  private CompletionStage<GroupFormats> finalizeAll() {
    return askAll(RaftAdmin::formatStatus)
        .thenCompose(before -> {
          var obstacle = before.obstacle();
          if (obstacle.isPresent()) {
            throw new ChangeRefused(
                ChangeRefused.Reason.NOT_READY, "Nothing was changed. " + obstacle.get());
          }
          return askAll(RaftAdmin::finalizeUpgrade);
        });
  }

  private CompletionStage<GroupFormats> askAll(
      Function<RaftAdmin, CompletionStage<FormatStatus>> request) {
    var groups = new ConcurrentSkipListMap<String, FormatStatus>();
    var requests =
        plainGroups.get().stream()
            .map(admin -> request.apply(admin).thenAccept(it -> groups.put(admin.name(), it)));
    return CompletionStages.all(requests.toList()).thenApply(_ -> new GroupFormats(groups));
  }
}
