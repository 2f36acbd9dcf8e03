package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.Gap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.store.schema.Decision;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.pekko.Done;

/**
 * Records that a generation has missed deleted events, that an operator has accepted that, and
 * which removed entities it ignores.
 */
record GapRules(StoredGeneration generation) {
  Decision<Done> recordGap(RecordGap request) {
    return changeGap(
        request.generation(),
        (gap, now) -> request.isAccepted() ? gap.withAcceptedTo(now) : gap.missed());
  }

  Decision<Done> fixStart(FixStart request) {
    var state = generation.state(Optional.empty());
    var source = request.start().source();
    if (!generation.is(request.inGeneration())
        || SourceStarts.of(state, source) != SourceStarts.PENDING
        || SourceStarts.firstOfOtherTags(state, source) != request.basedOn()) {
      return change -> Done.done();
    }
    return changeGap(request.inGeneration(), (gap, now) -> gap.withStart(request.start()));
  }

  Decision<Done> changeConsent(ChangeConsent request) {
    return changeGap(
        request.generation(),
        (gap, now) ->
            switch (request.step()) {
              case GIVE -> gap.withConsentTo(now);
              case USE -> gap.withAcceptedTo(gap.consentTo());
            });
  }

  /**
   * @param next gets the stored gap, and the offset of this write
   */
  private Decision<Done> changeGap(long number, BiFunction<Gap, Long, Gap> next) {
    if (number != generation.servedHeader().nextGeneration()
        && generation.live().stream().noneMatch(it -> it.is(number))) {
      return change -> Done.done();
    }
    var at = new ProjectionKeys(generation.name(), number);
    var before = generation.gapIn(at);
    return change -> {
      change.put(at.gap(), ProjectionRecords.encode(next.apply(before, change.nextOffset())));
      return Done.done();
    };
  }
}
