package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.List;

/**
 * Rejects the changes to the entity types of a source that would lose events, or deliver them out
 * of order.
 *
 * <p>An instance has one offset for all its entity types. Say that it has read customers and
 * orders, and a release reads only customers. That release would move the offset past orders that
 * nobody has processed. This also happens without anybody's intent, when an instance moves to an
 * old node during the deployment that adds the orders. So types that were read together stay
 * together until a rebuild.
 *
 * @param state of one generation, with all instances
 * @param key of the instance that claims the sources
 */
record EntityTypeRules(ProjectionState state, String key, List<Feed> sources) {
  /**
   * @throws SequenceConflict if the instance would continue slices with fewer types than they were
   *     read with, or would take them from another instance and add a type at the same time
   */
  void requireSameTypes() {
    for (var instance : state.instances()) {
      // An offset of the application's own type may hold a position for each entity type.
      if (SourcePositions.numberOf(state.offsetOf(instance.key())).isPresent()) {
        var read = feedsOf(instance);
        for (var feed : read) {
          for (var source : sources) {
            source.within(feed).ifPresent(common -> check(instance, read, common));
          }
        }
      }
    }
  }

  /** An instance that is waiting for its slices has recorded their types too. */
  private List<Feed> feedsOf(Instance instance) {
    return instance.key().equals(key)
        ? instance.sources().stream().filter(Feed::isBySlices).toList()
        : instance.readShares().stream().map(Share::feed).toList();
  }

  /**
   * @param common slices of one type that both the owner and the claiming instance read
   */
  private void check(Instance owner, List<Feed> read, Feed common) {
    if (!Feed.without(inSlicesOf(common, read), sources).isEmpty()) {
      throw refusal(
          "no longer reads all entity types that these slices were read with, and would pass the"
              + " events of the others. On an old node during a deployment that adds a type, this"
              + " error ends when the node is replaced. Otherwise keep each type in the list, and"
              + " let the handler ignore its events. Or "
              + (state.view().isPresent()
                  ? "run `pekko-raft ctl rebuild "
                      + state.name()
                      + "` when all nodes have this release, and then again with --finish --force."
                  : "give the projection another name, and let it begin with"
                      + " RaftProjection.withInitialOffset."));
    }
    var owned = state.instances().stream().flatMap(it -> it.ownership().feeds().stream()).toList();
    if (!owner.key().equals(key) && !Feed.without(inSlicesOf(common, sources), owned).isEmpty()) {
      throw refusal(
          "adds an entity type to slices of instance "
              + owner.key()
              + ", so it would get the events of that type out of order. Change the entity types"
              + " and the number of instances in separate deployments, or run `pekko-raft ctl"
              + " rebuild "
              + state.name()
              + "` when all nodes have this release.");
    }
  }

  /**
   * Before an instance adds a type, it checks that the type has no events before its offset.
   *
   * @param checkedTo the offset of the instance at that check
   * @throws SequenceConflict if another run of the instance has moved the offset since
   */
  void requireAddedTypesChecked(long checkedTo) {
    if (SliceHandover.addsType(state, key, sources)
        && SourcePositions.numberOf(state.offsetOf(key)).orElseThrow() > checkedTo) {
      throw refusal(
          "can't add an entity type while an older release of it is processing events. It tries"
              + " again when it restarts.");
    }
  }

  /** The parts of some feeds by slices that lie within the slices of {@code range}. */
  private static List<Feed> inSlicesOf(Feed range, List<Feed> feeds) {
    return feeds.stream()
        .filter(Feed::isBySlices)
        .flatMap(
            it ->
                it
                    .within(new Feed(it.kind(), it.name(), range.minSlice(), range.maxSlice()))
                    .stream())
        .toList();
  }

  private SequenceConflict refusal(String reason) {
    return new SequenceConflict(
        "Instance " + key + " of projection " + state.name() + " " + reason);
  }
}
