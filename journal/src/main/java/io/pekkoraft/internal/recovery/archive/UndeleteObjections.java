package io.pekkoraft.internal.recovery.archive;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Finds the harm that an {@link UndeleteRequest} would do. The restored events are new events to a
 * projection, so a view that has counted the originals would count them twice. A view that was
 * rebuilt after the deletion has ignored the entity, and receives its events only once.
 *
 * <p>One option overrides all objections, so a refusal lists them all.
 *
 * @param stored what the event store still has of the deleted entity
 */
record UndeleteObjections(
    UndeleteRequest request, EntityInventory stored, EventClient client, Duration timeout) {

  /**
   * Fails with a {@link SequenceConflict} if there is an objection. If the request is forced, the
   * method instead records a gap for the projections that will be wrong, and returns a sentence
   * that names them. The gaps precede the events, so that a wrong row is never read.
   */
  CompletionStage<Optional<String>> resolve() {
    return ProjectionCalls.list(client, /* mayBeStale= */ false, timeout)
        .thenCompose(projections ->
            wasRemoved(projections)
                .thenCompose(wasRemoved -> {
                  if (request.force()) {
                    return requireSwept(projections, wasRemoved)
                        .thenCompose(done -> recordGaps(projections, wasRemoved));
                  }
                  var objections = objections(projections, wasRemoved);
                  if (!objections.isEmpty()) {
                    throw new SequenceConflict(
                        String.join(" ", objections)
                            + " Nothing was changed. To undelete the entity anyway, add --force.");
                  }
                  return completedStage(Optional.empty());
                }));
  }

  /** Fails if even a rebuild would receive both the deleted events and their copies. */
  private CompletionStage<?> requireSwept(List<ProjectionState> projections, boolean wasRemoved) {
    if (wasRemoved || namesOf(projections, repeats(wasRemoved)).isEmpty()) {
      return completedStage(Done.done());
    }
    return client
        .sweep(stored.id(), /* expiredTo= */ 0, timeout)
        .thenAccept(swept -> {
          if (!swept.isComplete()) {
            throw new SequenceConflict(
                "The deleted events of "
                    + PrintableText.line(stored.id())
                    + " are still retained, so even a rebuilt view would receive them twice."
                    + " Nothing was changed. Repeat the command "
                    + (swept.holders().isEmpty()
                        ? "in a moment."
                        : "when they have been processed by these projections: "
                            + String.join(", ", swept.holders())
                            + "."));
          }
        });
  }

  private CompletionStage<Optional<String>> recordGaps(
      List<ProjectionState> projections, boolean wasRemoved) {
    var isWrong = repeats(wasRemoved).and(it -> it.view().isPresent()).or(this::missesFirstEvents);
    var recorded =
        projections.stream()
            .flatMap(it -> it.live().stream())
            .filter(isWrong)
            .map(it -> new RecordGap(it.name(), it.header().buildNumber(), /* isAccepted= */ false))
            .map(gap -> client.ask(gap, timeout))
            .toList();
    return CompletionStages.all(recorded)
        .thenApply(done ->
            namesOf(projections, isWrong)
                .map(names ->
                    "These projections are now incomplete, and their views can't be read: "
                        + names
                        + ". Run `pekko-raft ctl rebuild` for each, or `pekko-raft ctl accept-gap`"
                        + " if its result is right."));
  }

  private Predicate<ProjectionState> repeats(boolean wasRemoved) {
    return build ->
        sourcesWithEvents(build).stream().anyMatch(it -> !wasRemoved || !ignores(build, it));
  }

  private List<String> objections(List<ProjectionState> projections, boolean wasRemoved) {
    var id = PrintableText.line(stored.id());
    var found = new ArrayList<String>();
    if (stored.replacedAt() > request.replacedAt()) {
      found.add(
          "An event of "
              + id
              + " was replaced after the requested time, so its old payload would return. Choose a"
              + " time after the replacement.");
    }
    var repeats = repeats(wasRemoved);
    namesOf(projections, repeats.and(it -> it.view().isPresent()))
        .ifPresent(names ->
            found.add(
                "These views would apply the events of "
                    + id
                    + " twice: "
                    + names
                    + (wasRemoved
                        ? ". Run `pekko-raft ctl rebuild` for each, and repeat this command when"
                            + " the rebuilds have finished."
                        : ". Run `pekko-raft ctl rebuild` for each after a forced undeletion.")));
    namesOf(projections, repeats.and(it -> it.view().isEmpty()))
        .ifPresent(names ->
            found.add("These projections would repeat their side effects: " + names + "."));
    var history = request.content().history();
    namesOf(projections, this::missesFirstEvents)
        .ifPresent(names ->
            found.add(
                "The events of "
                    + id
                    + " up to "
                    + history.deletedTo()
                    + " were already deleted at the requested time. Only the later events would"
                    + " reach these projections: "
                    + names
                    + "."));
    return found;
  }

  private static Optional<String> namesOf(
      List<ProjectionState> projections, Predicate<ProjectionState> anyBuild) {
    var names =
        projections.stream()
            .filter(it -> it.live().stream().anyMatch(anyBuild))
            .map(ProjectionState::name)
            .sorted()
            .collect(Collectors.joining(", "));
    return Optional.of(names).filter(it -> !it.isEmpty());
  }

  /** Returns the sources through which a build would receive restored events. */
  private List<Feed> sourcesWithEvents(ProjectionState build) {
    var events = request.content().history().events();
    return SourcePositions.sourcesOf(build).stream()
        .filter(feed -> mayRead(feed) && events.stream().anyMatch(it -> contains(feed, it)))
        .toList();
  }

  private boolean contains(Feed feed, EventRecord event) {
    return switch (feed.kind()) {
      case EVENTS_BY_TAG -> event.tags().contains(Namespace.local(feed.name()));
      case EVENTS_BY_ID -> feed.name().equals(stored.id());
      default -> true;
    };
  }

  private boolean mayRead(Feed feed) {
    return !feed.isOfStates() && SourcePositions.mayHaveEntity(feed, stored.id());
  }

  private boolean missesFirstEvents(ProjectionState build) {
    var history = request.content().history();
    // The events up to erasedAt belong to an earlier life of the entity, and are not missing.
    return history.deletedTo() > history.erasedAt()
        && !build.gap().isMissed()
        && build.gap().acceptedTo() == 0
        && SourcePositions.sourcesOf(build).stream().anyMatch(this::mayRead);
  }

  /** Returns true if the build began to read the source from scratch after the deletion. */
  private boolean ignores(ProjectionState build, Feed source) {
    return build.gap().startOf(source).orElse(0L) >= stored.repairedAt();
  }

  /**
   * Returns true if the entity was deleted by a removal, which later builds ignore. After any other
   * deletion, a later build may have received the events while they were retained. A removal raises
   * {@code repairedAt} in the microsecond after its own offset.
   */
  private CompletionStage<Boolean> wasRemoved(List<ProjectionState> projections) {
    var upTo = stored.repairedAt();
    var after = Offsets.at(Offsets.microsOf(upTo) - 2);
    var slice = Slices.sliceOf(stored.id());
    var source =
        projections.stream()
            .flatMap(it -> it.live().stream())
            .flatMap(it -> sourcesWithEvents(it).stream())
            .findFirst();
    return CompletionStages.mapIfPresent(
            source,
            it -> client.ask(new FindSharedRemoval(slice, it, List.of(it), after, upTo), timeout))
        .thenApply(found -> found.orElse(false));
  }
}
