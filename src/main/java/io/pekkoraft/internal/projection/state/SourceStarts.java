package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Decides which removed entities a generation ignores. An entity is <em>removed</em> by {@code
 * delete-entity} or {@code erase}. If each removal were a gap, all new views of an application that
 * has ever erased a customer would be incomplete.
 *
 * <p>Each source, that is each tag or entity type, gets a <em>start</em>: the end of the store at a
 * time when the source is recorded, and no instance has read from it. The generation gets no event
 * of an entity that was removed up to the start, even if the event is still stored. Each later
 * removal waits for the generation, and is a gap if that wait is cut short. So a view has all of a
 * removed entity or nothing, unless it says that it is incomplete.
 *
 * <p>The start belongs to the source and not to an instance, so it survives a handover of slices.
 * Each method takes the state with all instances.
 */
public final class SourceStarts {
  /** Ignores no removal. Version 0.3.0 stored no start, so its sources have this one. */
  public static final long BEGINNING = 0;

  /** Stands for a start that is not fixed yet, and so will follow each removal up to now. */
  public static final long PENDING = NeededEvents.ALL_REMOVALS;

  private SourceStarts() {}

  /**
   * Whether a generation has no predecessor whose results live on. A projection with an initial
   * offset continues the work of another, and the rebuild of a projection without a view can't take
   * back its earlier effects. Both may have processed a part of a removed entity, and need the
   * rest.
   */
  public static boolean isFromScratch(Origin origin, boolean hasView, boolean hasInitialOffset) {
    return origin == Origin.REBUILT ? hasView : !hasInitialOffset;
  }

  /** The start of the source to which a feed belongs. */
  public static long of(ProjectionState state, Feed feed) {
    return state.gap().startOf(feed).orElseGet(() -> isUnread(state, feed) ? PENDING : BEGINNING);
  }

  private static boolean isUnread(ProjectionState state, Feed feed) {
    return Stream.concat(
            SourcePositions.of(state).stream(), SourcePositions.ofGivenUp(state).stream())
        .filter(
            it ->
                it.feed().inAllSlices().equals(feed.inAllSlices())
                    || it.feed().kind() == Feed.Kind.ALL_EVENTS)
        .allMatch(it -> it.offset().equals(OptionalLong.of(0)));
  }

  /** The events of a feed that a generation needs if it continues after an offset. */
  public static NeededEvents neededAfter(ProjectionState state, Feed feed, long offset) {
    return new NeededEvents(feed, offset, state.gap().acceptedTo(), of(state, feed));
  }

  public static List<NeededEvents> neededAfter(ProjectionState state, List<Position> positions) {
    return positions.stream().map(it -> neededAfter(state, it.feed(), it.processedTo())).toList();
  }

  /**
   * The other tags of events that the instances read, if the source is such a tag. An entity has
   * only one type, but its events may have several tags, whose starts differ.
   */
  public static List<Feed> otherTags(ProjectionState state, Feed source) {
    return state.instances().stream()
        .flatMap(it -> it.sources().stream())
        .filter(it -> source.kind() == Feed.Kind.EVENTS_BY_TAG && it.kind() == source.kind())
        .filter(it -> !it.equals(source))
        .distinct()
        .toList();
  }

  /** The lowest start of the {@link #otherTags}; {@link #PENDING} if none has one. */
  public static long firstOfOtherTags(ProjectionState state, Feed source) {
    return otherTags(state, source).stream().mapToLong(it -> of(state, it)).min().orElse(PENDING);
  }
}
