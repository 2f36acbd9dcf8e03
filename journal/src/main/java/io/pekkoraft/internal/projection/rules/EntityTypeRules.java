package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.List;

/**
 * Rejects changes to the entity types that a projection instance reads, if the change would lose
 * events or deliver them out of order. An instance is the part of a projection that has one {@code
 * ProjectionId}. {@link InstanceRules} applies these checks when an instance registers (records in
 * the store which queries it reads) or takes over slices from another instance.
 *
 * <p>An instance has a single offset for all its entity types. Suppose that it has been reading
 * customers and orders, and that a new release of the application reads only customers. That
 * release would move the offset past orders that have not been processed. The same can happen
 * unintentionally during the deployment that adds the orders, if the instance moves to a node that
 * still runs the old release. Therefore entity types that have been read together must be read
 * together until the projection is rebuilt.
 *
 * @param state the state of one build (one pass of the projection over the events, from its
 *     creation or from a rebuild), with all instances
 * @param key the key of the instance that wants to read the sources
 * @param sources the queries that the instance wants to read, such as slice ranges of entity types
 */
record EntityTypeRules(ProjectionState state, String key, List<Feed> sources) {
  /**
   * Checks that an instance that continues to read an entity type in some slices also keeps the
   * other entity types that these slices have been read with. The instance may add an entity type,
   * but not to slices that it takes over from another instance. The check applies to offsets of the
   * type {@code Sequence}.
   *
   * @throws SequenceConflict if the instance would continue reading slices with some but not all of
   *     the entity types that they have been read with, or if it would take slices over from
   *     another instance and add an entity type at the same time
   */
  void requireSameTypes() {
    for (var instance : state.instances()) {
      // Skip instances whose offset is not a Sequence, because an offset of an application-defined
      // type may hold a separate position for each entity type.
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

  /**
   * Returns the slice ranges, per entity type, that an instance reads. For the instance that is
   * being checked, all recorded ranges are included, even those that it is still waiting to take
   * over from another instance.
   */
  private List<Feed> feedsOf(Instance instance) {
    return instance.key().equals(key)
        ? instance.sources().stream().filter(Feed::isBySlices).toList()
        : instance.readShares().stream().map(Share::feed).toList();
  }

  /**
   * Checks the new sources in one range of slices that an instance has been reading.
   *
   * @param owner the instance that has been reading the slices, which may be the instance that is
   *     being checked
   * @param read the slice ranges that {@code owner} reads
   * @param common the slices of one entity type that are both in {@code read} and in the new
   *     sources
   */
  private void check(Instance owner, List<Feed> read, Feed common) {
    if (!Feed.without(inSlicesOf(common, read), sources).isEmpty()) {
      throw refusal(
          "no longer reads all entity types that the projection has been reading in the instance's"
              + " slices, so its offset would move past unprocessed events of the omitted types. If"
              + " this node still runs the old release during a deployment that adds a type, the"
              + " error disappears when the node is replaced. Otherwise keep all entity types in"
              + " the source, and let the handler ignore the events that it does not need."
              + " Alternatively, "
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
              + PrintableText.line(owner.key())
              + ", so it would get the events of that type out of order. Change the entity types"
              + " and the number of instances in separate deployments, or run `pekko-raft ctl"
              + " rebuild "
              + state.name()
              + "` when all nodes have this release.");
    }
  }

  /**
   * Checks that the offset of an instance that adds an entity type (see {@link
   * SliceHandover#addsType}) has not advanced since the instance started. The instance will skip
   * all events of the added type up to its current offset. {@code GapDetector.admit} decides
   * whether that is acceptable, based on the offset with which the instance started. If the offset
   * has advanced since then, the instance could miss further events of that type.
   *
   * @param checkedTo the offset with which the instance started
   * @throws SequenceConflict if the offset has advanced since then, for example because the same
   *     instance is still running on a node with the previous release
   */
  void requireAddedTypesChecked(long checkedTo) {
    if (SliceHandover.addsType(state, key, sources)
        && SourcePositions.numberOf(state.offsetOf(key)).orElseThrow() > checkedTo) {
      throw refusal(
          "can't add an entity type while an older release of it is processing events. It tries"
              + " again when it restarts.");
    }
  }

  /**
   * Returns the parts of the slice-based {@code feeds} that fall within the slices of {@code
   * range}, whatever their entity type.
   */
  private static List<Feed> inSlicesOf(Feed range, List<Feed> feeds) {
    return feeds.stream()
        .filter(Feed::isBySlices)
        .flatMap(it ->
            it.within(new Feed(it.kind(), it.name(), range.minSlice(), range.maxSlice())).stream())
        .toList();
  }

  private SequenceConflict refusal(String reason) {
    return new SequenceConflict(
        "Instance " + PrintableText.line(key) + " of projection " + state.name() + " " + reason);
  }
}
