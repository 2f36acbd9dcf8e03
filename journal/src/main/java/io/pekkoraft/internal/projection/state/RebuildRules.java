package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the readers of a view (a read model in the event store) may switch to its rebuild
 * once the rebuild has caught up. A rebuild fills a new <em>build</em> (a separate set of offsets
 * and rows) while readers still use the old build, which is called the <em>served</em> build.
 *
 * <p>Catching up is not enough, because the store learns the sources of a build (the tags or slice
 * ranges that it reads) only as its projection instances start. For example, if the instance for
 * one of four tags has not started, the rebuild has caught up with all its known sources, but a
 * quarter of its rows are missing.
 *
 * <p>A parameter named {@code served} is the state of the served build. That state must list all
 * instances of the projection, and not only the caller's instance.
 */
public final class RebuildRules {
  private static final String AN_INSTANCE = "an instance for each part of its source";

  private RebuildRules() {}

  /**
   * Returns what the rebuild is waiting for, apart from catching up, or empty if this method finds
   * no such obstacle. The text does not name any tag, because it is also shown to callers of the
   * admin HTTP API who have not authenticated with the admin token.
   *
   * @param served the state of the served build. A rebuild must be in progress
   */
  public static Optional<String> obstacle(ProjectionState served) {
    var rebuild = served.rebuilding().orElseThrow();
    var positions = SourcePositions.of(rebuild);
    if (rebuild.gap().isMissed() || rebuild.skips().hasUnlisted()) {
      return Optional.of("an operator to finish or cancel it, because it has missed events");
    } else if (hasForeignSource(rebuild)
        || positions.stream().anyMatch(it -> it.offset().isEmpty())) {
      return Optional.of("an operator to finish it, because the end of its source is unknown");
    } else if (positions.isEmpty() || positions.stream().anyMatch(it -> it.instance().isEmpty())) {
      return Optional.of(AN_INSTANCE);
    } else if (hasOtherKindOfSource(served)) {
      return Optional.of(
          "an operator to finish it, because it is unknown whether it reads all events from which"
              + " the old rows were built");
    } else if (!unreadParts(served).isEmpty()) {
      return Optional.of(AN_INSTANCE);
    }
    var own = indexesOf(rebuild);
    return own.declared().stream()
        .filter(id -> indexesOf(served).usable().contains(id) && !own.usable().contains(id))
        .findFirst()
        .map(id -> "index " + id + " to be filled");
  }

  /**
   * Returns true if the served build can continue to process envelopes during its rebuild, which
   * requires that it is known to read only from this store. With an external source such as Kafka,
   * the two builds would be two consumers in one consumer group, and each would receive only some
   * of the records. If the result is false when the rebuild starts, the served build normally
   * processes no envelopes until the rebuild ends, and readers see its rows as they were.
   */
  public static boolean canRunBesideRebuild(ProjectionState served) {
    return !SourcePositions.of(served).isEmpty() && !hasForeignSource(served);
  }

  /**
   * Returns true if the sources of the two builds cannot be compared. There are two such cases:
   *
   * <ul>
   *   <li>The served build has stored an offset of an external source, such as a Kafka topic.
   *   <li>The rebuild reads only slice ranges, but the served build has another kind of source,
   *       such as a tag.
   * </ul>
   *
   * A source that reads a slice range covers one entity type. A Kafka topic or a tag may contain
   * events of any entity types, so it is unknown which sources the rebuild needs to replace it.
   */
  private static boolean hasOtherKindOfSource(ProjectionState served) {
    return hasForeignSource(served)
        || !feedsOf(served).stream().allMatch(Feed::isBySlices)
            && feedsOf(served.rebuilding().orElseThrow()).stream().allMatch(Feed::isBySlices);
  }

  /**
   * Returns the tags and slice ranges of the served build that {@link SourcePositions#of} does not
   * list for its rebuild yet. The result is empty if no rebuild is in progress.
   */
  public static List<Feed> unreadParts(ProjectionState served) {
    if (served.rebuilding().isEmpty()) {
      return List.of();
    }
    var read = feedsOf(served.rebuilding().get());
    return feedsOf(served).stream().flatMap(feed -> feed.without(read).stream()).toList();
  }

  /**
   * Returns true if the build appears to read an external source such as Kafka: it has stored the
   * offset of a partition, or of an instance that has registered no query of this store.
   */
  public static boolean hasForeignSource(ProjectionState state) {
    return state.offsets().stream()
        .filter(offset -> offset.value().isPresent())
        .anyMatch(offset ->
            offset.isOfPartition()
                || state.instance(offset.key()).map(it -> it.sources().isEmpty()).orElse(true));
  }

  private static List<Feed> feedsOf(ProjectionState state) {
    return SourcePositions.of(state).stream().map(Position::feed).distinct().toList();
  }

  private static Indexes indexesOf(ProjectionState state) {
    return state.view().orElse(ViewState.EMPTY).indexes();
  }
}
