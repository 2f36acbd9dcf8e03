package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.PrintableText;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * Detects and records the gaps of one build of a projection. A build is the offsets and rows of a
 * projection since it was created or since a rebuild started.
 *
 * <p>Deleting an event marks it as deleted, and the store <em>sweeps</em> (physically deletes) it
 * in the same write or later. The store delays the sweep while a projection still needs the event,
 * but only for a limited time. A build has a <em>gap</em> if events were swept before it had read
 * them. The application or an operator can <em>accept</em> a gap, that is, agree to do without
 * those events. Otherwise, the build has <em>missed</em> the events, and operators get a warning. A
 * running projection continues with the remaining events in both cases, but a view that has missed
 * events cannot be read. A projection normally may not begin to read a feed with a gap that nobody
 * accepts (see {@link #admit}).
 *
 * <p>A projection runs as one or more instances, one for each {@code ProjectionId}. An instance
 * reads <em>feeds</em>, such as a tag or a slice range of an entity type. The feeds that the store
 * has recorded for an instance are its <em>sources</em>, and its offset in a feed is a
 * <em>position</em>.
 *
 * <p>For each feed, the store remembers up to which offset events have been swept. A lower position
 * means a gap, and any node can detect this, even while the projection is paused. For example, an
 * instance at offset 70 has a gap if event 80 of its tag has been swept. Once the instance has
 * passed offset 80, nothing would reveal the gap any more. So the instance's query continues only
 * after the gap has been recorded.
 *
 * <p>An entity is <em>removed</em> if it is deleted as a whole with the command {@code
 * delete-entity} or {@code erase}, or by the application through {@code StoredEntities}. A build
 * <em>from scratch</em> relies on no results of an earlier build or of another projection. Such a
 * build ignores the entities that were removed before it began to read, so their swept events are
 * not a gap. See {@link SourceStarts}.
 */
public record GapDetector(StoredProjection stored, long buildNumber) {

  /**
   * Specifies how an instance treats the events that were deleted before it begins to read a feed.
   *
   * @param isFromScratch true if the build may ignore entities that were removed earlier. See
   *     {@link SourceStarts#isFromScratch}
   * @param acceptsGap true if the application accepts that events are missing
   */
  public record Beginning(boolean isFromScratch, boolean acceptsGap) {}

  /**
   * Checks that an instance may begin to read a feed, before the store records the feed as a
   * source. The check passes if it finds no events that the instance would miss, or if the
   * application or an operator accepts the missing events. It also passes if the projection has
   * already begun to read the feed. A gap then does not stop the projection, and is only
   * {@linkplain #record recorded}.
   *
   * <p>An instance can miss events in two ways:
   *
   * <ul>
   *   <li>Events that it needs have been swept.
   *   <li>It adds the feed to its existing sources. All sources of an instance share one offset, so
   *       it would skip the new feed's events before that offset.
   * </ul>
   *
   * The second case is checked for a projection with a view (a read model in the event store), and
   * for an instance that reads only by slices and adds an entity type. It is not checked if an
   * operator or the application has set the offset of a projection with a view, and it is not
   * checked against a stored offset that is not a {@code Sequence}. Where the second case is not
   * checked, this method lets an instance add a feed even if the instance then skips events.
   *
   * @param begunIn the projection's stored state at the time when the instance last started or
   *     restarted. It shows which sources and which offset the instance had before it began to read
   *     the feed
   * @return a stage that fails with an {@link IllegalStateException} if the check does not pass
   */
  public CompletionStage<Done> admit(
      ProjectionState begunIn, String key, Feed feed, Beginning beginning) {
    return read(/* mayBeStale= */ false)
        .thenCompose(state ->
            state
                .filter(it -> isBeginning(it, feed))
                .map(it -> admitBeginning(begunIn, it, key, feed, beginning))
                .orElse(completedStage(Done.done())));
  }

  private CompletionStage<Done> admitBeginning(
      ProjectionState begunIn, ProjectionState state, String key, Feed feed, Beginning beginning) {
    var gap = state.gap();
    return objection(begunIn, state, key, feed, beginning, gap.acceptedTo())
        .thenCompose(objection -> {
          if (objection.isEmpty()) {
            return completedStage(Done.done());
          } else if (beginning.acceptsGap()) {
            return accept();
          } else if (!gap.hasUnusedConsent()) {
            return reject(state, key, feed, objection.get());
          }
          return objection(begunIn, state, key, feed, beginning, gap.consentTo())
              .thenCompose(remaining ->
                  remaining.isPresent() ? reject(state, key, feed, remaining.get()) : useConsent());
        });
  }

  /**
   * Returns a stage that fails with the reason why the instance must not begin to read the feed. If
   * the projection has a view (a read model in the event store) and the instance has no source yet,
   * the rejection is stored first. Readers of the view then get an error instead of partial results
   * when they read this build's rows. If the instance already has a source, nothing is stored: its
   * rows merely stop being updated, and may still be read.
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
   * Returns the offset up to which the build ignores removed entities in a tag or entity type. This
   * is the <em>start offset</em> of the source (see {@link SourceStarts}), although reading does
   * not begin there. The store must already have recorded the tag or entity type as a source.
   *
   * <p>If no instance has stored the start offset yet, this method normally stores it. A build from
   * scratch normally uses the store's current last offset, and any other build uses 0.
   *
   * @param end supplies the current last offset of the store. Every write up to that offset must be
   *     committed
   */
  public CompletionStage<Long> fixStart(
      Feed source, Beginning beginning, Supplier<CompletionStage<Long>> end) {
    return read(/* mayBeStale= */ false)
        .thenCompose(state -> {
          // If the build no longer exists, for example because the projection was dropped, any
          // start offset will do, because the store rejects all commits to that build.
          long start = state.map(it -> SourceStarts.of(it, source)).orElse(SourceStarts.BEGINNING);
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
   * Makes one attempt to store the {@linkplain #fixStart start offset} of a source.
   *
   * <p>Two tags can have different start offsets, such as 100 for tag A and 200 for tag B. Suppose
   * that an entity with events under both tags is removed at offset 150. The build ignores the
   * entity under B, but not under A, so it receives only a part of the entity's events. This method
   * therefore searches for such an entity, and records a gap if there is one. The gap counts as
   * accepted if {@code beginning} accepts gaps, and as missed otherwise.
   *
   * <p>The search covers the other tags that the store has recorded as sources. A tag is recorded
   * before its start offset is determined, and this method reads the recorded sources after {@code
   * end} was determined. So the search also covers a tag that another instance has just started to
   * read at a lower start offset.
   *
   * @param end the store's last offset as the caller has just read it, or 0 if the build is not
   *     from scratch
   */
  private CompletionStage<Done> tryToFixStart(Feed source, long end, Beginning beginning) {
    return read(/* mayBeStale= */ false)
        .thenCompose(state -> {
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
        .thenCompose(isShared -> {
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

  /**
   * Returns the reason why an instance that starts to read the feed now would miss events after
   * {@code acceptedTo}, or empty if this method finds no such reason.
   */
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
    // An empty `start` means that the stored offset is not a Sequence, but for example a timestamp.
    // Skip the check then, because only the query can determine at which event such an offset
    // starts.
    if (start.isEmpty()) {
      return completedStage(Optional.empty());
    }
    var neededAfter = Math.max(start.getAsLong(), acceptedTo);
    var needed = List.of(new Position(feed, Optional.empty(), OptionalLong.of(neededAfter)));
    // Find the highest offset that the instance has passed. If it has taken over slices from
    // another instance (see SliceHandover), that instance may have processed them beyond this
    // instance's own offset.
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
                    ? Optional.of(
                        "a source that was added to the instance has events before its offset")
                    : Optional.of("events of its source were deleted").filter(it -> isSwept));
  }

  /**
   * Returns true if an instance has begun to read the position's feed, even if it has not processed
   * an event yet. That is the case if an instance reads the feed now, or if the feed is a slice
   * range that an instance no longer reads but still <em>owns</em>. An instance that stops reading
   * a slice range owns the range until another instance takes it over (see {@link SliceHandover}).
   */
  private static boolean hasBegun(ProjectionState state, Position position) {
    return position.instance().isPresent()
        || state.instances().stream()
            .anyMatch(it -> it.ownership().feeds().contains(position.feed()));
  }

  private IllegalStateException refusal(String key, String objection) {
    return new IllegalStateException(
        "Instance "
            + PrintableText.line(key)
            + " of projection "
            + stored.name()
            + " can't start, because "
            + objection
            + ", and the projection would miss those events. Run `pekko-raft ctl rebuild "
            + stored.name()
            + "`, with --force if events were deleted. To continue without those events, wrap the"
            + " instance's source with RaftProjection.acceptingGap.");
  }

  /** Returns true if any of the given events has been swept. */
  public CompletionStage<Boolean> anySwept(List<NeededEvents> needed) {
    return lastSwept(needed, /* mayBeStale= */ false).thenApply(swept -> !swept.isEmpty());
  }

  /**
   * Returns true if, for any of the positions, the feed may have an event or a durable state after
   * the position, or had an event there that has since been swept. Swept events whose loss is
   * accepted, or that belong to a removed entity which the build ignores, do not count.
   */
  public CompletionStage<Boolean> hasEventsAfter(
      ProjectionState state, List<Position> positions, boolean mayBeStale) {
    if (positions.isEmpty()) {
      return completedStage(false);
    }
    var needed = SourceStarts.neededAfter(state, positions);
    return stored
        .client()
        .findBacklog(positions, SourceBacklog.NOW, mayBeStale, stored.timeout())
        .thenCompose(backlog ->
            backlog.isEmpty()
                ? lastSwept(needed, mayBeStale).thenApply(swept -> !swept.isEmpty())
                : completedStage(true));
  }

  /** Records that the build accepts the loss of all events that have been swept so far. */
  public CompletionStage<Done> accept() {
    return stored.write(new RecordGap(stored.name(), buildNumber, /* isAccepted= */ true));
  }

  /**
   * Records the <em>consent</em> of an operator or the application: instances may begin without the
   * events that have been swept so far. Unlike {@link #accept}, this method does not mark the build
   * as having a gap. The consent becomes an accepted gap only if an instance would otherwise miss
   * events.
   */
  public CompletionStage<Done> consent() {
    return stored.write(new ChangeConsent(stored.name(), buildNumber, ChangeConsent.Step.GIVE));
  }

  /**
   * Records a gap that an instance's query has encountered. Nothing is recorded if the gap is
   * already accepted, or if it concerns only events that another instance had processed before this
   * instance took its slices over. If an operator's {@link #consent} covers the gap, the gap is
   * recorded as accepted.
   *
   * @param key the key of the instance's {@code ProjectionId}
   * @param start the offset after which the query began to read. It is used if the instance's
   *     stored offset is not a number, for example a timestamp
   */
  public CompletionStage<Done> record(String key, long start) {
    Function<Position, OptionalLong> ifOwn =
        it ->
            it.instance().equals(Optional.of(key))
                ? OptionalLong.of(it.offset().orElse(start))
                : OptionalLong.empty();
    return read(/* mayBeStale= */ false)
        .thenCompose(state -> {
          if (state.isEmpty() || state.get().gap().isMissed()) {
            return completedStage(Done.done());
          }
          return isBehindSweep(state.get(), ifOwn, /* mayBeStale= */ false)
              .thenCompose(isNew -> {
                if (!isNew) {
                  return completedStage(Done.done());
                }
                return state.get().gap().hasUnusedConsent()
                    ? useConsent().thenCompose(done -> record(key, start))
                    : recordMissed();
              });
        });
  }

  /**
   * Records the gaps of a view's paused or stopped instances, so that reads of the view fail. Such
   * an instance runs no query that would encounter its gap. It also commits nothing, so unlike a
   * running instance, it cannot still process a swept event from its buffer.
   *
   * @param state a possibly stale state, with the instances to check
   * @param isStopped tells from an instance's key whether no node runs the instance
   */
  public CompletionStage<Done> recordOfIdle(ProjectionState state, Predicate<String> isStopped) {
    var recorded = completedStage(Done.done());
    if (state.view().isEmpty() || state.gap().isMissed()) {
      return recorded;
    }
    for (var instance : state.instances()) {
      var key = Optional.of(instance.key());
      if (state.pauseOf(key).isPaused() || isStopped.test(instance.key())) {
        Function<Position, OptionalLong> ifOwn =
            it -> it.instance().equals(key) ? it.offset() : OptionalLong.empty();
        recorded =
            recorded
                .thenCompose(done -> isBehindSweep(state, ifOwn, /* mayBeStale= */ true))
                .thenCompose(
                    isBehind -> isBehind ? record(instance.key(), 0) : completedStage(Done.done()));
      }
    }
    return recorded;
  }

  /**
   * Accepts the events that the build has missed so far, whether or not an instance has recorded
   * the gap. Without such events, nothing changes.
   */
  public CompletionStage<Done> acceptMissed() {
    return read(/* mayBeStale= */ false)
        .thenCompose(state -> CompletionStages.mapIfPresent(state, this::hasMissed))
        .thenCompose(hasMissed ->
            hasMissed.orElse(false)
                ? recordMissed()
                    .thenCompose(done -> consent())
                    .thenCompose(done -> requireAccepted())
                : completedStage(Done.done()));
  }

  /** A leader of release 0.4.0 stores the consent, but keeps the build marked. */
  private CompletionStage<Done> requireAccepted() {
    return read(/* mayBeStale= */ false)
        .thenApply(state -> {
          if (state.filter(it -> it.gap().isMissed()).isPresent()) {
            throw new IllegalStateException(
                "The gap of projection "
                    + stored.name()
                    + " is not accepted. Either it has just missed further events, or a node runs"
                    + " an older version of this library. Finish any upgrade, and try again.");
          }
          return Done.done();
        });
  }

  /** Records that the build has missed events. */
  public CompletionStage<Done> recordMissed() {
    return stored.write(new RecordGap(stored.name(), buildNumber, /* isAccepted= */ false));
  }

  /**
   * Returns true if this method finds that the build has missed events, or will miss events when it
   * continues. Feeds that no instance has started to read are ignored, because {@link #admit}
   * checks such a feed when an instance starts to read it. This method serves the status that
   * operators see, and uses reads that may be stale so that the status does not wait for a quorum.
   */
  public CompletionStage<Boolean> hasMissed(ProjectionState state) {
    return isBehindSweep(
        state,
        it -> hasBegun(state, it) ? it.offset() : OptionalLong.empty(),
        /* mayBeStale= */ true);
  }

  /**
   * Returns true if the build is marked as having missed events, or if an event that it needs after
   * one of its positions has been swept. A swept event whose loss is accepted does not count as
   * needed. Unlike {@link #hasMissed}, this method also checks the feeds that no instance has begun
   * to read, and its reads are never stale. A caller that concludes from an empty backlog (no
   * unprocessed events) that the build is up to date needs this check too, because swept events do
   * not appear in a backlog.
   */
  public CompletionStage<Boolean> lacksSweptEvents(ProjectionState state) {
    return isBehindSweep(state, it -> OptionalLong.of(it.processedTo()), /* mayBeStale= */ false);
  }

  /**
   * Returns true if the build is marked as having missed events, or if an event that it still needs
   * has been swept.
   *
   * <p>The projection may advance during this check. The store may then sweep events after the
   * offsets in {@code before} without causing a gap, because those events have been processed. The
   * state is therefore read again after a swept event has been found, and the event counts as
   * missed only if the new offsets have still not reached it.
   *
   * @param offsetOf returns the offset to check for a position, or empty if the position is to be
   *     ignored
   */
  private CompletionStage<Boolean> isBehindSweep(
      ProjectionState before, Function<Position, OptionalLong> offsetOf, boolean mayBeStale) {
    if (before.gap().isMissed()) {
      return completedStage(true);
    }
    return lastSwept(neededBy(before, offsetOf), mayBeStale)
        .thenCompose(swept ->
            swept.isEmpty()
                ? completedStage(false)
                : read(mayBeStale)
                    .thenApply(now -> now.filter(it -> lacksAny(it, offsetOf, swept)).isPresent()));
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

  /**
   * Finds the latest swept events among the needed events. Only the event groups (Raft groups of
   * the event store) that store the slices of these feeds are asked, so that another group's outage
   * cannot stall this search.
   */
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

  /**
   * Reads the state of the build, with all instances. The result is empty if the build has been
   * discarded.
   */
  private CompletionStage<Optional<ProjectionState>> read(boolean mayBeStale) {
    return stored
        .read(new ReadProjection(stored.name(), Optional.empty(), mayBeStale))
        .thenApply(state -> state.in(buildNumber));
  }
}
