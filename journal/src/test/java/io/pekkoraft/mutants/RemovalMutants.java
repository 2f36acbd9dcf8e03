package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in how views (the read
 * models that projections fill) handle the events and rows of entities that an operator deletes or
 * erases.
 */
final class RemovalMutants {
  private static final String WHOLE =
      "own: a view has all of a removed entity or nothing, or says that it is incomplete";
  private static final String HONEST = "own: a view is called incomplete only with a cause";
  private static final String PARTIAL = "own: no reader gets a view with a rejected instance";
  private static final String ERASED =
      "own: after an erasure, no table has a row that the handler would have deleted";
  private static final String GAPS = "GapDetector";
  private static final String REJECTIONS = "RejectionRules";
  private static final String STAYS_ERASED =
      "own: a restore omits exactly the data from before a recorded erasure";
  private static final String ROWS = "RemainingRows";

  private RemovalMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "removal: a new view gets the events that wait for another",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("FeedScan", "|| isOfIgnoredEntity(reference)", "")),
        mutant(
            "removal: a view ignores an entity that is removed after its start",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("FeedScan", "removal.at() <= request.removedTo()", "true")),
        mutant(
            "removal: a new view gets what retention had deleted of the entity",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("FeedScan", "EntityRemoval.following(", "EntityRemoval.deleting(")),
        mutant(
            "removal: it covers up what retention had deleted",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("EntityRemoval", "sequenceNr > it.after", "true")),
        mutant(
            "removal: a cleanup counts as one",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("DeletionRules", "request.isRemoval()", "true")),
        mutant(
            "removal: it is a gap for each new view",
            HONEST,
            JournalScenario.REMOVALS,
            edit("DeletionRules", "request.isRemoval()", "false")),
        mutant(
            "removal: a forced sweep leaves no trace",
            WHOLE,
            JournalScenario.REMOVALS,
            edit("DeletionRules", "change.addAll(marks.build());", "")),
        mutant(
            "removal: an accepted gap covers a later one",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit("FeedRequests", "event.offset > after &&", "event.offset > lowestGap() &&")),
        mutant(
            "removal: a new view reads its first page from a deposed leader",
            WHOLE,
            JournalScenario.READERS,
            edit("FeedCursor", "|| rest.after() < reader.removedTo(feed)", "")),
        mutant(
            "removal: the query of a rebuild does not learn its start",
            WHOLE,
            JournalScenario.REBUILD_AFTER_REMOVALS,
            edit("FeedReader", "removedTo.getOrDefault(feed, 0L)", "0")),
        mutant(
            "removal: a late request moves the start",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit("GapRules", "SourceStarts.of(state, source) != SourceStarts.PENDING", "false")),
        mutant(
            "removal: a source that was read without a start gets one",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit("SourceStarts", "isUnread(state, feed) ?", "true ?")),
        mutant(
            "removal: the successor of another projection ignores it",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit(GAPS, "removedTo = SourceStarts.BEGINNING;", "")),
        mutant(
            "removal: a view has one tag of an entity, and ignores its other",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit(GAPS, "!isShared.contains(true)", "true")),
        mutant(
            "removal: two tags both count as the first",
            WHOLE,
            JournalScenario.SOURCE_STARTS,
            edit(
                "GapRules",
                "SourceStarts.firstOfOtherTags(state, source) != request.basedOn()",
                "false")),
        mutant(
            "rejection: a reader gets the rows of the other instances",
            PARTIAL,
            JournalScenario.SOURCE_STARTS,
            edit(REJECTIONS, "if (!rejections.isEmpty())", "if (false)")),
        mutant(
            "rejection: it outlasts the beginning of an instance",
            HONEST,
            JournalScenario.SOURCE_STARTS,
            edit("RegistrationRules", "rejections.applyTo(change);", "")),
        mutant(
            "rejection: a late request brings it back",
            HONEST,
            JournalScenario.SOURCE_STARTS,
            edit(REJECTIONS, "|| hasBegun", "")),
        mutant(
            "erasure of rows: a skipped event counts as processed",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit(ROWS, "build.skips().count() == 0", "true")),
        mutant(
            "erasure of rows: a rebuild is not checked",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit(ROWS, "it.live().stream()", "List.of(it).stream()")),
        mutant(
            "erasure of rows: a gap counts only once it is stored",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit(ROWS, "gaps.lacksSweptEvents(build)", "completedStage(false)")),
        mutant(
            "erasure of rows: a retired instance counts as caught up",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit(ROWS, "filter(this::mayRead).toList()", "limit(0).toList()")),
        mutant(
            "erasure of rows: a moved offset counts as processed",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit("UnprocessedEvents", "build.skips().isMoved()", "false")),
        mutant(
            "erasure of rows: unlisted skips count as processed",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit("UnprocessedEvents", "build.skips().hasUnlisted()", "false")),
        mutant(
            "erasure of rows: each release is taken to know all tables",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit(ROWS, "table.lacksEvents() &&", "false &&")),
        mutant(
            "erasure of rows: a skip without an id concerns no entity",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit("SkipRecord", "Offsets.sliceOf(it) == Slices.sliceOf(persistenceId)", "false")),
        mutant(
            "erasure of rows: it begins before the old rows are swept",
            ERASED,
            JournalScenario.ERASURE_WAITS,
            edit("ProjectionWait", ": ofOldRows(client)", ": completedStage(found)")),
        mutant(
            "a restore does not repeat an erasure",
            STAYS_ERASED,
            JournalScenario.ERASURES,
            edit("StandbyData", "erasures.applyTo(store, decision)", "{}")),
        mutant(
            "a repeated erasure also deletes the later writes under the id",
            STAYS_ERASED,
            JournalScenario.ERASURES,
            edit("ErasedEntity", "entity.repairedAt()", "end")));
  }
}
