package io.pekkoraft.internal.ops.erasure;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.erasure.ProjectionWait.Obstacle;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.state.UnprocessedEvents;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.plugin.query.FeedLookup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds a view that may still contain rows of deleted entities, because it has not processed the
 * events of those entities. A view is a set of tables in the event store that a projection fills.
 * {@link ProjectionWait} uses this check so that a requested erasure (the removal of deleted data
 * from the nodes' files) normally does not report success while such rows exist.
 *
 * <p>The store normally retains deleted events until the offsets of all projections have passed
 * them, or a time limit expires, and then <em>sweeps</em> (physically removes) them. A view has
 * <em>missed</em> an event if the event was swept before the view read it, which is also called a
 * <em>gap</em>. A view has <em>skipped</em> an event if it was told to move past the event without
 * processing it. For example, a customer's last event makes the projection's handler delete 800
 * rows. If the handler fails on that event and the event is skipped, the customer's events are
 * swept, but all 800 rows remain.
 *
 * <p>The check examines each <em>build</em> of a view: the rows that are being served, and the new
 * rows that a rebuild is filling by processing all events again. Projections without a view are not
 * checked, because the store does not hold their results. A view is normally also reported if a
 * <em>retired</em> instance of its projection did not read the swept events. Retiring an instance
 * declares that it will not run again.
 *
 * <p>An operator or the application can <em>accept</em> a gap, which lets the view do without the
 * swept events. For example, a new view can then start although snapshot retention has deleted old
 * events. The check does not report a view because of an accepted gap. It assumes that the view
 * lacks only the first events of some entities, and still receives their last events, which make
 * the handler delete the rows.
 *
 * <p>Run the check only after the deleted events have been swept, so that no view can skip or miss
 * one of them afterwards.
 */
final class RemainingRows {
  private final Optional<String> entity;
  private final Duration timeout;

  /**
   * The records of skipped events for which an earlier call of {@link #find} has established that
   * the event was not deleted. These events are not looked up again, because a deletion that
   * happens later is not part of this erasure.
   */
  private final Set<SkipRecord> ofStoredEvents = ConcurrentHashMap.newKeySet();

  /**
   * Creates the check for one erasure request.
   *
   * @param entity the persistence id whose rows are of interest, including the prefix of its
   *     namespace (tenant), or empty for the rows of all deleted events
   */
  RemainingRows(Optional<String> entity, Duration timeout) {
    this.entity = entity;
    this.timeout = timeout;
  }

  /**
   * Looks for the first view that may still contain rows of the deleted data. Returns empty if the
   * check finds no such view.
   */
  CompletionStage<Optional<Obstacle>> find(EventClient client, List<ProjectionState> projections) {
    return firstOf(
        readers(projections),
        build ->
            reasonOf(new StoredProjection(build.name(), client, timeout), build)
                .thenApply(reason ->
                    reason.map(
                        it -> new Obstacle(describe(build, it), Optional.of(build.name())))));
  }

  /** Returns the builds of the views that may have read the deleted data. */
  List<ProjectionState> readers(List<ProjectionState> projections) {
    return projections.stream()
        .flatMap(it -> it.live().stream())
        .filter(it -> it.view().isPresent() && mayRead(it))
        .toList();
  }

  private boolean mayRead(ProjectionState build) {
    return Stream.concat(
            SourcePositions.of(build).stream(), SourcePositions.ofGivenUp(build).stream())
        .anyMatch(this::mayRead);
  }

  private boolean mayRead(Position position) {
    return entity.map(id -> SourcePositions.mayHaveEntity(position.feed(), id)).orElse(true);
  }

  private CompletionStage<Optional<String>> reasonOf(StoredProjection view, ProjectionState build) {
    var known = UnprocessedEvents.ofAnyEntity(build).or(() -> partialTableOf(build));
    if (known.isPresent()) {
      return completedStage(known);
    }
    var gaps = new GapDetector(view, build.header().buildNumber());
    var retired = SourcePositions.ofGivenUp(build).stream().filter(this::mayRead).toList();
    List<Supplier<CompletionStage<Optional<String>>>> checks =
        List.of(
            // Ask the store whether events were swept before the view read them. The gap in the
            // view's stored state is not enough, because a paused view has not yet noticed and
            // recorded its gap.
            () -> reasonIf(gaps.lacksSweptEvents(build), "has missed deleted events"),
            () ->
                reasonIf(
                    gaps.anySwept(SourceStarts.neededAfter(build, retired)),
                    "has a retired instance that has not processed the deleted events"),
            () -> skipOfDeletedEvent(view, build));
    return firstOf(checks, Supplier::get);
  }

  private static CompletionStage<Optional<String>> reasonIf(
      CompletionStage<Boolean> condition, String reason) {
    return condition.thenApply(holds -> Optional.of(reason).filter(it -> holds));
  }

  /**
   * Returns a reason if the view has a non-empty table that may not reflect all processed events.
   * This happens if events were processed by an application release that does not declare the
   * table. Such a release cannot have deleted rows from the table.
   */
  private static Optional<String> partialTableOf(ProjectionState build) {
    return build.view().orElseThrow().tables().stream()
        .filter(table -> table.lacksEvents() && table.rows() > 0)
        .findFirst()
        .map(table ->
            "has processed events in a release of the application that does not declare its "
                + (table.name().isEmpty() ? "unnamed table" : "table " + table.name()));
  }

  private CompletionStage<Optional<String>> skipOfDeletedEvent(
      StoredProjection view, ProjectionState build) {
    if (build.skips().count() == 0) {
      return completedStage(Optional.empty());
    }
    var sources = SourcePositions.sourcesOf(build);
    return view.read(new ReadSkips(view.name(), build.header().buildNumber()))
        .thenCompose(skips ->
            firstOf(
                skips.stream().filter(this::mayCount).toList(),
                skip ->
                    isDeleted(skip, sources, view.client())
                        .thenApply(
                            isDeleted -> Optional.of(describe(skip)).filter(it -> isDeleted))));
  }

  private boolean mayCount(SkipRecord skip) {
    return entity.map(skip::mayBeOf).orElse(true) && !ofStoredEvents.contains(skip);
  }

  /**
   * Checks whether the event or the change of a durable state that a projection has skipped
   * concerns deleted data. An event counts as deleted if it is no longer found at its offset.
   *
   * <p>For a durable state, the result is true if the skipped change was itself the deletion, which
   * is stored as an entry without a payload. If nothing is found at the offset, a later update or
   * deletion has replaced the skipped change, so the skip does not count. If the projection reads
   * both events and durable states, an entry that is not found is assumed to be a deleted event.
   */
  private CompletionStage<Boolean> isDeleted(
      SkipRecord skip, List<Feed> sources, EventClient client) {
    if (skip.number().filter(offset -> offset > 0).isEmpty()) {
      // The record has no offset at which the skipped event can be looked up, for example because
      // the application uses its own type of offsets. Assume that the event was deleted.
      return completedStage(true);
    }
    return FeedLookup.at(Offsets.ofWhole(skip.number().get()), sources, client, timeout)
        .thenApply(entry -> {
          var isDeleted =
              entry
                  .map(it -> it.payload().isEmpty())
                  .orElse(!sources.stream().allMatch(Feed::isOfStates));
          if (!isDeleted) {
            ofStoredEvents.add(skip);
          }
          return isDeleted;
        });
  }

  private static String describe(SkipRecord skip) {
    return PrintableText.line(
        skip.event()
            .map(it -> "has skipped event " + it.number() + " of " + it.persistenceId())
            .orElse("has skipped the deleted event at offset " + skip.offset()));
  }

  private static String describe(ProjectionState build, String reason) {
    var name = build.name();
    return (build.header().isOfRebuild() ? "The rebuild of view " : "View ")
        + name
        + " may still have rows of deleted data, because it "
        + reason
        + (build.rebuilding().isPresent()
            ? ". The erasure waits until the rebuild of the view has finished."
            : ". Finish any rollout, correct the handler if it has failed, and run `pekko-raft ctl"
                + " rebuild "
                + name
                + "`.")
        + " Or delete the rows with `pekko-raft ctl delete-row`, and then repeat the erasure with"
        + " --force.";
  }

  /**
   * Runs {@code check} on one item after another, and returns the first non-empty result without
   * checking the remaining items.
   */
  private static <T, R> CompletionStage<Optional<R>> firstOf(
      List<T> items, Function<T, CompletionStage<Optional<R>>> check) {
    CompletionStage<Optional<R>> found = completedStage(Optional.empty());
    for (var item : items) {
      found = found.thenCompose(it -> it.isPresent() ? completedStage(it) : check.apply(item));
    }
    return found;
  }
}
