package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Moves slices between the instances of a projection, so that the number of instances can change in
 * a rolling deployment. The store applies these rules to the stored state when an instance
 * registers its <em>sources</em>. Each source is a {@link Feed}, such as a tag or a slice range of
 * an entity type. An instance <em>reads</em> a slice if the slice is among its registered sources,
 * even while the instance is not running. An instance <em>owns</em> a slice if the instance's
 * stored state records how far that slice is processed. An instance that no longer reads a slice
 * still owns it until another instance takes it over. An instance is identified by the <em>key</em>
 * of its {@code ProjectionId}.
 *
 * <p>One offset per instance is not enough for such a change. Suppose that slices 0-511 are
 * processed up to offset 70 and slices 512-1023 up to offset 90, and that one new instance replaces
 * both old instances. Starting from 90, it would miss events, and starting from 70, it would repeat
 * events. So the new instance takes over each slice range as a {@link Share}, which remembers how
 * far that range is processed. The instance starts at 70, and skips the events of slices 512-1023
 * up to 90.
 *
 * <p>Old and new instances run side by side for a while. If each instance simply took its slices
 * when it started, they would take the slices from each other again and again. So an instance first
 * <em>asks</em> the current owner, by storing a timestamp in the owner's {@link SliceOwnership}. A
 * running owner <em>answers</em> with a {@code ClaimSlices} request, which clears the timestamp,
 * and keeps its slices. Slices that their owner still reads move only if the owner does not answer
 * in time.
 *
 * <p>The clock affects only which instance does the work, and not correctness. Each stored offset
 * has a <em>revision</em>, which counts its writes, and the store rejects a commit that is based on
 * an outdated revision. When an instance takes slices that their owner still reads, the revisions
 * of both instances are incremented, so the store rejects all their commits that are in flight.
 */
public final class SliceHandover {
  /**
   * How long the owner of slices has to answer before another instance may take the slices. A
   * running owner checks for such a request once per second.
   */
  public static final long PATIENCE_MILLIS = 3000;

  /**
   * The run number that marks a stored offset as written by this class rather than by a run of the
   * instance. A run lasts from a start of the instance until its next restart.
   */
  public static final long RUN = Long.MAX_VALUE;

  private final Instance before;
  private final List<Feed> sources;
  private final long now;
  private final List<Share> taken = new ArrayList<>();
  private ProjectionState state;
  private Pause pause;

  private SliceHandover(ProjectionState state, Instance before, List<Feed> sources, long now) {
    this.state = state;
    this.before = before;
    this.sources = sources;
    this.now = now;
    this.pause = before.pause();
  }

  /**
   * Returns the state after recording that an instance is alive and reads the given sources. The
   * instance receives each slice of those sources that has no owner, that its owner no longer
   * reads, or whose owner has not answered in time. It asks the owners for the other slices.
   *
   * @param state the stored state of the projection, with all instances
   * @param now the current time, in milliseconds since 1970
   * @throws SequenceConflict if slices would have to move but cannot, for example because it is
   *     unknown how far they have been processed
   */
  public static ProjectionState claim(
      ProjectionState state, String key, List<Feed> sources, long now) {
    return new SliceHandover(state, state.instanceOrNew(key), sources, now).claim();
  }

  /**
   * Returns the state in which an instance is marked as given up, which means that the instance has
   * been declared to no longer run, for example with {@code ctl retire}. The instance's offset
   * receives a new revision. If the instance is in fact running, that revision ends its run. The
   * instance then restarts and registers again, which removes the mark.
   */
  public static ProjectionState giveUp(ProjectionState state, Instance instance) {
    return new SliceHandover(state, instance, instance.sources(), 0)
        .fenced(instance.withGivenUp(true), state.offsetOf(instance.key()).value());
  }

  /**
   * Returns true if the instance must send a {@code ClaimSlices} request, either to obtain slices
   * that it does not own yet, or to answer another instance that has asked for its slices.
   */
  public static boolean isUnderWay(Instance instance) {
    return instance.ownership().askedAt() != 0 || !instance.missingSlices().isEmpty();
  }

  /**
   * Returns true if the given sources add an entity type to an instance that already reads slices
   * of its own, so that the instance would start to read that type from its current offset. Like a
   * handover, such a change increments the revision of the offset, so that a run without the new
   * type can no longer commit.
   *
   * <p>The result is false if any old or new source is not a query by slices, or if the stored
   * offset is not a {@code Sequence}.
   */
  public static boolean addsType(ProjectionState state, String key, List<Feed> sources) {
    var instance = state.instanceOrNew(key);
    return !instance.readShares().isEmpty()
        && SourcePositions.numberOf(state.offsetOf(key)).isPresent()
        && Stream.concat(instance.sources().stream(), sources.stream()).allMatch(Feed::isBySlices)
        && !sources.stream().allMatch(feed -> hasRead(instance, feed));
  }

  /**
   * Returns the state with the shares of an instance adjusted to an offset that an operator or the
   * application has set. If the offset moves backward, all slices that the instance reads go back
   * to that offset. If it moves forward to a {@code Sequence} offset, the shares stay unchanged.
   * The instance then still skips the processed events of a share that is ahead of the new offset.
   *
   * @throws SequenceConflict if the instance is waiting for slices, because their handover would
   *     overwrite the offset
   */
  public static ProjectionState offsetSet(ProjectionState state, StoredOffset next) {
    var instance = state.instanceOrNew(next.key());
    if (!instance.missingSlices().isEmpty()) {
      throw new SequenceConflict(
          "The offset of instance "
              + PrintableText.line(next.key())
              + " of projection "
              + state.name()
              + " is not set, because other instances own slices that it reads. Set the offsets of"
              + " those instances, or wait until this instance has taken the slices over.");
    }
    var to = SourcePositions.numberOf(next).orElse(0);
    var isForward = to > 0 && to >= SourcePositions.numberOf(state.offsetOf(next.key())).orElse(0);
    if (isForward || instance.readShares().isEmpty()) {
      return state;
    }
    var shares =
        instance.ownership().shares().stream()
            .map(share -> instance.reads(share) ? new Share(share.feed(), 0) : share);
    return state.with(instance.withShares(shares.toList()));
  }

  private ProjectionState claim() {
    var wanted = Feed.without(bySlices(sources), before.ownership().feeds());
    var owned = state.instances().stream().flatMap(it -> it.ownership().feeds().stream()).toList();
    var neverOwned = Share.ofAll(Feed.without(wanted, owned), 0);
    for (var other : state.instances()) {
      if (!other.key().equals(before.key())) {
        takeFrom(other, wanted);
      }
    }

    if (taken.isEmpty() && !hasOtherSlices() && !addsType(state, before.key(), sources)) {
      var shares = Stream.concat(before.ownership().shares().stream(), neverOwned.stream());
      return state.with(ownerOf(shares.toList()));
    }
    var shares = new ArrayList<>(taken);
    for (var share : before.ownership().shares()) {
      var current = before.reads(share) ? share.atLeast(offsetOf(before)) : share;
      shares.addAll(current.within(sources));
      shares.addAll(current.without(sources));
    }
    // Choose the offset from which the slices that never had an owner are read. If the instance has
    // read other slices of the same entity type, its offset only says how far those other slices
    // are processed, so the new slices start at 0. If the entity type is new to the instance, the
    // new slices start at the instance's offset. A new instance thus respects an initial offset
    // that the application has set. An existing instance thus skips the added type's events up to
    // its offset. If there are such events, GapDetector.admit normally rejects the added type,
    // unless the application or an operator accepts their loss.
    neverOwned.forEach(it -> shares.add(hasRead(it.feed()) ? it : it.atLeast(offsetOf(before))));
    return beginningAtLowestShare(ownerOf(shares));
  }

  /**
   * Takes over the wanted slices that the other instance owns but no longer reads. Wanted slices
   * that the other instance still reads are taken over only if it has not answered in time, and are
   * asked for otherwise.
   */
  private void takeFrom(Instance other, List<Feed> wanted) {
    var ownership = other.ownership();
    var isWanted = other.readShares().stream().anyMatch(share -> !share.within(wanted).isEmpty());
    var isSilent =
        ownership.askedAt() != 0 && Math.abs(now - ownership.askedAt()) >= PATIENCE_MILLIS;

    // Read the owner's offset even if the owner still has time to answer. If that offset is not a
    // Sequence, offsetOf throws, so the handover fails immediately instead of after the wait.
    var processedTo = isWanted ? offsetOf(other) : 0;

    var kept = new ArrayList<Share>();
    for (var share : ownership.shares()) {
      if (other.reads(share) && !isSilent) {
        kept.add(share);
        continue;
      }
      kept.addAll(share.without(wanted));
      for (var part : share.within(wanted)) {
        taken.add(other.reads(share) ? part.atLeast(processedTo) : part);
      }
    }

    var askedAt = isWanted && ownership.askedAt() == 0 ? now : ownership.askedAt();
    var next = other.withOwnership(ownership.withShares(kept).withAskedAt(askedAt));
    if (isWanted && isSilent) {
      inheritPauseOf(other);
      state = fenced(next, state.offsetOf(other.key()).value());
    } else {
      state = state.with(next);
    }
  }

  /**
   * Inherits the pause of the slices' former owner, because an operator who has paused an instance
   * expects that its events are not processed. A later request to pause or resume this instance
   * takes precedence.
   */
  private void inheritPauseOf(Instance other) {
    if (other.pause().isPaused() && other.pause().at() > pause.at()) {
      pause = other.pause();
    }
  }

  /**
   * Returns true if the instance now reads different slice ranges than it had registered before.
   * The ranges of a newly added entity type do not count.
   */
  private boolean hasOtherSlices() {
    return !sources.containsAll(bySlices(before.sources()))
        || bySlices(sources).stream().anyMatch(it -> hasRead(it) && !before.sources().contains(it));
  }

  private boolean hasRead(Feed feed) {
    return hasRead(before, feed);
  }

  /** Returns true if the instance reads or owns any slices of the feed's entity type. */
  private static boolean hasRead(Instance instance, Feed feed) {
    return Stream.concat(instance.sources().stream(), instance.ownership().feeds().stream())
        .anyMatch(it -> it.inAllSlices().equals(feed.inAllSlices()));
  }

  private Instance ownerOf(List<Share> shares) {
    var ownership = before.ownership().withShares(shares).withAskedAt(0);
    return new Instance(before.key(), pause, sources, ownership);
  }

  private ProjectionState beginningAtLowestShare(Instance owner) {
    requireOnlySlices(before);
    requireOnlySlices(owner);
    var lowest = owner.readShares().stream().mapToLong(Share::after).min().orElse(0);
    return fenced(
        owner, lowest == 0 ? Optional.empty() : Optional.of(SourcePositions.payloadOf(lowest)));
  }

  /**
   * Returns the state with the given instance and a new revision of its offset, so that the
   * instance's current run must end.
   */
  private ProjectionState fenced(Instance instance, Optional<Payload> offset) {
    var next = state.offsetOf(instance.key()).next(RUN, offset);
    var ownership = instance.ownership();
    var changed = new SliceOwnership(ownership.shares(), next.revision(), ownership.askedAt());
    return state.with(instance.withOwnership(changed)).with(next);
  }

  private long offsetOf(Instance instance) {
    return SourcePositions.numberOf(state.offsetOf(instance.key()))
        .orElseThrow(() ->
            refusal(
                "the offset of instance "
                    + PrintableText.line(instance.key())
                    + " is not a Sequence offset of this event store. Set such an offset with"
                    + " `pekko-raft ctl set-offset`"));
  }

  /**
   * Rejects the handover if the instance also has a query that is not by slices. All queries of an
   * instance share one offset, so changing that offset would make the other query repeat or skip
   * events.
   */
  private void requireOnlySlices(Instance instance) {
    if (!instance.sources().stream().allMatch(Feed::isBySlices)) {
      throw refusal("it also has a query that is not by slices. Keep its slices as they were");
    }
  }

  private SequenceConflict refusal(String reason) {
    return new SequenceConflict(
        "Instance "
            + PrintableText.line(before.key())
            + " of projection "
            + state.name()
            + " can't take over its slices, because "
            + reason
            + ", or rebuild the projection.");
  }

  private static List<Feed> bySlices(List<Feed> feeds) {
    return feeds.stream().filter(Feed::isBySlices).toList();
  }
}
