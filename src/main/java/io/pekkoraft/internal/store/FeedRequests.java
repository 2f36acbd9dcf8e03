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
   * Finds the last event that a group has swept from each feed, if it is above the feed's offset.
   * Each result has the feed narrowed to the event's slice.
   *
   * @param slice any slice of the group
   */
  public record FindDeletions(int slice, List<FeedOffset> starts, boolean mayBeStale)
      implements GroupRead<List<FeedOffset>> {
    @Override
    public List<FeedOffset> answerBy(RequestHandler.OfGroupRead handler) {
      return handler.findDeletions(this);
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
   */
  public record EventPlace(long highest, long offset, Optional<List<String>> tags) {}

  /** A place in a feed. */
  public record FeedOffset(Feed feed, long offset) {
    /** Whether a reader that continues here would get the entry at the other place. */
    public boolean isBefore(FeedOffset entry) {
      return offset < entry.offset
          && feed.kind() == entry.feed.kind()
          && feed.mayOverlap(entry.feed);
    }
  }
}
