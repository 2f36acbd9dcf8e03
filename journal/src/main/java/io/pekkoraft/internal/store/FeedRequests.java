package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.GroupRead;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;
import java.util.Optional;

/**
 * The requests with which the consumer of a {@link Feed} finds out which entries it still has to
 * read, where an event is located, and which of its unread events are no longer stored. A feed is
 * the sequence of entries that one query reads, ordered by offset (the position of a write in the
 * order of all writes). An entry is an event, the latest change of a durable state, or a
 * persistence id. Projections are the only users of these requests. The requests are nevertheless
 * part of the store, because they read only the store's own data.
 *
 * <p>A deletion hides events from ordinary readers (as opposed to projections) at once. The store
 * <em>sweeps</em> them (drops their keys from the database) in the same write or later in the
 * background. If events are swept before a projection has read them, the projection has a
 * <em>gap</em>.
 *
 * <p>A <em>removal</em> is one kind of deletion. It deletes a whole entity, as the operator
 * commands {@code delete-entity} and {@code erase} do, and has an offset like any other write. A
 * projection that starts from scratch after a removal ignores the entity, so the events that the
 * removal has deleted are not a gap for that projection.
 */
public final class FeedRequests {
  private FeedRequests() {}

  /**
   * A request that finds needed events that an event group (a Raft group that stores some of the
   * slices) has already swept. Any such event means that the projection has a gap. The result need
   * not list all such events, but includes the last one of each feed in {@code needed}.
   *
   * @param slice any slice of the group to ask
   */
  public record FindDeletions(int slice, List<NeededEvents> needed, boolean mayBeStale)
      implements GroupRead<List<SweptEvent>> {}

  /**
   * A request that asks whether any entity that was removed within a range of offsets had events
   * with the tag {@code tag}, and also events with at least one of {@code otherTags}. If the group
   * cannot rule this out with a limited number of reads, the answer is true.
   *
   * <p>A projection asks this if it starts to read {@code tag} later than one of {@code otherTags},
   * because it decides separately for each tag which removed entities to ignore. Suppose that an
   * entity was removed between the two starts. The projection then receives the entity's events for
   * that other tag, but not for {@code tag}. The answer true therefore counts as a gap.
   *
   * @param slice any slice of the group to ask
   * @param after the lower bound for the offset of the removal, exclusive
   * @param upTo the upper bound for the offset of the removal, inclusive
   */
  public record FindSharedRemoval(int slice, Feed tag, List<Feed> otherTags, long after, long upTo)
      implements GroupRead<Boolean> {}

  /**
   * A request that finds one event group's part of a {@link SourceBacklog}: the entries that a
   * projection still has to process.
   *
   * @param slice any slice of the group to ask
   */
  public record FindBacklog(int slice, List<Position> positions, long upTo, boolean mayBeStale)
      implements GroupRead<SourceBacklog> {}

  /**
   * A request that finds the offset and the tags of an event. Together with the persistence id,
   * they determine which feeds contain the event, and at which position.
   */
  public record LocateEvent(String persistenceId, long sequenceNr)
      implements GroupRead<EventPlace> {
    @Override
    public int slice() {
      return Slices.sliceOf(persistenceId);
    }
  }

  /**
   * The result of {@link LocateEvent}: the position of an event in the feeds.
   *
   * @param highest the highest sequence number of the entity
   * @param offset the offset of the event. If the event is not stored, this is the offset of the
   *     group's last write, which is an upper bound for the offset that a swept event had
   * @param tags the tags of the event. The optional is empty if the event is not stored, for
   *     example because it has been swept or its sequence number was never used
   * @param hasSweptEvents normally true if the store has swept any event of the entity
   */
  public record EventPlace(
      long highest, long offset, Optional<List<String>> tags, boolean hasSweptEvents) {}

  /**
   * Describes the events of a feed that a projection still has to read. If any of these events has
   * been swept, the projection has a gap.
   *
   * @param after the offset up to which the projection has processed the events
   * @param acceptedTo the offset up to which the application or an operator has accepted that
   *     events are missing. For the events of a removed entity, the offset of the removal counts
   *     instead of the event's own offset. For example, the value 100 does not cover an event at
   *     offset 80 whose entity was removed at offset 120
   * @param removedTo the offset up to which the projection ignores removals. It does not need the
   *     events that a removal at or before this offset has deleted
   */
  public record NeededEvents(Feed feed, long after, long acceptedTo, long removedTo) {
    /**
     * The value of {@code removedTo} that ignores all removed entities. It is used for a projection
     * that has yet to start reading the feed from scratch, and will therefore start after all
     * removals so far.
     */
    public static final long ALL_REMOVALS = Long.MAX_VALUE;

    /** Creates a value that stands for all events of the feed above the offset {@code after}. */
    public NeededEvents(Feed feed, long after) {
      this(feed, after, 0, 0);
    }

    /**
     * Returns the offset above which a swept event counts as a gap. This bound applies to events
     * that were not deleted by the removal of their whole entity.
     */
    public long lowestGap() {
      return Math.max(after, acceptedTo);
    }

    /**
     * Returns the offset above which the removal of a whole entity can cause a gap. A removal at or
     * below this offset cannot have deleted a needed event.
     */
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
   * A deleted event that has been swept, which means that it is no longer stored.
   *
   * @param feed the feed that contained the event or may have contained it, narrowed to the event's
   *     slice
   * @param removedAt the offset at which the event's whole entity was removed, or 0 if the event
   *     was deleted in another way. See {@link DeletionMark#removedAt}
   */
  public record SweptEvent(Feed feed, long offset, long removedAt) {
    public static SweptEvent of(Feed feed, DeletionMark mark) {
      var ofSlice = new Feed(feed.kind(), feed.name(), mark.slice(), mark.slice());
      return new SweptEvent(ofSlice, mark.offset(), mark.removedAt());
    }
  }
}
