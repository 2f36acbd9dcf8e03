package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.Positions;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.Skip;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SourceBacklog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * What a reader wants a view to include. All names are qualified.
 *
 * <p>The store learns the source of an instance only when that starts. So a view that has read tag
 * "a" to its end may still lack all of tag "b", and nothing in the store tells that. A goal
 * therefore says which feeds the view must read, and is not reached until it does.
 */
sealed interface WaitGoal {
  /** The last offset that counts, or {@link SourceBacklog#NOW}. */
  long upTo();

  /** The parts of the source that must be processed up to there. */
  List<Position> partsOf(List<Position> all);

  /** Whether a part is known to be behind, so that no group need be asked. */
  default boolean isAheadOf(Position part) {
    return false;
  }

  /** Names a source that the goal needs, and that no instance has begun to read. */
  Optional<String> unreadSource(List<Position> all);

  /** Whether a projection that has passed the goal has left it out. */
  CompletionStage<Boolean> isLeftOut(StoredProjection stored, ProjectionState state);

  /** An event, and the earlier ones of its entity. */
  record Event(String persistenceId, long sequenceNr, EventPlace place) implements WaitGoal {
    @Override
    public long upTo() {
      return place.offset();
    }

    /** The feeds without the event count too, because they may have an earlier one of its write. */
    @Override
    public List<Position> partsOf(List<Position> all) {
      var slice = Slices.sliceOf(persistenceId);
      return all.stream()
          .filter(it -> it.feed().contains(slice) && !it.feed().isOfStates())
          .map(
              it ->
                  new Position(
                      new Feed(it.feed().kind(), it.feed().name(), slice, slice),
                      it.instance(),
                      it.offset()))
          .toList();
    }

    @Override
    public Optional<String> unreadSource(List<Position> all) {
      var tags = place.tags().map(it -> " or its tags " + it).orElse("");
      return partsOf(all).stream().map(Position::feed).anyMatch(this::isIn)
          ? Optional.empty()
          : Optional.of("the event's entity type" + tags);
    }

    @Override
    public boolean isAheadOf(Position part) {
      return place.tags().isPresent() && isIn(part.feed()) && part.processedTo() < place.offset();
    }

    /** An event that is gone may have had any tag. */
    private boolean isIn(Feed feed) {
      var name = Namespace.local(feed.name());
      return Namespace.of(feed.name()).contains(persistenceId)
          && switch (feed.kind()) {
            case ALL_EVENTS -> true;
            case EVENTS_BY_TYPE ->
                name.equals(PersistenceIds.typeOf(Namespace.local(persistenceId)));
            case EVENTS_BY_TAG -> place.tags().map(tags -> tags.contains(name)).orElse(true);
            default -> false;
          };
    }

    @Override
    public CompletionStage<Boolean> isLeftOut(StoredProjection stored, ProjectionState state) {
      // An event that is still stored can't be in a gap.
      var isGone = place.tags().isEmpty();
      if (isGone && isReadOnlyByTags(state)) {
        throw new IllegalStateException(
            "View "
                + stored.name()
                + " may lack the event, because that is deleted, and the store no longer knows its"
                + " tags. Use awaitCurrent, which names the tags.");
      }
      var mayBeInGap = isGone ? hasAnyGap(stored, state) : isSweptMeanwhile(stored, state);
      return mayBeInGap.thenCombine(isSkipped(stored, state), Boolean::logicalOr);
    }

    private CompletionStage<Boolean> hasAnyGap(StoredProjection stored, ProjectionState state) {
      return state.gap().acceptedTo() == 0 ? hasMissed(stored, state) : completedStage(true);
    }

    /** The event was stored when the wait began. To pass it unread, a view must store a gap. */
    private CompletionStage<Boolean> isSweptMeanwhile(
        StoredProjection stored, ProjectionState state) {
      if (!state.gap().isMissed() && state.gap().acceptedTo() < place.offset()) {
        return completedStage(false);
      }
      return stored
          .client()
          .ask(new LocateEvent(persistenceId, sequenceNr), stored.timeout())
          .thenApply(now -> now.tags().isEmpty());
    }

    /** The instance for the event's tag may then be one that has never started. */
    private boolean isReadOnlyByTags(ProjectionState state) {
      return Positions.sourcesOf(state).stream()
          .filter(this::isIn)
          .allMatch(feed -> feed.kind() == Feed.Kind.EVENTS_BY_TAG);
    }

    private CompletionStage<Boolean> isSkipped(StoredProjection stored, ProjectionState state) {
      if (state.skips().count() == 0) {
        return completedStage(false);
      }
      return stored
          .read(new ReadSkips(stored.name(), state.header().generation()))
          .thenApply(skips -> skips.stream().anyMatch(this::mayBe));
    }

    /** The offset of an event that is gone is unknown. */
    private boolean mayBe(Skip skip) {
      return place.tags().isEmpty()
          ? skip.number().filter(this::isOfSlice).isPresent()
          : skip.number().map(Offsets::ofWhole).equals(Optional.of(place.offset()));
    }

    private boolean isOfSlice(long offset) {
      return Offsets.isImported(offset) || Offsets.sliceOf(offset) == Slices.sliceOf(persistenceId);
    }
  }

  /**
   * All that is acknowledged now.
   *
   * @param sources tags or entity types
   */
  record Current(List<String> sources) implements WaitGoal {
    @Override
    public long upTo() {
      return SourceBacklog.NOW;
    }

    @Override
    public List<Position> partsOf(List<Position> all) {
      return all;
    }

    /** One position is enough, because the slices that no instance reads have one too. */
    @Override
    public Optional<String> unreadSource(List<Position> all) {
      return sources.stream()
          .filter(source -> all.stream().noneMatch(it -> reads(it.feed(), source)))
          .findFirst()
          .map(source -> "\"" + source + "\"");
    }

    private static boolean reads(Feed feed, String source) {
      return feed.kind() == Feed.Kind.ALL_EVENTS
          ? Namespace.of(feed.name()).contains(source)
          : feed.name().equals(source);
    }

    /** Skipped events are on the view's list, and must not fail all waits until a rebuild. */
    @Override
    public CompletionStage<Boolean> isLeftOut(StoredProjection stored, ProjectionState state) {
      return hasMissed(stored, state);
    }
  }

  /** An event that was swept is in no backlog, even if the projection has not read it. */
  private static CompletionStage<Boolean> hasMissed(
      StoredProjection stored, ProjectionState state) {
    return new Gaps(stored, state.header().generation()).lacksSweptEvents(state);
  }
}
