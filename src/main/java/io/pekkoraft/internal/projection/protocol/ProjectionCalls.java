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

/** The requests that concern the projections of all groups. */
public final class ProjectionCalls {
  /** What the clients and the server of the store need to know about projections. */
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
   * Reads the states of the projections of all groups.
   *
   * @param mayBeStale whether a deposed leader may answer
   */
  public static CompletionStage<List<ProjectionState>> list(
      EventClient client, boolean mayBeStale, Duration timeout) {
    return client
        .askAllGroups(slice -> new ListProjections(slice, mayBeStale), timeout)
        .thenApply(byGroup -> byGroup.stream().flatMap(List::stream).toList());
  }
}
