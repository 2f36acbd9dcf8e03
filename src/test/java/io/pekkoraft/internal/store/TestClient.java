package io.pekkoraft.internal.store;

import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** An {@link EventClient} of a test, which knows the requests of projections as a node's does. */
public interface TestClient extends EventClient {
  @Override
  default CompletionStage<DeletionHolds> holds(boolean mayBeStale, Duration timeout) {
    return ProjectionCalls.PROTOCOL.holds(this, mayBeStale, timeout);
  }
}
