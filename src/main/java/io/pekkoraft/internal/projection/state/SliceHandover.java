package io.pekkoraft.internal.projection.state;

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
 * Moves slices between the instances of a projection, so that their number can change in a rolling
 * deployment.
 *
 * <p>One offset for each instance does not suffice for that. Say that the slices 0-511 are
 * processed up to offset 70 and the others up to 90, and one instance replaces both. From 90 it
 * would miss events, and from 70 it would repeat some. So it takes each range as a {@link Share}
 * that remembers its offset, begins at 70, and skips the events of 512-1023 up to 90.
 *
 * <p>Old and new instances run side by side for a while. If each took its slices when it starts,
 * they would take them from each other again and again. So an instance first asks the owner, and
 * takes the slices only if that does not answer in time. The clock affects only who does the work:
 * a handover raises the revisions of both offsets, which refuses all commits that are under way.
 */
public final class SliceHandover {
  /** How long an owner may take to answer. It looks for the question once a second. */
  public static final long PATIENCE_MILLIS = 3000;

  /** Stands for the run in an offset that a handover has written. */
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
   * Records that an instance is alive and reads these sources. It gets those of their slices that
   * are free, and asks for the others.
   *
   * @param state with all instances
   * @param now in milliseconds since 1970
   * @throws SequenceConflict if slices would have to move, and it is unknown how far they are read
   */
  public static ProjectionState claim(
      ProjectionState state, String key, List<Feed> sources, long now) {
    return new SliceHandover(state, state.instanceOrNew(key), sources, now).claim();
  }

  /**
   * Marks an instance as given up. If it runs after all, the new revision of its offset ends its
   * run, and the next run removes the mark.
   */
  public static ProjectionState giveUp(ProjectionState state, Instance instance) {
    return new SliceHandover(state, instance, instance.sources(), 0)
        .fenced(instance.withGivenUp(true), state.offsetOf(instance.key()).value());
  }

  /** Whether an instance must claim its sources again, in order to ask or to answer. */
  public static boolean isUnderWay(Instance instance) {
    return instance.ownership().askedAt() != 0 || !instance.missingSlices().isEmpty();
  }

  /**
   * Whether an instance that owns slices would begin to read a further entity type from its offset.
   * That counts as a handover, so a run that lacks the type can't commit any more.
   */
  public static boolean addsType(ProjectionState state, String key, List<Feed> sources) {
    var instance = state.instanceOrNew(key);
    return !instance.readShares().isEmpty()
        && SourcePositions.numberOf(state.offsetOf(key)).isPresent()
        && Stream.concat(instance.sources().stream(), sources.stream()).allMatch(Feed::isBySlices)
        && !sources.stream().allMatch(feed -> hasRead(instance, feed));
  }

  /**
   * Adjusts the shares of an instance whose offset an operator sets. If that goes back, all its
   * slices go back to it. If it goes forward, it still skips what former owners have processed.
   *
   * @throws SequenceConflict if it waits for slices, whose handover would replace the offset
   */
  public static ProjectionState offsetSet(ProjectionState state, StoredOffset next) {
    var instance = state.instanceOrNew(next.key());
    if (!instance.missingSlices().isEmpty()) {
      throw new SequenceConflict(
          "The offset of instance "
              + next.key()
              + " of projection "
              + state.name()
              + " is not set, because other instances own slices that it reads. Set their offsets,"
              + " or wait until it has taken the slices over.");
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
    // The offset of a new instance is its initial one. Any other says nothing about further slices.
    neverOwned.forEach(it -> shares.add(hasRead(it.feed()) ? it : it.atLeast(offsetOf(before))));
    return beginningAtLowestShare(ownerOf(shares));
  }

  /** Takes the wanted slices that the other no longer reads, or all if it has not answered. */
  private void takeFrom(Instance other, List<Feed> wanted) {
    var ownership = other.ownership();
    var isWanted = other.readShares().stream().anyMatch(share -> !share.within(wanted).isEmpty());
    var isSilent =
        ownership.askedAt() != 0 && Math.abs(now - ownership.askedAt()) >= PATIENCE_MILLIS;

    var processedTo = isWanted ? offsetOf(other) : 0; // An unknown one is refused before the wait.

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

  /** An operator who has paused an instance expects that its events wait. */
  private void inheritPauseOf(Instance other) {
    if (other.pause().isPaused() && other.pause().at() > pause.at()) {
      pause = other.pause();
    }
  }

  /** Whether the instance has kept its key, and reads other slices than before. */
  private boolean hasOtherSlices() {
    return !sources.containsAll(bySlices(before.sources()))
        || bySlices(sources).stream().anyMatch(it -> hasRead(it) && !before.sources().contains(it));
  }

  private boolean hasRead(Feed feed) {
    return hasRead(before, feed);
  }

  /** Whether an instance has read any slices of the feed's entity type. */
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

  /** Stores an instance with a new revision of its offset, so that its present run must end. */
  private ProjectionState fenced(Instance instance, Optional<Payload> offset) {
    var next = state.offsetOf(instance.key()).next(RUN, offset);
    var ownership = instance.ownership();
    var changed = new SliceOwnership(ownership.shares(), next.revision(), ownership.askedAt());
    return state.with(instance.withOwnership(changed)).with(next);
  }

  private long offsetOf(Instance instance) {
    return SourcePositions.numberOf(state.offsetOf(instance.key()))
        .orElseThrow(
            () ->
                refusal(
                    "the offset of instance "
                        + instance.key()
                        + " is no Sequence of this store. Set one with `pekko-raft ctl"
                        + " set-offset`"));
  }

  /** Its other queries share its offset, and would repeat or skip events. */
  private void requireOnlySlices(Instance instance) {
    if (!instance.sources().stream().allMatch(Feed::isBySlices)) {
      throw refusal("it also has a query that is not by slices. Keep its slices as they were");
    }
  }

  private SequenceConflict refusal(String reason) {
    return new SequenceConflict(
        "Instance "
            + before.key()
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
