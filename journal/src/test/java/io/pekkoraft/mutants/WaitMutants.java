package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the calculation of a
 * projection's lag, and in the code that lets a reader wait until a view (a read model that a
 * projection fills) includes a write.
 */
final class WaitMutants {
  private static final String OWN_WRITE = "own: a read that has waited sees its write";
  private static final String LAG = "own: a lag of 0 means that a projection has caught up";
  private static final String WAIT = "ViewWait";
  private static final String GOAL = "WaitGoal";
  private static final String RULES = "WaitRules";
  private static final String HELD = "HeldWaits";
  private static final String DELAY = "CollectionDelay";
  private static final String READER = "FeedReader";
  private static final String COLLECTS = "own: a view that no reader waits for commits in batches";
  private static final String BOUNDED = "own: a pause delays no waiting reader, and no event twice";
  private static final String RELEASED = "own: a wait ends as soon as its view has passed it";
  private static final String CHEAP = "own: waiting readers do not slow a view down";
  private static final String BACKLOG = "SourceBacklog";

  private WaitMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "wait: it ends before the instance of its source has started",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(RULES, "unread.isPresent()", "false")),
        mutant(
            "wait: the instance of any tag stands for that of the event",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(GOAL, "tags.contains(name)", "true")),
        mutant(
            "wait: the source of another namespace stands for that of the event",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(GOAL, "Namespace.of(feed.name()).contains(persistenceId)", "true")),
        mutant(
            "wait: the earlier events of a write do not count under other tags",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(GOAL, "mayHaveEventsOfEntity(it.feed())", "mayBeIn(it.feed())")),
        mutant(
            "wait: a skipped event counts as included",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(RULES, "anyMatch(event::mayLack)", "anyMatch(skip -> false)")),
        mutant(
            "wait: an event that the view has missed counts as included",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(WAIT, "filter(it -> isMissed)", "filter(it -> false)")),
        mutant(
            "wait: the instance of any tag stands for that of a swept event",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(WAIT, "event.wasGone() && event.isReadOnlyByTags(state)", "false")),
        mutant(
            "wait: what was swept in slices without an instance counts as included",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(WAIT, ".lacksSweptEvents(state)", ".hasMissed(state)")),
        mutant(
            "wait: the skip of an earlier event of the entity does not count",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(GOAL, ".orElse(0L) <= upTo()", ".orElse(0L) == upTo()")),
        mutant(
            "wait: the missed earlier events of the entity do not count",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(WAIT, "!now.hasSweptEvents() &&", "now.tags().isPresent() &&")),
        mutant(
            "wait: the earlier events in an accepted gap do not count",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(RULES, "state.gap().acceptedTo() > 0", "false")),
        mutant(
            "wait: the leader overlooks swept events that an idle instance has not read",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS_IN_ONE_GROUP,
            edit(RULES, "hasNothingLeft(open);", "(request.isOnlyGroup() || open.isEmpty());")),
        mutant(
            "wait: the leader decides on feeds that lie in other groups",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(RULES, ": open.isEmpty();", ": true;")),
        mutant(
            "wait: a deposed leader answers",
            OWN_WRITE,
            JournalScenario.HELD_WAITS,
            edit("WriterSession", "confirmations.confirmAndDecide(job);", "decider.decide(job);")),
        mutant(
            "wait: the commit that overtakes its decision is lost",
            RELEASED,
            JournalScenario.HELD_WAITS,
            edit(HELD, "last.writtenAt() > obstacle.asOf()", "false")),
        mutant(
            "wait: another write that overtakes its decision is lost",
            RELEASED,
            JournalScenario.HELD_WAITS,
            edit(HELD, "changedAt > obstacle.asOf()", "false")),
        mutant(
            "wait: a change of the instances does not release it",
            RELEASED,
            JournalScenario.VIEW_WAITS,
            edit(HELD, "releaseUpTo(Long.MAX_VALUE, queue)", "releaseUpTo(0, queue)")),
        mutant(
            "wait: the end of a wait for all moves with each decision",
            RELEASED,
            JournalScenario.VIEW_WAITS_IN_ONE_GROUP,
            edit(HELD, "job.request = request.continuing(result);", "")),
        mutant(
            "wait: each commit has all waits decided again",
            CHEAP,
            JournalScenario.VIEW_WAITS_IN_ONE_GROUP,
            edit(
                HELD, "releaseUpTo(offset.offset(), queue)", "releaseUpTo(Long.MAX_VALUE, queue)")),
        mutant(
            "wait: it shares the queue of the view's own reads",
            CHEAP,
            JournalScenario.WAIT_STORM,
            edit("EventRequest", "return Workload.VIEW_WAIT;", "return Workload.QUERY;")),
        mutant(
            "wait: each reads the state of the projection again",
            CHEAP,
            JournalScenario.HELD_WAITS,
            edit("RequestRules", "projections.forOneHandle()", "projections")),
        mutant(
            "wait: it is decided again after each entry of the backlog",
            CHEAP,
            JournalScenario.VIEW_WAITS_IN_ONE_GROUP,
            edit(
                "BacklogScanner",
                "lastOffset(index, name, searchedTo, to).orElse(searchedTo)",
                "searchedTo")),
        mutant(
            "pause: the first event of a page gets a commit of its own",
            COLLECTS,
            JournalScenario.COLLECTING_VIEW,
            edit("ViewProcessing", "steps.size() == 1", "false")),
        mutant(
            "pause: a node goes on watching while all its queries pause",
            COLLECTS,
            JournalScenario.LIVE_QUERIES,
            edit(
                "GroupWatch",
                "allMatch(cursor -> cursor.reader.isPaused())",
                "allMatch(cursor -> false)")),
        mutant(
            "pause: an instance does not learn of a reader",
            BOUNDED,
            JournalScenario.COLLECTING_VIEW,
            edit(DELAY, "if (startsWatch)", "if (false)")),
        mutant(
            "pause: an instance asks for readers only when it pauses again",
            BOUNDED,
            JournalScenario.COLLECTION_DELAY,
            edit(DELAY, "HURRY.toNanos() / 2", "HURRY.toNanos()")),
        mutant(
            "pause: a reader that has arrived before the long poll is overlooked",
            BOUNDED,
            JournalScenario.HELD_WAITS,
            edit(HELD, "if (hasReaders(watch.name()))", "if (false)")),
        mutant(
            "pause: only the first group that reports is delivered",
            BOUNDED,
            JournalScenario.LIVE_QUERIES,
            edit(
                READER,
                "reportedGroups.add(group)",
                "reportedGroups.isEmpty() && reportedGroups.add(group)")),
        mutant(
            "pause: it holds up a backlog",
            BOUNDED,
            JournalScenario.LIVE_QUERIES,
            edit(READER, "it.bound() >= dueTo", "true")),
        mutant(
            "wait: a view adds a tag whose events it has passed",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit("GapDetector", "passedTo <= neededAfter", "true")),
        mutant(
            "wait: it ends at the last offset of the group that has written least recently",
            OWN_WRITE,
            JournalScenario.VIEW_WAITS,
            edit(BACKLOG, "::end).max()", "::end).min()")),
        mutant(
            "wait: a durable state that has moved beyond the target counts as processed",
            OWN_WRITE,
            JournalScenario.BACKLOGS,
            edit(BACKLOG, "position.feed().isOfStates()", "false")),
        mutant(
            "lag: a search that gives up reports that nothing waits",
            LAG,
            JournalScenario.BACKLOGS,
            edit("BacklogScanner", "timestamp = OptionalLong.of(0);", "return false;")));
  }
}
