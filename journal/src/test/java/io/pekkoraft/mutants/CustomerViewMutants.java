package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes) that show that each rule of {@code
 * CustomerViewOracle} detects a violated guarantee. That oracle checks the views of a simulated
 * application through the public API only. Unit tests catch further mutants of the same code.
 */
final class CustomerViewMutants {
  private static final String EXACT =
      "own: a view is the fold of its events, or says that it is not";
  private static final String HONEST = "own: a view is called incomplete only with a cause";
  private static final String ERASED =
      "own: after an erasure, no table has a row that the handler would have deleted";
  private static final String OWN_WRITE =
      "own: a read after a wait has the event, and the earlier ones of its entity";
  private static final String ORDER = "SourceOrder";
  private static final String WAIT_RULES = "WaitRules";

  private CustomerViewMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "customers: the order of a source is not verified",
            EXACT,
            JournalScenario.BACKLOG_OF_TWO_TYPES,
            edit(ORDER, "requireNoQueryBehind(offset); var last", "var last"),
            edit(ORDER, "verifyEarlierOffset(offset); }", "}")),
        mutant(
            "customers: readers get a view whose instance is rejected",
            EXACT,
            JournalScenario.PARTLY_REJECTED_VIEW,
            edit("RejectionRules", "if (!rejections.isEmpty())", "if (false)")),
        mutant(
            "customers: an erased entity is a gap for a new view",
            HONEST,
            JournalScenario.VIEWS_AFTER_ERASURE,
            edit("DeletionRules", "request.isRemoval()", "false")),
        mutant(
            "customers: an erasure succeeds although a view has skipped the last event",
            ERASED,
            JournalScenario.SKIPPED_LAST_EVENT,
            edit("RemainingRows", "build.skips().count() == 0", "true")),
        mutant(
            "customers: a table does not lack the events of a release without it",
            ERASED,
            JournalScenario.ERASURE_DURING_ROLLOUT,
            edit("CommitRules", "transaction.tables().isEmpty()", "true")),
        mutant(
            "customers: a wait passes a skipped earlier event",
            OWN_WRITE,
            JournalScenario.WAITS_BEHIND_LOST_EVENTS,
            edit("WaitGoal", ".orElse(0L) <= upTo()", ".orElse(0L) == upTo()")),
        mutant(
            "customers: a wait passes earlier events in an accepted gap",
            OWN_WRITE,
            JournalScenario.WAITS_BEHIND_LOST_EVENTS,
            edit(WAIT_RULES, "state.gap().acceptedTo() > 0", "false")),
        mutant(
            "customers: a wait ends while the view is behind",
            OWN_WRITE,
            JournalScenario.CUSTOMER_VIEWS,
            edit(WAIT_RULES, "goal.openParts(positions)", "List.<Position>of()")));
  }
}
