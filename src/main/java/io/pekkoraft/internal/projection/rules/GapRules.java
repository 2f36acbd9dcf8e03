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
 * Records that a generation has missed deleted events, that an operator has accepted that, and
 * which removed entities it ignores.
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
   * @param next gets the stored gap, and the offset of this write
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
