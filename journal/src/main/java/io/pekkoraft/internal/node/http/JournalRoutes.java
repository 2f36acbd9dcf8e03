package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.jspecify.annotations.NullMarked;

/**
 * Combines the HTTP routes of the journal. The event store is looked up again for each request, so
 * it may start after the HTTP server.
 */
@NullMarked
public final class JournalRoutes extends AllDirectives {
  public static final String UNDELETE_PATH = ArchiveRoute.UNDELETE_PATH;

  private final ActorSystem<?> system;

  public JournalRoutes(ActorSystem<?> system) {
    this.system = system;
  }

  public List<Route> routes() {
    return List.of(
        new ArchiveRoute(system).route(),
        withStore("export"),
        withStore("entities"),
        withStore("projections"),
        // NodeRoutes answers these requests itself until the node has started.
        new ErasureRoute(system).route());
  }

  private Route withStore(String prefix) {
    return pathPrefixTest(PathMatchers.segment("raft").slash(prefix), this::eventStore);
  }

  /**
   * Returns the routes that use the event store, or a route that responds with status 404 if this
   * node runs no event store. The check must come first, because creating the routes would start
   * the event store in an application that does not use it.
   */
  private Route eventStore() {
    if (ClusterMonitor.get(system).eventGroupCount() == 0) {
      String text =
          IncludedConfigs.isWithoutJournal(system.settings().config())
              ? IncludedConfigs.NO_JOURNAL
              : NodeRoutes.NO_EVENT_STORE;
      return complete(HttpProblem.of(StatusCodes.NOT_FOUND, text).response());
    }
    return concat(
        new ExportRoute(system).route(),
        new EntitiesRoute(system).route(),
        new RepairRoute(system).route(),
        new ProjectionsRoute(system).route());
  }
}
