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
 * Describes what a view (a read model in the event store) must have processed before a waiting
 * reader may continue. The goal is either one event of an entity ({@link Event}) or all writes that
 * were acknowledged when the wait started ({@link Current}).
 *
 * <p>A view reads one or more <em>sources</em>, such as a tag or an entity type. A <em>feed</em> is
 * a source, or a slice range of a source. Its <em>entries</em> are events or durable states. A goal
 * is compared with the view's {@linkplain SourcePositions positions}. Each position records up to
 * which offset (place in the order of all writes to the store) one feed is processed.
 *
 * <p>The store learns which feeds an instance of the view's projection reads only when the instance
 * starts. So a view that has processed tag "a" to its end may still be missing all events of tag
 * "b", and the positions do not show that. A goal therefore also specifies which sources the view
 * must read, and is not reached until the view reads them.
 *
 * <p>The persistence id of an {@link Event} and the sources of a {@link Current} include the prefix
 * of their namespace (tenant).
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = WaitGoal.Event.class, name = "event"),
  @JsonSubTypes.Type(value = WaitGoal.Current.class, name = "current")
})
public sealed interface WaitGoal {
  /**
   * Returns the last offset that the view must process. A {@link Current} goal returns {@link
   * SourceBacklog#NOW} if that offset is not known yet.
   */
  long upTo();

  /**
   * Returns the positions, out of all positions of the view, that must be processed up to {@link
   * #upTo}.
   */
  List<Position> partsOf(List<Position> all);

  /**
   * Returns those of the {@link #partsOf} positions that may have entries left to process, which
   * are the positions below {@link #upTo}. A position in a feed of durable states is always
   * included. A durable state moves to a new offset with each change, so a state that the view has
   * not processed may have moved beyond {@code upTo} (see {@link SourceBacklog#targetOf}).
   */
  default List<Position> openParts(List<Position> all) {
    return partsOf(all).stream()
        .filter(it -> it.processedTo() < SourceBacklog.targetOf(it, upTo()))
        .toList();
  }

  /**
   * Returns true if the feed is known to have an entry at {@link #upTo}. A lower position in that
   * feed is then certain to be behind the goal, so the store does not need to search the feed for
   * unprocessed entries.
   */
  default boolean endsIn(Feed feed) {
    return false;
  }

  /**
   * Returns a description of a source that the goal needs but for which the view has no position,
   * normally because no instance has started to read it. The result is empty if there is no such
   * source.
   */
  Optional<String> unreadSource(List<Position> all);

  /**
   * Returns true if the view appears to read from somewhere other than this store, such as Kafka,
   * so that no goal can be reached. Such a view has no positions, although it has made progress.
   *
   * <p>Each instance saves its progress as an offset in whatever source it reads. The view counts
   * as having made progress if it has saved the offset of a Kafka partition, or if an instance's
   * offset has been saved more than once. The first save proves nothing: an instance may save the
   * application's initial offset before it starts to read, and so before the store learns its
   * feeds.
   */
  static boolean hasForeignSource(ProjectionState state) {
    return SourcePositions.of(state).isEmpty()
        && state.offsets().stream().anyMatch(it -> it.isOfPartition() || it.revision() > 1);
  }

  /**
   * The goal that a view has processed one event, and all earlier events of the same entity.
   *
   * @param place the offset and tags of the event, or empty until the event has been looked up. The
   *     lookup must happen before the goal is evaluated
   */
  record Event(String persistenceId, long sequenceNr, Optional<EventPlace> place)
      implements WaitGoal {
    public Event at(EventPlace found) {
      return new Event(persistenceId, sequenceNr, Optional.of(found));
    }

    /** Returns true if the entity had reached the sequence number when the wait started. */
    public boolean wasWritten() {
      return sequenceNr <= place.orElseThrow().highest();
    }

    /**
     * Returns true if the store did not contain the event when the wait started, so that its tags
     * are unknown. Either the event had already been physically removed, or no event had been
     * written with this sequence number.
     */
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

    /**
     * Returns the positions that may contain events of the entity, narrowed to the entity's slice.
     * The result includes tags that this event does not have, because an earlier event of the
     * entity may have them.
     */
    @Override
    public List<Position> partsOf(List<Position> all) {
      var slice = Slices.sliceOf(persistenceId);
      return all.stream()
          .filter(it -> it.feed().contains(slice) && mayHaveEventsOfEntity(it.feed()))
          .map(it ->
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

    /**
     * Returns true if the feed may contain this event. An event that has been physically removed
     * may have had any tag.
     */
    private boolean mayBeIn(Feed feed) {
      var name = Namespace.local(feed.name());
      return mayHaveEventsOfEntity(feed)
          && (feed.kind() != Feed.Kind.EVENTS_BY_TAG
              || tags().map(tags -> tags.contains(name)).orElse(true));
    }

    /**
     * Returns true if all of the view's sources that may contain the event are tags. In that case,
     * a wait for a physically removed event cannot be decided: the event's tags are unknown, and
     * the instance that would read its tag may never have started.
     */
    public boolean isReadOnlyByTags(ProjectionState state) {
      return SourcePositions.sourcesOf(state).stream()
          .filter(this::mayBeIn)
          .allMatch(feed -> feed.kind() == Feed.Kind.EVENTS_BY_TAG);
    }

    /**
     * Returns the positions of the retired instances that stopped before the event. An operator
     * retires an instance with {@code ctl retire} to declare that it no longer runs, so these
     * positions normally do not advance while the instances stay retired.
     *
     * <p>A position is omitted if the view is still expected to process its feed in the entity's
     * slice. For example, another instance may read that feed. If the view still reads other slices
     * of the same entity type, it is expected to process this slice too. See {@link
     * SourcePositions#of(ProjectionState)}.
     */
    public List<Position> givenUpParts(ProjectionState state) {
      return openParts(SourcePositions.ofGivenUp(state)).stream()
          .filter(it ->
              partsOf(SourcePositions.of(state)).stream()
                  .noneMatch(read -> read.feed().equals(it.feed())))
          .toList();
    }

    /**
     * Returns true if the given record may refer to this event or to an earlier event of the same
     * entity.
     *
     * @param skip the record of an event that the projection has passed without processing it, for
     *     example after its handler had failed
     */
    public boolean mayLack(SkipRecord skip) {
      return skip.number().map(Offsets::ofWhole).orElse(0L) <= upTo()
          && skip.mayBeOf(persistenceId);
    }
  }

  /**
   * The goal that a view has processed all writes that were acknowledged when the wait started.
   *
   * @param sources the tags or entity types that the view must read
   */
  record Current(List<String> sources, long upTo) implements WaitGoal {
    /**
     * Returns this goal with the given last offset, unless the goal already has a last offset. The
     * offset is set only once, because a wait under load might never finish if later writes counted
     * too.
     */
    public Current endingAt(long lastOffset) {
      return upTo == SourceBacklog.NOW ? new Current(sources, lastOffset) : this;
    }

    @Override
    public List<Position> partsOf(List<Position> all) {
      return all;
    }

    /**
     * Returns the first of the goal's sources for which the view has no position. One position for
     * an entity type is enough. If the view reads only some slices of the type, {@link
     * SourcePositions#of(ProjectionState)} adds positions without an instance for the other slices,
     * so the goal waits for those slices too.
     */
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
