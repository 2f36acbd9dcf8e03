package io.pekkoraft.internal.store.client;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * The requests of projections, as far as the clients and the server of the store need them. The
 * layer above the store declares these requests, so the code that assembles a node passes in this
 * interface. {@link ProjectionDecider} is its counterpart in the writers.
 */
public interface ProjectionProtocol {
  /** Returns the wire format of all requests: those of the store, and those of projections. */
  RequestFormat requestFormat();

  /** Implements {@link EventClient#holds} with requests that it sends through {@code client}. */
  CompletionStage<DeletionHolds> holds(EventClient client, boolean mayBeStale, Duration timeout);
}
