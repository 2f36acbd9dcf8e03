package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.admin.ProjectionStatus.HeldBack;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.Holder;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Determines how deletions of events affect projections, for the projection status. Deleting an
 * event hides it from its entity at once. The store normally retains ("holds back") the event for
 * the projections that have not processed it yet, but only for a limited time, and then discards
 * it.
 *
 * <p>One object serves one status request, and answers two questions about a projection:
 *
 * <ul>
 *   <li>How many deleted events does the store hold back for the projection?
 *   <li>Does the projection have a gap? A gap arises, for example, if the store discards events
 *       before the projection has processed them.
 * </ul>
 *
 * The reads may be stale, so that the status does not have to wait for a quorum.
 *
 * @param holders the counts of the held-back events, at most one for each projection and Raft
 *     group. Groups that have not responded are omitted
 */
record DeletionDiagnosis(
    EventClient client, Duration timeout, CompletionStage<List<Holder>> holders) {

  static DeletionDiagnosis begin(EventClient client, Duration timeout) {
    var layout = client.layout();
    var byGroup =
        layout.numbers().stream()
            .map(group -> new ReadHeld(layout.firstSliceOf(group), 0, false))
            .map(request -> client.ask(request, timeout).thenApply(Held::holders))
            .map(reply -> reply.exceptionally(silent -> List.of()))
            .toList();
    var holders =
        CompletionStages.all(byGroup).thenApply(all -> all.stream().flatMap(List::stream).toList());
    return new DeletionDiagnosis(client, timeout, holders);
  }

  CompletionStage<Optional<HeldBack>> heldBackBy(String projection) {
    return holders.thenApply(all ->
        all.stream()
            .filter(it -> it.projection().equals(projection))
            .reduce(Holder::plus)
            .map(it -> new HeldBack(it.events(), Instant.ofEpochMilli(it.sinceMillis()))));
  }

  /**
   * Returns whether the projection has a gap. The result is {@link Gap#ACCEPTED} if the application
   * or an operator has agreed to do without the missing events, and {@link Gap#MISSED} if there is
   * no such agreement.
   *
   * <p>A projection may also skip an event deliberately, for example because its handler fails on
   * the event. That is normally not a gap, because the store keeps a list of the skipped events.
   * However, the size of the list is limited. If the list has overflowed, it is unknown which
   * events the projection lacks, so the result is {@code MISSED}.
   *
   * @param stored the stored state of the projection, or empty if it is not available, for example
   *     because the group that stores it has not responded. The gap is then {@code UNKNOWN}
   * @param isStopped see {@link GapDetector#recordOfIdle}
   */
  CompletionStage<Gap> gapOf(Optional<ProjectionState> stored, Predicate<String> isStopped) {
    if (stored.isEmpty()) {
      return CompletableFuture.completedStage(Gap.UNKNOWN);
    }
    var state = stored.get();
    var isAccepted = state.gap().acceptedTo() > 0 || state.skips().isMoved();
    var gaps =
        new GapDetector(
            new StoredProjection(state.name(), client, timeout), state.header().buildNumber());
    var givenUp = state.view().isPresent() ? SourcePositions.ofGivenUp(state) : List.<Position>of();
    return gaps.hasMissed(state)
        .thenCompose(hasMissed ->
            hasMissed
                // Reads of an idle view must fail from the moment that its status shows the gap.
                ? gaps.recordOfIdle(state, isStopped).handle((done, silent) -> Gap.MISSED)
                : gaps.hasEventsAfter(state, givenUp, /* mayBeStale= */ true)
                    .thenApply(lacksEvents -> lacksEvents ? Gap.ACCEPTED : Gap.NONE))
        .exceptionally(silent -> Gap.UNKNOWN)
        .thenApply(found -> {
          if (state.skips().hasUnlisted() || found == Gap.MISSED) {
            return Gap.MISSED;
          }
          return isAccepted ? Gap.ACCEPTED : found;
        });
  }
}
