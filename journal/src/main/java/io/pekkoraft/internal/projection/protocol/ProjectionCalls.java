package io.pekkoraft.internal.projection.protocol;

import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.ProjectionProtocol;
import io.pekkoraft.internal.store.client.RequestFormat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Reads the projections of the whole event store. Each projection is stored in one of the store's
 * Raft groups, so these calls query every group and combine the responses.
 */
public final class ProjectionCalls {
  /**
   * The interface through which the clients and the server of the event store use the projection
   * layer without depending on it. It supplies the wire format of projection requests, and
   * determines which deleted events must be retained for projections.
   */
  public static final ProjectionProtocol PROTOCOL =
      new ProjectionProtocol() {
        @Override
        public RequestFormat requestFormat() {
          return ProjectionRequestFormat.FORMAT;
        }

        @Override
        public CompletionStage<DeletionHolds> holds(
            EventClient client, boolean mayBeStale, Duration timeout) {
          return list(client, mayBeStale, timeout).thenApply(ProjectionHolds::of);
        }
      };

  private ProjectionCalls() {}

  /**
   * Reads the stored states of the projections in all groups.
   *
   * @param mayBeStale true if a leader may respond without confirming its leadership, so that a
   *     deposed leader may return outdated states
   */
  public static CompletionStage<List<ProjectionState>> list(
      EventClient client, boolean mayBeStale, Duration timeout) {
    return client
        .askAllGroups(slice -> new ListProjections(slice, mayBeStale), timeout)
        .thenApply(byGroup -> byGroup.stream().flatMap(List::stream).toList());
  }
}
