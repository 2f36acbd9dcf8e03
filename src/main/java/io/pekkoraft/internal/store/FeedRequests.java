package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;
import java.util.Optional;

/**
 * The reads that tell a consumer of a feed where it stands: what is left to read, where an event
 * is, and which events were removed before the consumer read them. These reads use only the indexes
 * of the events, so they belong to the store, although projections are their only users.
 */
public final class FeedRequests {
  private FeedRequests() {}

  /**
   * Finds the last of the needed events that a group has swept, for each feed.
   *
   * @param slice any slice of the group
   */
  public record FindDeletions(int slice, List<NeededEvents> needed, boolean mayBeStale)
      implements GroupRead<List<SweptEvent>> {
    @Override
    public List<SweptEvent> answerBy(RequestHandler.OfGroupRead handler) {
      return handler.findDeletions(this);
    }
  }

  /**
   * Asks whether an entity that was removed within a range of offsets had events with one tag, and
   * also events with any of some other tags. In doubt, the answer is true.
   *
   * @param slice any slice of the group
   * @param after exclusive
   */
  public record FindSharedRemoval(int slice, Feed tag, List<Feed> otherTags, long after, long upTo)
      implements GroupRead<Boolean> {
    @Override
    public Boolean answerBy(RequestHandler.OfGroupRead handler) {
      return handler.findSharedRemoval(this);
    }
  }

  /**
   * Finds a group's part of a {@link SourceBacklog}.
   *
   * @param slice any slice of the group
   */
  public record FindBacklog(int slice, List<Position> positions, long upTo, boolean mayBeStale)
      implements GroupRead<SourceBacklog> {
    @Override
    public SourceBacklog answerBy(RequestHandler.OfGroupRead handler) {
      return handler.findBacklog(this);
    }
  }

  /** Finds the feeds of an event, and its place in them. */
  public record LocateEvent(String persistenceId, long sequenceNr)
      implements GroupRead<EventPlace> {
    @Override
    public int slice() {
      return Slices.sliceOf(persistenceId);
    }

    @Override
    public EventPlace answerBy(RequestHandler.OfGroupRead handler) {
      return handler.locateEvent(this);
    }
  }

  /**
   * @param highest the highest sequence number of the entity
   * @param offset of the event; of the group's last write if the event is gone
   * @param tags empty if the event is gone, or its number was never used
   * @param hasSweptEvents whether the store has removed any event of the entity
   */
  public record EventPlace(
      long highest, long offset, Optional<List<String>> tags, boolean hasSweptEvents) {}

  /**
   * The events of a feed that a projection has yet to read. It has a gap if any of them is swept.
   *
   * @param after the projection has processed the events up to this offset
   * @param acceptedTo the projection does without the events up to this offset, except those of
   *     entities that were removed later
   * @param removedTo the projection ignores the entities that were removed up to this offset
   */
  public record NeededEvents(Feed feed, long after, long acceptedTo, long removedTo) {
    /** A value of {@code removedTo} for a projection that will start in the future. */
    public static final long ALL_REMOVALS = Long.MAX_VALUE;

    /** All events above an offset. */
    public NeededEvents(Feed feed, long after) {
      this(feed, after, 0, 0);
    }

    /** Of the events that no removal has deleted, those above this offset are needed. */
    public long lowestGap() {
      return Math.max(after, acceptedTo);
    }

    /** Only a removal above this offset can have deleted a needed event. */
    public long lowestRemoval() {
      return Math.max(lowestGap(), removedTo);
    }

    public boolean includes(SweptEvent event) {
      var isLate =
          event.removedAt == 0
              ? event.offset > lowestGap()
              : event.offset > after && event.removedAt > lowestRemoval();
      return isLate && feed.kind() == event.feed.kind() && feed.mayOverlap(event.feed);
    }
  }

  /**
   * An event that is no longer stored.
   *
   * @param feed narrowed to the event's slice
   * @param removedAt see {@link DeletionMark#removedAt}
   */
  public record SweptEvent(Feed feed, long offset, long removedAt) {
    public static SweptEvent of(Feed feed, DeletionMark mark) {
      var ofSlice = new Feed(feed.kind(), feed.name(), mark.slice(), mark.slice());
      return new SweptEvent(ofSlice, mark.offset(), mark.removedAt());
    }
  }
}
