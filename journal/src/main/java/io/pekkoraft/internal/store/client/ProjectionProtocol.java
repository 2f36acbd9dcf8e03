package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Provides what the client and the server of the event store need to know about the requests of
 * projections. These requests are declared by the projection layer, on which the store does not
 * depend, so the code that assembles a node passes in an implementation of this interface. {@link
 * ProjectionDecider} has the same role on the leader's node, where the requests are executed.
 */
public interface ProjectionProtocol {
  /**
   * Returns the wire format for all requests, including both the store's own requests and the
   * requests of projections.
   */
  RequestFormat requestFormat();

  /**
   * Implements {@link EventClient#holds}: reads which events the projections still have to process,
   * by sending requests through {@code client}.
   */
  CompletionStage<DeletionHolds> holds(EventClient client, boolean mayBeStale, Duration timeout);
}
