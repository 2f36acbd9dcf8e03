package io.pekkoraft.internal.store;

import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * The base interface for the {@link EventClient}s of tests. It implements {@link #holds} with the
 * requests of projections, in the same way as the client of a real node.
 */
public interface TestClient extends EventClient {
  @Override
  default CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
    return ProjectionCalls.PROTOCOL.holds(this, mayBeStale, timeout);
  }
}
