package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.WriterRead;
import java.util.List;

/**
 * The requests and results that report on deleted events which are retained for projections.
 *
 * <p>A deletion hides events from their entity, and removes as many of their keys as it can. A
 * background <em>sweep</em> removes the rest, normally once all projections have processed the
 * events or a time limit has passed. Until then the events are <em>held back</em>, and the
 * projections that still need them are their <em>holders</em>. {@link DeletionHolds} has the rules.
 * The sweep is run by the <em>writer</em>, the actor that serves the requests of an event group (a
 * Raft group that stores a share of the entities) on the leader's node.
 */
public final class SweepRequests {
  private SweepRequests() {}

  /**
   * The result of a sweep of one persistence id, which reports whether any deleted data is still
   * stored.
   *
   * @param isComplete true if the keys of all deleted data have been removed, and the sweep is not
   *     waiting for a projection to process the deletion of the id's durable state (Pekko's
   *     alternative to events)
   * @param holders the projections for which the sweep is waiting. The list can be empty even if
   *     the sweep is incomplete: the remaining keys may not have fit into one Raft command, or the
   *     progress of the projections may not be known yet
   */
  public record Swept(boolean isComplete, List<String> holders) {
    public static final Swept COMPLETE = new Swept(true, List.of());
  }

  /**
   * A request that reads which deleted events an event group retains for projections. The group's
   * writer answers from its memory.
   *
   * @param slice any slice of the group to ask
   * @param awaitedTo the offset (position in the order of all writes) up to which the caller is
   *     waiting for deletions to be swept. This normally makes the writer examine those deletions
   *     without delay. If the offset is 0, the reply may be stale and does not need a quorum
   * @param isForced true if the deletions up to {@code awaitedTo} must be swept without waiting for
   *     projections
   */
  public record ReadHeld(int slice, long awaitedTo, boolean isForced) implements WriterRead<Held> {
    @Override
    public boolean mayBeStale() {
      return awaitedTo == 0;
    }
  }

  /**
   * The result of {@link ReadHeld}: the deleted events that an event group retains for projections.
   *
   * @param sweptTo an offset such that no deletion at or below it still has retained events
   * @param holders the projections for which events are retained, as of the last time that the
   *     writer examined the retained events
   */
  public record Held(long sweptTo, List<Holder> holders) {}

  /**
   * A summary of the deleted events that are retained for one projection. It covers the entities
   * whose oldest retained event the projection still needs.
   *
   * @param events the estimated number of retained events of these entities, including events that
   *     the projection does not need
   * @param sinceMillis the earliest time at which one of these events was deleted, in milliseconds
   *     since 1970
   */
  public record Holder(String projection, long events, long sinceMillis) {
    public Holder plus(Holder other) {
      return new Holder(
          projection, events + other.events, Math.min(sinceMillis, other.sinceMillis));
    }
  }
}
