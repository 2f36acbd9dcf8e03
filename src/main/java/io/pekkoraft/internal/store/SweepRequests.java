package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.WriterRead;
import java.util.List;

/**
 * What the writer tells about the deletions that wait for projections: see {@link DeletionHolds}.
 */
public final class SweepRequests {
  private SweepRequests() {}

  /**
   * What a sweep has left of one persistence id.
   *
   * @param isComplete whether no deleted data has keys any more, and no projection has yet to learn
   *     that the durable state was deleted
   * @param holders the projections for which it waits; none if it only needs further batches
   */
  public record Swept(boolean isComplete, List<String> holders) {
    public static final Swept COMPLETE = new Swept(true, List.of());
  }

  /**
   * Reads what a group holds back, from its writer's memory.
   *
   * @param slice any slice of the group
   * @param awaitedTo the caller waits for the deletions up to this offset, so the writer looks at
   *     them now. With 0, the reply may be stale and needs no quorum
   * @param isForced whether these deletions no longer wait for projections
   */
  public record ReadHeld(int slice, long awaitedTo, boolean isForced) implements WriterRead<Held> {
    @Override
    public boolean mayBeStale() {
      return awaitedTo == 0;
    }

    @Override
    public Held answerBy(RequestHandler.OfWriterRead handler) {
      return handler.readHeld(this);
    }
  }

  /**
   * @param sweptTo the deletions up to this offset hold no event back
   * @param holders as the writer has last counted them
   */
  public record Held(long sweptTo, List<Holder> holders) {}

  /**
   * The deleted events that wait for one projection.
   *
   * @param events also those of the same entities that only wait behind these
   * @param sinceMillis the time of the oldest deletion, since 1970
   */
  public record Holder(String projection, long events, long sinceMillis) {
    public Holder plus(Holder other) {
      return new Holder(
          projection, events + other.events, Math.min(sinceMillis, other.sinceMillis));
    }
  }
}
