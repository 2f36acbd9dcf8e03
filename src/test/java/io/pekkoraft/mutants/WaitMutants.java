package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the lag of a projection, and in the waits for a view. */
final class WaitMutants {
  private static final String OWN_WRITE = "own: a read that has waited sees its write";
  private static final String LAG = "own: a lag of 0 means that a projection has caught up";
  private static final String WAIT = "internal/projection/view/ViewWait.java";
  private static final String GOAL = "internal/projection/view/WaitGoal.java";
  private static final String BACKLOG = "internal/store/SourceBacklog.java";

  private WaitMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "wait: it ends before the instance of its source has started",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(WAIT, "unread.isPresent()", "false")),
        mutant(
            "wait: the instance of any tag stands for that of the event",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, "tags.contains(name)", "true")),
        mutant(
            "wait: the source of another namespace stands for that of the event",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, "Namespace.of(feed.name()).contains(persistenceId)", "true")),
        mutant(
            "wait: the earlier events of a write do not count under other tags",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, "!it.feed().isOfStates()", "isIn(it.feed())")),
        mutant(
            "wait: a skipped event counts as included",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, "skips.stream().anyMatch(this::mayBe)", "false")),
        mutant(
            "wait: an event that the view has missed counts as included",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(
                GOAL,
                "new Gaps(stored, state.header().generation()).lacksSweptEvents(state)",
                "completedStage(false)")),
        mutant(
            "wait: the instance of any tag stands for that of a swept event",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, "isGone && isReadOnlyByTags(state)", "false")),
        mutant(
            "wait: what was swept in slices without an instance counts as included",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(GOAL, ".lacksSweptEvents(state)", ".hasMissed(state)")),
        mutant(
            "wait: a view adds a tag whose events it has passed",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit("internal/projection/view/Gaps.java", "passedTo <= neededAfter", "true")),
        mutant(
            "wait: it ends at the last offset of the group that has written least recently",
            OWN_WRITE,
            Story.VIEW_WAITS,
            edit(BACKLOG, "::end).max()", "::end).min()")),
        mutant(
            "wait: a durable state that has moved beyond the target counts as processed",
            OWN_WRITE,
            Story.BACKLOGS,
            edit(BACKLOG, "position.feed().isOfStates()", "false")),
        mutant(
            "lag: a search that gives up reports that nothing waits",
            LAG,
            Story.BACKLOGS,
            edit(
                "internal/store/schema/Backlogs.java",
                "timestamp = OptionalLong.of(0);",
                "return false;")));
  }
}
