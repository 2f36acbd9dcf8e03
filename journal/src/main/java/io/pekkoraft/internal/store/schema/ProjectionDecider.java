package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * The interface through which the event store calls the rules for the stored state of projections.
 *
 * <p>Projections can keep their offsets and the rows of their read models in the event groups (the
 * Raft groups that hold the event store's data), but they are a layer above the store, so the store
 * must not depend on their classes. The code that starts the groups' writers (the actors that
 * execute each group's requests) therefore passes in an implementation of this interface.
 *
 * <p>The methods normally run on the store's reader threads, and must be deterministic functions of
 * their arguments.
 */
public interface ProjectionDecider {
  /**
   * Performs the first of the two phases of a request, which reads the stored data that the request
   * needs. The returned decision is the second phase. The group's writer applies it to produce the
   * request's result and mutations, without reading from disk. See {@link RequestRules}.
   */
  RequestDecision<?> decide(ProjectionRequest<?> request, ReadHandle handle);

  /**
   * Returns a decider for several requests that all use the same read handle, on one thread. The
   * decider may remember what it has read.
   */
  default ProjectionDecider forOneHandle() {
    return this;
  }

  /** Decides the next batch of the background work of a projection, such as deleting old rows. */
  RequestDecision<?> sweep(String projection, ReadHandle handle);

  /**
   * Returns how far the projections stored in this group have processed their sources, which
   * determines the deleted events that must be retained for them.
   */
  DeletionHolds holds(ReadHandle handle);
}
