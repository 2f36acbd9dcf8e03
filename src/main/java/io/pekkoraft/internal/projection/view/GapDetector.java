package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.FeedRequests.SweptEvent;
import io.pekkoraft.internal.store.SourceBacklog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * Finds out whether one generation of a projection lacks events that were swept.
 *
 * <p>The store remembers up to which offset each feed has lost events. A projection that is behind
 * that offset has a gap, which anybody can see, even while it is paused. Once it has passed the
 * offset, nothing would show the gap. So its reader stops there until the gap is stored.
 *
 * <p>The entities that were removed before the generation started are no gap: see {@link
 * SourceStarts}.
 */
public record GapDetector(StoredProjection stored, long buildNumber) {

  /**
   * How an instance treats the events that were deleted before it begins.
   *
   * @param isFromScratch see {@link SourceStarts#isFromScratch}
   * @param acceptsGap whether the application accepts that events are missing
   */
  public record Beginning(boolean isFromScratch, boolean acceptsGap) {}

  /**
   * Checks a query before the store records it as a source. It passes if the projection has begun
   * to read that feed earlier.
   *
   * @param begunIn the state in which the instance's run has begun
   * @return fails with an {@link IllegalStateException} if the instance would begin behind a
   *     deletion, or if a view would lack the earlier events of a source that it adds
   */
  public CompletionStage<Done> admit(
      ProjectionState begunIn, String key, Feed feed, Beginning beginning) {
    return read(/* mayBeStale= */ false)
        .thenCompose(
            state ->
                state
                    .filter(it -> isBeginning(it, feed))
                    .map(it -> admitBeginning(begunIn, it, key, feed, beginning))
                    .orElse(completedStage(Done.done())));
  }

  private CompletionStage<Done> admitBeginning(
      ProjectionState begunIn, ProjectionState state, String key, Feed feed, Beginning beginning) {
    var gap = state.gap();
    return objection(begunIn, state, key, feed, beginning, gap.acceptedTo())
        .thenCompose(
            objection -> {
              if (objection.isEmpty()) {
                return completedStage(Done.done());
              } else if (beginning.acceptsGap()) {
                return accept();
              } else if (!gap.hasUnusedConsent()) {
                return reject(state, key, feed, objection.get());
              }
              return objection(begunIn, state, key, feed, beginning, gap.consentTo())
                  .thenCompose(
                      remaining ->
                          remaining.isPresent()
                              ? reject(state, key, feed, remaining.get())
                              : useConsent());
            });
  }

  /**
   * Fails the instance, and first tells the readers of its view. If the instance has read another
   * source so far, its rows only stand still, and may be read.
   */
  private CompletionStage<Done> reject(
      ProjectionState state, String key, Feed feed, String objection) {
    var recorded =
        state.view().isPresent() && state.instanceOrNew(key).sources().isEmpty()
            ? stored.write(
                new RecordRejection(
                    stored.name(), buildNumber, new ProjectionGap.Rejection(key, feed)))
            : completedStage(Done.done());
    return recorded.thenCompose(done -> CompletableFuture.failedStage(refusal(key, objection)));
  }

  /**
   * Returns the start of a recorded source, and fixes it if no instance has done so.
   *
   * @param end finds the end of the store. Each write up to that offset must be committed
   */
  public CompletionStage<Long> fixStart(
      Feed source, Beginning beginning, Supplier<CompletionStage<Long>> end) {
    return read(/* mayBeStale= */ false)
        .thenCompose(
            state -> {
              // If the generation has ended, the store refuses the run's commits.
              long start =
                  state.map(it -> SourceStarts.of(it, source)).orElse(SourceStarts.BEGINNING);
              if (start != SourceStarts.PENDING) {
                return completedStage(start);
              }
              var offset =
                  beginning.isFromScratch() ? end.get() : completedStage(SourceStarts.BEGINNING);
              return offset
                  .thenCompose(it -> tryToFixStart(source, it, beginning))
                  .thenCompose(done -> fixStart(source, beginning, end));
            });
  }

  /**
   * Tags start one after the other. If an entity with two of them is removed in between, the view
   * gets the events with the first tag and ignores the others, so it has a gap. The state is read
   * after the end of the store, so it has each tag that can start earlier than this one.
   */
  private CompletionStage<Done> tryToFixStart(Feed source, long end, Beginning beginning) {
    return read(/* mayBeStale= */ false)
        .thenCompose(
            state -> {
              if (state.isEmpty() || state.get().gap().startOf(source).isPresent()) {
                return completedStage(Done.done());
              }
              var first = SourceStarts.firstOfOtherTags(state.get(), source);
              var isFirst = first == SourceStarts.PENDING || !beginning.isFromScratch();
              var start = isFirst ? end : Math.max(first, end);
              var others = SourceStarts.otherTags(state.get(), source);
              var checked =
                  start > first
                      ? recordSharedRemoval(source, others, first, start, beginning)
                      : completedStage(Done.done());
              var request =
                  new FixStart(
                      stored.name(), buildNumber, new ProjectionGap.Start(source, start), first);
              return checked.thenCompose(done -> stored.write(request));
            });
  }

  private CompletionStage<Done> recordSharedRemoval(
      Feed tag, List<Feed> otherTags, long after, long upTo, Beginning beginning) {
    return stored
        .client()
        .askAllGroups(
            slice -> new FindSharedRemoval(slice, tag, otherTags, after, upTo), stored.timeout())
        .thenCompose(
            isShared -> {
              if (!isShared.contains(true)) {
                return completedStage(Done.done());
              }
              return beginning.acceptsGap() ? accept() : recordMissed();
            });
  }

  private CompletionStage<Done> useConsent() {
    return stored.write(new ChangeConsent(stored.name(), buildNumber, ChangeConsent.Step.USE));
  }

  private static boolean isBeginning(ProjectionState state, Feed feed) {
    return SourcePositions.of(state).stream()
        .noneMatch(it -> hasBegun(state, it) && it.feed().mayOverlap(feed));
  }

  /** Why a feed that begins now would lack events above {@code acceptedTo}, if it would. */
  private CompletionStage<Optional<String>> objection(
      ProjectionState begunIn,
      ProjectionState state,
      String key,
      Feed feed,
      Beginning beginning,
      long acceptedTo) {
    var offset = SourcePositions.numberOf(begunIn.offsetOf(key));
    var instance = begunIn.instanceOrNew(key);
    var isAdded =
        (state.view().isPresent() || SliceHandover.addsType(begunIn, key, List.of(feed)))
            && !state.skips().isMoved()
            && !instance.sources().isEmpty();
    var start = isAdded ? OptionalLong.of(0) : SourcePositions.numberOf(state.offsetOf(key));
    if (start.isEmpty()) { // Where a time or a foreign offset begins, only its query knows.
      return completedStage(Optional.empty());
    }
    var neededAfter = Math.max(start.getAsLong(), acceptedTo);
    var needed = List.of(new Position(feed, Optional.empty(), OptionalLong.of(neededAfter)));
    // Slices that the instance has taken over may be ahead of its offset.
    var passedTo =
        isAdded
            ? instance.readShares().stream()
                .mapToLong(Share::after)
                .reduce(offset.orElse(0), Math::max)
            : 0;
    var isPassed =
        passedTo <= neededAfter
            ? completedStage(false)
            : stored
                .client()
                .findBacklog(needed, passedTo, /* mayBeStale= */ false, stored.timeout())
                .thenApply(backlog -> !backlog.isEmpty());
    var removedTo = SourceStarts.of(state, feed);
    var isAtZero = SourcePositions.numberOf(state.offsetOf(key)).equals(OptionalLong.of(0));
    if (removedTo == SourceStarts.PENDING && !(beginning.isFromScratch() && isAtZero)) {
      removedTo = SourceStarts.BEGINNING;
    }
    return anySwept(List.of(new NeededEvents(feed, start.getAsLong(), acceptedTo, removedTo)))
        .thenCombine(
            isPassed,
            (isSwept, hasPassed) ->
                hasPassed
                    ? Optional.of("it adds a source that has events before its offset")
                    : Optional.of("events of its source were deleted").filter(it -> isSwept));
  }

  /** Slices that an instance has given up have begun, also if it has processed nothing of them. */
  private static boolean hasBegun(ProjectionState state, Position position) {
    return position.instance().isPresent()
        || state.instances().stream()
            .anyMatch(it -> it.ownership().feeds().contains(position.feed()));
  }

  private IllegalStateException refusal(String key, String objection) {
    return new IllegalStateException(
        "Instance "
            + key
            + " of projection "
            + stored.name()
            + " does not begin, because "
            + objection
            + ", and the result would lack them. Run `pekko-raft ctl rebuild "
            + stored.name()
            + "`, with --force if events were deleted. To do without the events, wrap its source"
            + " with RaftProjection.acceptingGap.");
  }

  /** Whether any of these events is gone. */
  public CompletionStage<Boolean> anySwept(List<NeededEvents> needed) {
    return lastSwept(needed, /* mayBeStale= */ false).thenApply(swept -> !swept.isEmpty());
  }

  /** Whether the feed of any position has an event after it, or has lost such an event. */
  public CompletionStage<Boolean> hasEventsAfter(
      ProjectionState state, List<Position> positions, boolean mayBeStale) {
    if (positions.isEmpty()) {
      return completedStage(false);
    }
    var needed = SourceStarts.neededAfter(state, positions);
    return stored
        .client()
        .findBacklog(positions, SourceBacklog.NOW, mayBeStale, stored.timeout())
        .thenCompose(
            backlog ->
                backlog.isEmpty()
                    ? lastSwept(needed, mayBeStale).thenApply(swept -> !swept.isEmpty())
                    : completedStage(true));
  }

  /** Accepts that the events which were swept so far are missing. */
  public CompletionStage<Done> accept() {
    return stored.write(new RecordGap(stored.name(), buildNumber, /* isAccepted= */ true));
  }

  /**
   * Lets an instance begin without the events that were swept so far. Unlike after {@link #accept},
   * the generation counts as complete until an instance makes use of that.
   */
  public CompletionStage<Done> consent() {
    return stored.write(new ChangeConsent(stored.name(), buildNumber, ChangeConsent.Step.GIVE));
  }

  /**
   * Stores the gap that the reader of an instance has noticed, unless it is accepted, or lies in
   * slices that a former instance has processed. An operator's consent makes it an accepted one.
   *
   * @param start where the reader has begun, which a stored time does not tell
   */
  public CompletionStage<Done> record(String key, long start) {
    Function<Position, OptionalLong> ifOwn =
        it ->
            it.instance().equals(Optional.of(key))
                ? OptionalLong.of(it.offset().orElse(start))
                : OptionalLong.empty();
    return read(/* mayBeStale= */ false)
        .thenCompose(
            state -> {
              if (state.isEmpty() || state.get().gap().isMissed()) {
                return completedStage(Done.done());
              }
              return isBehindSweep(state.get(), ifOwn, /* mayBeStale= */ false)
                  .thenCompose(
                      isNew -> {
                        if (!isNew) {
                          return completedStage(Done.done());
                        }
                        return state.get().gap().hasUnusedConsent()
                            ? useConsent().thenCompose(done -> record(key, start))
                            : recordMissed();
                      });
            });
  }

  /** Stores that it has missed events, for good. */
  public CompletionStage<Done> recordMissed() {
    return stored.write(new RecordGap(stored.name(), buildNumber, /* isAccepted= */ false));
  }

  /**
   * For the status: whether it has missed events, or will when it goes on. An instance that has not
   * begun is refused instead, unless it accepts the gap. The reads may be stale, so that the status
   * does not wait for a quorum.
   */
  public CompletionStage<Boolean> hasMissed(ProjectionState state) {
    return isBehindSweep(
        state,
        it -> hasBegun(state, it) ? it.offset() : OptionalLong.empty(),
        /* mayBeStale= */ true);
  }

  /**
   * For those who rely on an empty backlog, in which no swept event is: whether it lacks one that
   * it has not accepted. The parts that no instance has begun to read count too.
   */
  public CompletionStage<Boolean> lacksSweptEvents(ProjectionState state) {
    return isBehindSweep(state, it -> OptionalLong.of(it.processedTo()), /* mayBeStale= */ false);
  }

  /**
   * The projection may go on meanwhile, and so allow a sweep above the offsets in {@code before}.
   * So a swept event counts only if the offsets that are read after it are still behind it.
   *
   * @param offsetOf empty for a position that does not count
   */
  private CompletionStage<Boolean> isBehindSweep(
      ProjectionState before, Function<Position, OptionalLong> offsetOf, boolean mayBeStale) {
    if (before.gap().isMissed()) {
      return completedStage(true);
    }
    return lastSwept(neededBy(before, offsetOf), mayBeStale)
        .thenCompose(
            swept ->
                swept.isEmpty()
                    ? completedStage(false)
                    : read(mayBeStale)
                        .thenApply(
                            now -> now.filter(it -> lacksAny(it, offsetOf, swept)).isPresent()));
  }

  private static boolean lacksAny(
      ProjectionState state, Function<Position, OptionalLong> offsetOf, List<SweptEvent> swept) {
    return state.gap().isMissed()
        || neededBy(state, offsetOf).stream()
            .anyMatch(needed -> swept.stream().anyMatch(needed::includes));
  }

  private static List<NeededEvents> neededBy(
      ProjectionState state, Function<Position, OptionalLong> offsetOf) {
    var needed = new ArrayList<NeededEvents>();
    for (var position : SourcePositions.of(state)) {
      offsetOf
          .apply(position)
          .ifPresent(it -> needed.add(SourceStarts.neededAfter(state, position.feed(), it)));
    }
    return needed;
  }

  /** Asks only the groups of these feeds, so that no other can hold a projection up. */
  private CompletionStage<List<SweptEvent>> lastSwept(
      List<NeededEvents> needed, boolean mayBeStale) {
    var client = stored.client();
    var layout = client.layout();
    return CompletionStages.all(
            needed.stream()
                .map(NeededEvents::feed)
                .flatMap(it -> layout.numbersOfSlices(it.minSlice(), it.maxSlice()).stream())
                .distinct()
                .map(group -> new FindDeletions(layout.firstSliceOf(group), needed, mayBeStale))
                .map(request -> client.ask(request, stored.timeout()))
                .toList())
        .thenApply(byGroup -> byGroup.stream().flatMap(List::stream).toList());
  }

  /** Empty if the generation has ended. */
  private CompletionStage<Optional<ProjectionState>> read(boolean mayBeStale) {
    return stored
        .read(new ReadProjection(stored.name(), Optional.empty(), mayBeStale))
        .thenApply(state -> state.in(buildNumber));
  }
}
