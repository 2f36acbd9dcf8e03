package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * The rules for the stored state of projections, as far as the store needs them. Projections keep
 * their offsets and rows in the event groups, but they are a layer above the store. The code that
 * starts the writers therefore passes in this interface.
 *
 * <p>The methods run on the reader threads, and must be deterministic functions of their arguments.
 */
public interface ProjectionDecider {
  /** Reads what a request needs, and returns its result or change: see {@link RequestRules}. */
  RequestDecision<?> decide(ProjectionRequest<?> request, ReadHandle handle);

  /** Decides the next batch of the background work of a projection, such as deleting old rows. */
  RequestDecision<?> sweep(String projection, ReadHandle handle);

  /** Returns the events that the projections stored in this group have yet to process. */
  DeletionHolds holds(ReadHandle handle);
}
