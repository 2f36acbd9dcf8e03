package io.pekkoraft.internal.projection.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Computes from the stored state how far a projection has processed each part of its source. The
 * result is a list of <em>positions</em>. Each position has a feed (such as a tag, or a slice range
 * of an entity type), the instance that reads the feed, and the offset up to which the feed is
 * processed. For example, if the only instance reads slices 0-511 of an entity type and is at
 * offset 70, there is normally one position for those slices at 70, and one without an instance for
 * slices 512-1023 at 0.
 *
 * <p>The lag and the status of a projection are derived from these positions. The positions also
 * decide which deleted events the event store retains: a deletion hides an event from its entity at
 * once, but the store keeps the event for a limited time while a projection still has to process
 * it.
 *
 * <p>Positions are computed for each <em>build</em> of a projection. A build consists of the
 * offsets and rows that the projection has written since it was created, or since a rebuild
 * started.
 */
public final class SourcePositions {
  /**
   * The id of the Pekko serializer for a {@code Sequence} offset. {@link #SEQUENCE} is the
   * manifest.
   */
  private static final int QUERY_SERIALIZER = 39;

  private static final String SEQUENCE = "SEQ";

  private SourcePositions() {}

  /**
   * Returns the positions of one build. The result can also have positions without an instance, in
   * two cases:
   *
   * <ul>
   *   <li>The build reads some slices of an entity type, but no instance reads the other slices.
   *   <li>The build has not started to read one of the {@linkplain ProjectionState#formerSources
   *       sources of the previous build}.
   * </ul>
   *
   * Apart from the second case, the result is empty until an instance has run a query on this
   * library's event store. An external source, such as Kafka, has no positions.
   */
  public static List<Position> of(ProjectionState state) {
    var positions = new ArrayList<Position>();
    state.instances().stream()
        .filter(it -> !it.isGivenUp())
        .forEach(it -> positions.addAll(of(it, state.offsetOf(it.key()))));
    var read = positions.stream().map(Position::feed).filter(Feed::isBySlices).toList();
    var types = read.stream().map(Feed::inAllSlices).distinct().toList();

    var owned = new ArrayList<Feed>();
    for (var instance : state.instances()) {
      for (var share : instance.ownership().shares()) {
        owned.add(share.feed());
        if (!instance.reads(share) && types.contains(share.feed().inAllSlices())) {
          positions.add(uncovered(share.feed(), share.after()));
        }
      }
    }
    Feed.without(types, owned).forEach(feed -> positions.add(uncovered(feed, 0)));
    // Keep a position for the slices of an instance that has been retired, for example with `ctl
    // retire`, as long as the projection reads other slices of the same entity type. The position
    // has no instance, which shows that nobody processes these slices.
    var givenUp = ofGivenUp(state);
    givenUp.stream()
        .filter(it -> types.contains(it.feed().inAllSlices()))
        .forEach(it -> positions.add(uncovered(it.feed(), it.processedTo())));
    if (!state.formerSources().isEmpty() && !RebuildRules.hasForeignSource(state)) {
      var known = Stream.concat(positions.stream(), givenUp.stream()).toList();
      leftOut(state.formerSources(), sourcesOf(known))
          .forEach(feed -> positions.add(uncovered(feed, 0)));
    }
    return positions;
  }

  /**
   * Returns the last positions of the retired ("given up") instances. An operator retires an
   * instance with {@code ctl retire} to declare that it no longer runs. The store normally does not
   * retain deleted events for a retired instance, and the instance has not processed the events
   * after its positions.
   */
  public static List<Position> ofGivenUp(ProjectionState state) {
    return state.instances().stream()
        .filter(Instance::isGivenUp)
        .flatMap(it -> of(it, state.offsetOf(it.key())).stream())
        .toList();
  }

  /**
   * Returns true if the feed may contain, or may have contained, entries of the entity with the
   * given persistence id. The result is true for the feed of every tag in the entity's namespace
   * (tenant), because the store may no longer know which tags a deleted event had.
   */
  public static boolean mayHaveEntity(Feed feed, String id) {
    return Namespace.of(feed.name()).contains(id)
        && (!feed.isBySlices()
            || Namespace.local(feed.name()).equals(PersistenceIds.typeOf(Namespace.local(id))));
  }

  /**
   * Returns the sources, such as tags and entity types, that one build reads or is expected to
   * read, each as a feed over all slices.
   */
  public static List<Feed> sourcesOf(ProjectionState state) {
    return sourcesOf(of(state));
  }

  private static List<Feed> sourcesOf(List<Position> positions) {
    return positions.stream().map(it -> it.feed().inAllSlices()).distinct().toList();
  }

  /**
   * Returns the sources of the previous build ({@code former}) that are missing from the sources of
   * its rebuild ({@code next}). If the rebuild has sources, but none in common with the previous
   * build, the result is empty. The application is then assumed to have replaced the sources on
   * purpose, for example tags with slices.
   */
  public static List<Feed> leftOut(List<Feed> former, List<Feed> next) {
    var isReplaced = !next.isEmpty() && next.stream().noneMatch(former::contains);
    return isReplaced ? List.of() : Feed.without(former, next);
  }

  private static List<Position> of(Instance instance, StoredOffset stored) {
    var key = Optional.of(instance.key());
    var offset = numberOf(stored);
    var positions = new ArrayList<Position>();
    for (var feed : instance.sources()) {
      if (!feed.isBySlices()) {
        positions.add(new Position(feed, key, offset));
      }
    }
    for (var share : instance.readShares()) {
      var later = offset.stream().map(own -> Math.max(own, share.after())).findAny();
      positions.add(new Position(share.feed(), key, later));
    }
    return positions;
  }

  private static Position uncovered(Feed feed, long offset) {
    return new Position(feed, Optional.empty(), OptionalLong.of(offset));
  }

  /**
   * Returns the number of a stored offset: 0 before the first envelope, and empty if the offset is
   * not a {@code Sequence}.
   */
  public static OptionalLong numberOf(StoredOffset offset) {
    return offset.value().map(SourcePositions::numberOf).orElse(OptionalLong.of(0));
  }

  /** Returns the number in a serialized {@code Sequence}, or empty for any other type of offset. */
  public static OptionalLong numberOf(Payload offset) {
    return offset.serializerId() == QUERY_SERIALIZER && offset.manifest().equals(SEQUENCE)
        ? OptionalLong.of(Math.max(0, Long.parseLong(new String(offset.bytes().toArray(), UTF_8))))
        : OptionalLong.empty();
  }

  /** Returns the serialized form of the {@code Sequence} with the given number. */
  public static Payload payloadOf(long offset) {
    var digits = Long.toString(offset).getBytes(UTF_8);
    return new Payload(QUERY_SERIALIZER, SEQUENCE, Bytes.wrap(digits));
  }
}
