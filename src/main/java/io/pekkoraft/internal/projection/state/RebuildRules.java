package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the readers of a view may switch to its rebuild, once that has caught up.
 * Catching up is not enough: if the instance for one of four tags has not started, the rebuild has
 * caught up with all that it knows of, and lacks a quarter of the rows.
 *
 * <p>Each method takes the state of the served generation, with all its instances.
 */
public final class RebuildRules {
  private static final String AN_INSTANCE = "an instance for each part of its source";

  private RebuildRules() {}

  /**
   * What the rebuild waits for, apart from catching up. The text names no tag, because it is shown
   * without the admin token.
   *
   * @param served must have a rebuild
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
          "an operator to finish it, because it is unknown whether it reads all that the old rows"
              + " have");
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
   * Whether the served generation can take envelopes beside its rebuild. With another source than
   * this store it can't, because two consumers of one Kafka group would divide the records between
   * the generations. It is then frozen for the whole rebuild.
   */
  public static boolean canRunBesideRebuild(ProjectionState served) {
    return !SourcePositions.of(served).isEmpty() && !hasForeignSource(served);
  }

  /** A tag or a topic does not tell which entity types must have an instance to replace it. */
  private static boolean hasOtherKindOfSource(ProjectionState served) {
    return hasForeignSource(served)
        || !feedsOf(served).stream().allMatch(Feed::isBySlices)
            && feedsOf(served.rebuilding().orElseThrow()).stream().allMatch(Feed::isBySlices);
  }

  /** The parts of the served generation's source that no instance of its rebuild reads yet. */
  public static List<Feed> unreadParts(ProjectionState served) {
    if (served.rebuilding().isEmpty()) {
      return List.of();
    }
    var read = feedsOf(served.rebuilding().get());
    return feedsOf(served).stream().flatMap(feed -> feed.without(read).stream()).toList();
  }

  /** Whether a generation has an offset that no query of this store has given it. */
  public static boolean hasForeignSource(ProjectionState state) {
    return state.offsets().stream()
        .filter(offset -> offset.value().isPresent())
        .anyMatch(
            offset ->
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
