package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.pekko.Done;

/**
 * Handles the requests that update the {@link ProjectionGap} of a build (the offsets and rows of a
 * projection since its creation or a rebuild). A build has a <em>gap</em> if deleted events were
 * physically removed from the store before the build had processed them.
 *
 * <p>The requests record three things:
 *
 * <ul>
 *   <li>The build has missed events.
 *   <li>The application or an operator agrees that the build continues without the missing events,
 *       possibly before any event is known to be missing.
 *   <li>The build ignores the entities that were deleted as a whole up to a certain offset, so that
 *       their missing events are not a gap (see {@link SourceStarts}).
 * </ul>
 */
record GapRules(StoredBuild build) {
  RequestDecision<Done> recordGap(RecordGap request) {
    return changeGap(
        request.buildNumber(),
        (gap, now) -> request.isAccepted() ? gap.withAcceptedTo(now) : gap.missed());
  }

  RequestDecision<Done> fixStart(FixStart request) {
    var state = build.state(Optional.empty());
    var source = request.start().source();
    if (!build.is(request.inBuild())
        || SourceStarts.of(state, source) != SourceStarts.PENDING
        || SourceStarts.firstOfOtherTags(state, source) != request.basedOn()) {
      return change -> Done.done();
    }
    return changeGap(request.inBuild(), (gap, now) -> gap.withStart(request.start()));
  }

  RequestDecision<Done> changeConsent(ChangeConsent request) {
    return changeGap(
        request.buildNumber(),
        (gap, now) ->
            switch (request.step()) {
              case GIVE -> gap.withConsentTo(now);
              case USE -> gap.withAcceptedTo(gap.consentTo());
            });
  }

  /**
   * Returns the {@link RequestDecision} that updates the gap record of a build. The record is
   * updated only for the build that readers currently use, the build that a rebuild is filling, or
   * the build that the next rebuild will start. For any other build, nothing is written.
   *
   * @param number the build number
   * @param next computes the new record from the stored record and the offset that the event store
   *     assigns to this write
   */
  private RequestDecision<Done> changeGap(
      long number, BiFunction<ProjectionGap, Long, ProjectionGap> next) {
    if (number != build.servedHeader().nextBuildNumber()
        && build.live().stream().noneMatch(it -> it.is(number))) {
      return change -> Done.done();
    }
    var at = new ProjectionKeys(build.name(), number);
    var before = build.gapIn(at);
    return change -> {
      change.put(at.gap(), ProjectionRecords.encode(next.apply(before, change.nextOffset())));
      return Done.done();
    };
  }
}
