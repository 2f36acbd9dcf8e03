package io.pekkoraft.internal.projection.state;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SourceBacklog;
import java.util.List;
import java.util.Optional;

/**
 * What a reader wants a view to include. All names are qualified.
 *
 * <p>The store learns the source of an instance only when that starts. So a view that has read tag
 * "a" to its end may still lack all of tag "b", and nothing in the store tells that. A goal
 * therefore says which feeds the view must read, and is not reached until it does.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = WaitGoal.Event.class, name = "event"),
  @JsonSubTypes.Type(value = WaitGoal.Current.class, name = "current")
})
public sealed interface WaitGoal {
  /** The last offset that counts, or {@link SourceBacklog#NOW} while that is not known. */
  long upTo();

  /** The parts of the source that must be processed up to there. */
  List<Position> partsOf(List<Position> all);

  /** The parts whose offsets are below the goal, so that they may have entries left to process. */
  default List<Position> openParts(List<Position> all) {
    return partsOf(all).stream()
        .filter(it -> it.processedTo() < SourceBacklog.targetOf(it, upTo()))
        .toList();
  }

  /** Whether a feed is known to have an entry at {@link #upTo}, which spares a search. */
  default boolean endsIn(Feed feed) {
    return false;
  }

  /** Names a source that the goal needs, and that no instance has begun to read. */
  Optional<String> unreadSource(List<Position> all);

  /**
   * Whether a view reads something other than this store, so that no goal can be reached. An
   * initial offset is stored before the source is opened, so one commit proves nothing.
   */
  static boolean hasForeignSource(ProjectionState state) {
    return SourcePositions.of(state).isEmpty()
        && state.offsets().stream().anyMatch(it -> it.isOfPartition() || it.revision() > 1);
  }

  /**
   * An event, and the earlier ones of its entity.
   *
   * @param place empty until the event has been looked up, which precedes all other methods
   */
  record Event(String persistenceId, long sequenceNr, Optional<EventPlace> place)
      implements WaitGoal {
    public Event at(EventPlace found) {
      return new Event(persistenceId, sequenceNr, Optional.of(found));
    }

    /** Whether the entity had reached the sequence number when the wait began. */
    public boolean wasWritten() {
      return sequenceNr <= place.orElseThrow().highest();
    }

    /** Whether the event had been swept when the wait began, so that its tags are unknown. */
    public boolean wasGone() {
      return tags().isEmpty();
    }

    private Optional<List<String>> tags() {
      return place.orElseThrow().tags();
    }

    @Override
    public long upTo() {
      return place.orElseThrow().offset();
    }

    /** The tags that the event lacks count too, because an earlier event may have them. */
    @Override
    public List<Position> partsOf(List<Position> all) {
      var slice = Slices.sliceOf(persistenceId);
      return all.stream()
          .filter(it -> it.feed().contains(slice) && mayHaveEventsOfEntity(it.feed()))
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
      return partsOf(all).stream().map(Position::feed).anyMatch(this::mayBeIn)
          ? Optional.empty()
          : Optional.of(
              "the event's entity type" + tags().map(it -> " or its tags " + it).orElse(""));
    }

    @Override
    public boolean endsIn(Feed feed) {
      return !wasGone() && mayBeIn(feed);
    }

    private boolean mayHaveEventsOfEntity(Feed feed) {
      return Namespace.of(feed.name()).contains(persistenceId)
          && switch (feed.kind()) {
            case ALL_EVENTS, EVENTS_BY_TAG -> true;
            case EVENTS_BY_TYPE ->
                Namespace.local(feed.name())
                    .equals(PersistenceIds.typeOf(Namespace.local(persistenceId)));
            default -> false;
          };
    }

    /** An event that is gone may have had any tag. */
    private boolean mayBeIn(Feed feed) {
      var name = Namespace.local(feed.name());
      return mayHaveEventsOfEntity(feed)
          && (feed.kind() != Feed.Kind.EVENTS_BY_TAG
              || tags().map(tags -> tags.contains(name)).orElse(true));
    }

    /** If so, the instance for the tag of a swept event may be one that has never started. */
    public boolean isReadOnlyByTags(ProjectionState state) {
      return SourcePositions.sourcesOf(state).stream()
          .filter(this::mayBeIn)
          .allMatch(feed -> feed.kind() == Feed.Kind.EVENTS_BY_TAG);
    }

    /** The parts in which a retired instance has stopped before the event, and no other reads. */
    public List<Position> givenUpParts(ProjectionState state) {
      return openParts(SourcePositions.ofGivenUp(state)).stream()
          .filter(
              it ->
                  partsOf(SourcePositions.of(state)).stream()
                      .noneMatch(read -> read.feed().equals(it.feed())))
          .toList();
    }

    /** Whether a skip may be of this event, or of an earlier one of its entity. */
    public boolean mayLack(SkipRecord skip) {
      return skip.number().map(Offsets::ofWhole).orElse(0L) <= upTo()
          && skip.mayBeOf(persistenceId);
    }
  }

  /**
   * All that was acknowledged when the wait began.
   *
   * @param sources tags or entity types
   */
  record Current(List<String> sources, long upTo) implements WaitGoal {
    /** Fixes the goal once. Later writes must not count, or a wait under load might never end. */
    public Current endingAt(long lastOffset) {
      return upTo == SourceBacklog.NOW ? new Current(sources, lastOffset) : this;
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
  }
}
