package io.pekkoraft.tool.demo;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.tool.demo.DemoService.Running;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.http.javadsl.server.Directives;

/**
 * Runs the ticket office demo on one node of a cluster in which each node is a separate process.
 */
final class TicketOfficeService implements DemoService {
  /** The maximum size of a request body. */
  static final int MAX_BODY_BYTES = 1024 * 1024;

  private static final String USAGE =
      """
        %1$s/               the seats of a show, in a browser
        %1$s/shows/{show}   the sold seats; POST, DELETE on /seats/{seat}?customer=NAME;
                            with --plain, also /plain/shows/{show}
        %1$s/sales          the sales of all shows, from a projection
        %1$s/console        the nodes, groups and entities of the cluster, in a browser
      """;

  @Override
  public Running start(ActorSystem<?> system, NodeArguments arguments, Map<PeerId, Address> nodes) {
    RaftSharding.get(system)
        .init(TicketOffice.entity())
        .whenComplete(
            (ready, failure) -> {
              if (failure != null) {
                system
                    .log()
                    .error(
                        "The ticket office's entities failed to start on node {}, so this node"
                            + " sells no seats. Correct the cause and restart the node. Cause: {}",
                        system.address(),
                        failure.getMessage());
              }
            });
    var plain = startPlainShows(system, arguments);
    var sales = new SalesProjection(system);
    var route =
        Directives.concat(
            TicketOfficeRoutes.of(
                system, Shows.replicated(system), plain, TicketOfficeRoutes.WITHOUT_NODE_CONTROL),
            SalesRoute.of(() -> Stream.of(sales)),
            RaftManagement.route(system));
    return new Running(
        route, MAX_BODY_BYTES, USAGE, () -> CompletableFuture.completedStage(Done.done()));
  }

  private static Optional<Shows> startPlainShows(ActorSystem<?> system, NodeArguments arguments) {
    if (!arguments.plain()) {
      return Optional.empty();
    }
    PlainTicketOffice.start(ClusterSharding.get(system));
    return Optional.of(Shows.plain(system));
  }

  /**
   * Returns a line only for a new leader, because all events of the many groups would flood the
   * console.
   */
  @Override
  public Optional<String> consoleLine(RaftEvent event) {
    return event instanceof RoleChanged changed && changed.role() == RaftStatus.Role.LEADER
        ? Optional.of(changed.peer() + " leads " + changed.group() + ", term " + changed.term())
        : Optional.empty();
  }
}
