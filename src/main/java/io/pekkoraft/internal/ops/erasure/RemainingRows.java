package io.pekkoraft.internal.ops.erasure;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.PrintableText;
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
 * Finds a view that may still have the rows of deleted entities, although its offsets have passed
 * their events. For example, a customer's last event makes the handler delete 800 rows. If the
 * handler fails on it and the event is skipped, nothing holds the deletion back, and all rows stay.
 *
 * <p>An accepted gap is no reason. Such a view lacks the first events of some entities, but gets
 * their last ones. Projections without a view are not checked, because the store neither has their
 * results nor can rebuild them.
 *
 * <p>Call it only after the deleted events are swept, so that no view can still skip or miss one.
 */
final class RemainingRows {
  private final Optional<String> entity;
  private final Duration timeout;

  /** The skips whose events still existed at an earlier check. Later deletions don't count. */
  private final Set<SkipRecord> ofStoredEvents = ConcurrentHashMap.newKeySet();

  /**
   * @param entity the qualified id whose rows count; empty for those of all deleted events
   */
  RemainingRows(Optional<String> entity, Duration timeout) {
    this.entity = entity;
    this.timeout = timeout;
  }

  /** Returns the reason and its remedies as sentences; empty if no view can have such rows. */
  CompletionStage<Optional<String>> find(EventClient client, List<ProjectionState> projections) {
    var builds =
        projections.stream()
            .flatMap(it -> it.live().stream())
            .filter(it -> it.view().isPresent() && mayRead(it))
            .toList();
    return firstOf(
        builds,
        build ->
            reasonOf(new StoredProjection(build.name(), client, timeout), build)
                .thenApply(reason -> reason.map(it -> describe(build, it))));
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
            // A view that is paused has not stored its gap yet.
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

  /** A release that does not declare a table can't delete rows from it. */
  private static Optional<String> partialTableOf(ProjectionState build) {
    return build.view().orElseThrow().tables().stream()
        .filter(table -> table.lacksEvents() && table.rows() > 0)
        .findFirst()
        .map(
            table ->
                "has run releases with and without its "
                    + (table.name().isEmpty() ? "unnamed table" : "table " + table.name()));
  }

  private CompletionStage<Optional<String>> skipOfDeletedEvent(
      StoredProjection view, ProjectionState build) {
    if (build.skips().count() == 0) {
      return completedStage(Optional.empty());
    }
    var sources = SourcePositions.sourcesOf(build);
    return view.read(new ReadSkips(view.name(), build.header().buildNumber()))
        .thenCompose(
            skips ->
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

  /** A deleted state has a tombstone. A state that is not found was only written again. */
  private CompletionStage<Boolean> isDeleted(
      SkipRecord skip, List<Feed> sources, EventClient client) {
    if (skip.number().filter(offset -> offset > 0).isEmpty()) {
      return completedStage(true); // The application has its own type of offsets.
    }
    return FeedLookup.at(Offsets.ofWhole(skip.number().get()), sources, client, timeout)
        .thenApply(
            entry -> {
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
            ? ". The erasure waits for the end of its rebuild."
            : ". Finish any rollout, correct the handler if it has failed, and run `pekko-raft ctl"
                + " rebuild "
                + name
                + "`.")
        + " Or delete the rows with `pekko-raft ctl delete-row`, and then repeat the erasure with"
        + " --force.";
  }

  /** Checks one item at a time, up to the first result. */
  private static <T> CompletionStage<Optional<String>> firstOf(
      List<T> items, Function<T, CompletionStage<Optional<String>>> check) {
    CompletionStage<Optional<String>> found = completedStage(Optional.empty());
    for (var item : items) {
      found = found.thenCompose(it -> it.isPresent() ? completedStage(it) : check.apply(item));
    }
    return found;
  }
}
