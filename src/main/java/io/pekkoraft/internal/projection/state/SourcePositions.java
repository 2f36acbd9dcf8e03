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
 * Tells how far a projection has read each part of its source. The lag, the deletions that wait for
 * a projection, and the status all rest on this one answer.
 */
public final class SourcePositions {
  /** How Pekko serializes a {@code Sequence}: the id of the serializer, and the manifest. */
  private static final int QUERY_SERIALIZER = 39;

  private static final String SEQUENCE = "SEQ";

  private SourcePositions() {}

  /**
   * The positions of one generation. If it reads some slices of an entity type, the other slices
   * are part of its source too, and so are its former sources. The result is empty until an
   * instance has run a query of this store.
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
    // Slices can't be given up while the projection reads other slices of their entity type.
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
   * Where the instances that an operator has retired have stopped. No deletion waits for these
   * positions, and a view lacks the events after them.
   */
  public static List<Position> ofGivenUp(ProjectionState state) {
    return state.instances().stream()
        .filter(Instance::isGivenUp)
        .flatMap(it -> of(it, state.offsetOf(it.key())).stream())
        .toList();
  }

  /** Whether a feed may have entries of an entity. The tags of a swept event are unknown. */
  public static boolean mayHaveEntity(Feed feed, String id) {
    return Namespace.of(feed.name()).contains(id)
        && (!feed.isBySlices()
            || Namespace.local(feed.name()).equals(PersistenceIds.typeOf(Namespace.local(id))));
  }

  /** The tags and entity types of one generation's source, each with all slices. */
  public static List<Feed> sourcesOf(ProjectionState state) {
    return sourcesOf(of(state));
  }

  private static List<Feed> sourcesOf(List<Position> positions) {
    return positions.stream().map(it -> it.feed().inAllSlices()).distinct().toList();
  }

  /**
   * The sources of a generation that the next one lacks. If that has only others, such as slices in
   * place of tags, they replace the former ones.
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

  /** 0 before the first envelope, and empty for an offset that is no {@code Sequence}. */
  public static OptionalLong numberOf(StoredOffset offset) {
    return offset.value().map(SourcePositions::numberOf).orElse(OptionalLong.of(0));
  }

  /** The number in a stored {@code Sequence}; empty for any other offset. */
  public static OptionalLong numberOf(Payload offset) {
    return offset.serializerId() == QUERY_SERIALIZER && offset.manifest().equals(SEQUENCE)
        ? OptionalLong.of(Math.max(0, Long.parseLong(new String(offset.bytes().toArray(), UTF_8))))
        : OptionalLong.empty();
  }

  /** The stored form of a {@code Sequence}. */
  public static Payload payloadOf(long offset) {
    var digits = Long.toString(offset).getBytes(UTF_8);
    return new Payload(QUERY_SERIALIZER, SEQUENCE, Bytes.wrap(digits));
  }
}
