package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Decides which removed entities a build of a projection ignores. A <em>build</em> is one pass of a
 * projection over its input, with the offsets and rows that the projection keeps in the event store
 * (this library's replicated journal). A build begins when the projection is created or when a
 * rebuild starts. A projection runs as one or more instances, which divide that input among
 * themselves.
 *
 * <p>An entity is <em>removed</em> when it is deleted as a whole, for example by an operator with
 * the command {@code delete-entity} or {@code erase}, or by the application through {@code
 * StoredEntities}. Its events are then marked as deleted, and are <em>swept</em> (physically
 * deleted) in the same write or later. Normally, a build has a <em>gap</em> if events were swept
 * before it had read them, and its status then reports it as incomplete. If the events of every
 * removed entity counted as a gap, all new views (read models in the event store) of an application
 * that has ever erased a customer would be incomplete.
 *
 * <p>Each source, that is, each tag or entity type, therefore has a <em>start</em>. In a build
 * {@linkplain #isFromScratch from scratch}, the start is normally the offset of the store's latest
 * write, taken after an instance has added the source to the projection's stored state, and before
 * any instance reads from the source. In other builds, it is {@link #BEGINNING}. The build receives
 * no event that a removal up to the start has deleted, even if the event is still stored.
 *
 * <p>If an entity is removed after the start, the store delays the sweep of its events until the
 * build has processed them. That delay is limited, and a sweep of unprocessed events causes a gap.
 * So a view contains either all or none of a removed entity's events, unless it reports that it is
 * incomplete.
 *
 * <p>The start belongs to the source and not to an instance, so it stays the same when slices move
 * between instances. The state that is passed to each method must list all instances of the
 * projection.
 */
public final class SourceStarts {
  /**
   * The start with which a build ignores no removed entity. Version 0.3.0 of this library did not
   * store starts, so the sources that were already read with that version have this start.
   */
  public static final long BEGINNING = 0;

  /**
   * A placeholder for a start that has not been stored yet. The value ignores all removed entities,
   * because in a build {@linkplain #isFromScratch from scratch}, the actual start will cover all
   * removals so far.
   */
  public static final long PENDING = NeededEvents.ALL_REMOVALS;

  private SourceStarts() {}

  /**
   * Returns true if a build starts from scratch. Such a build assumes that no results of an earlier
   * build or of another projection remain in effect, and only such a build may ignore removed
   * entities. In any other build, some events of a removed entity may already have been processed,
   * so the remaining events are needed too.
   *
   * <p>A rebuild starts from scratch only if the projection has a view, because other side effects
   * cannot be undone. Any other build starts from scratch unless the application has configured an
   * initial offset, with which the build would continue the work of another projection.
   */
  public static boolean isFromScratch(Origin origin, boolean hasView, boolean hasInitialOffset) {
    return origin == Origin.REBUILT ? hasView : !hasInitialOffset;
  }

  /**
   * Returns the start of the tag or entity type to which a feed belongs. A feed consists of the
   * entries that one query reads, such as the events of a slice range.
   *
   * <p>If no start is stored, the result is {@link #PENDING} while the build's offsets show no
   * progress in the source, and {@link #BEGINNING} otherwise. A build can have made progress
   * without a stored start if, for example, it ran with version 0.3.0, which did not store starts.
   */
  public static long of(ProjectionState state, Feed feed) {
    return state.gap().startOf(feed).orElseGet(() -> isUnread(state, feed) ? PENDING : BEGINNING);
  }

  private static boolean isUnread(ProjectionState state, Feed feed) {
    return Stream.concat(
            SourcePositions.of(state).stream(), SourcePositions.ofGivenUp(state).stream())
        .filter(it ->
            it.feed().inAllSlices().equals(feed.inAllSlices())
                || it.feed().kind() == Feed.Kind.ALL_EVENTS)
        .allMatch(it -> it.offset().equals(OptionalLong.of(0)));
  }

  /**
   * Returns the events of a feed that a build still needs if it continues after the given offset.
   */
  public static NeededEvents neededAfter(ProjectionState state, Feed feed, long offset) {
    return new NeededEvents(feed, offset, state.gap().acceptedTo(), of(state, feed));
  }

  public static List<NeededEvents> neededAfter(ProjectionState state, List<Position> positions) {
    return positions.stream().map(it -> neededAfter(state, it.feed(), it.processedTo())).toList();
  }

  /**
   * Returns the event tags other than {@code source} that the instances read, or an empty list if
   * {@code source} is not an event tag.
   *
   * <p>The events of one entity may have several tags. If the entity was removed between the starts
   * of two tags, the build ignores it under only one of them, which is a gap. The caller uses the
   * result to search for such entities. Entity types do not have this problem, because an entity
   * has a single type.
   */
  public static List<Feed> otherTags(ProjectionState state, Feed source) {
    return state.instances().stream()
        .flatMap(it -> it.sources().stream())
        .filter(it -> source.kind() == Feed.Kind.EVENTS_BY_TAG && it.kind() == source.kind())
        .filter(it -> !it.equals(source))
        .distinct()
        .toList();
  }

  /**
   * Returns the lowest start among the {@link #otherTags}, as determined by {@link #of}. The result
   * is {@link #PENDING} if there are no other tags, or if all their starts are pending.
   */
  public static long firstOfOtherTags(ProjectionState state, Feed source) {
    return otherTags(state, source).stream().mapToLong(it -> of(state, it)).min().orElse(PENDING);
  }
}
