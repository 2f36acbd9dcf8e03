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
 * Handles the requests that update the {@link ProjectionGap} of a build. A <em>build</em> is one
 * pass of a projection over the events. It begins when the projection is created, or when a
 * <em>rebuild</em> makes the projection process all events again. Deleted events may stay in the
 * store for a while before they are physically removed. A build normally has a <em>gap</em> if such
 * events were removed before the build had processed them.
 *
 * <p>There are three requests:
 *
 * <ul>
 *   <li>{@link RecordGap} records that the build has a gap, and whether the application or an
 *       operator accepts that the build continues without the missing events.
 *   <li>{@link ChangeConsent} records that an operator agrees to a gap in advance, before any event
 *       is known to be missing ({@code GIVE}). If a gap is found later, the same kind of request
 *       can turn that consent into an accepted gap ({@code USE}). If the build has already missed
 *       events, the consent accepts that gap at once.
 *   <li>{@link FixStart} records the <em>start</em> of a tag or entity type, which is normally the
 *       offset of the store's latest write just before the build first reads that tag or type. The
 *       start is not the offset at which reading begins. It concerns entities that are deleted as a
 *       whole, for example with the command {@code delete-entity}. If such an entity was deleted at
 *       or before the start, the build ignores it in that tag or type. See {@link SourceStarts}.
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
    var missed =
        build.live().stream()
            .filter(it -> it.is(request.buildNumber()) && it.gapIn(it.keys()).isMissed())
            .findAny();
    if (request.step() == ChangeConsent.Step.GIVE && missed.isPresent()) {
      return acceptMissed(missed.get());
    }
    return changeGap(
        request.buildNumber(),
        (gap, now) ->
            switch (request.step()) {
              case GIVE -> gap.withConsentTo(now);
              case USE -> gap.withAcceptedTo(gap.consentTo());
            });
  }

  /**
   * Turns a missed gap into an accepted gap. A view may have kept rows that a missed event would
   * have deleted. It is therefore marked like a view whose offset was moved past unknown events,
   * which erasures and waiting readers take into account.
   */
  private RequestDecision<Done> acceptMissed(StoredBuild missed) {
    var gap =
        changeGap(missed.header().buildNumber(), (before, now) -> before.withMissAccepted(now));
    var skips = new SkipRules(missed.keys(), missed.store()).summary().moved();
    var hasView = missed.view().isPresent();
    return change -> {
      if (hasView) {
        change.put(missed.keys().skips(), ProjectionRecords.encode(skips));
      }
      return gap.applyTo(change);
    };
  }

  /**
   * Returns the {@link RequestDecision} that updates the gap record of a build. The record is
   * updated only for the projection's current build, the build of a rebuild that is in progress, or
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
