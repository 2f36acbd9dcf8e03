package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants that break the rules of a state machine's timers and versions. */
final class TimerMutants {
  private static final String ONCE = "own: a timer that is not cancelled fires once";
  private static final String NEVER_EARLY = "own: a timer is never early";
  private static final String NOT_POSTPONED = "own: a timer is late by a bounded time";
  private static final String SKIPPED = "own: no follower applies a skipped command";
  private static final String VERSION = "own: all peers apply a command by the same version";

  private TimerMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(timers(), instants(), failures(), versions()).flatMap(mutants -> mutants);
  }

  private static Stream<Mutant> timers() {
    return Stream.of(
        mutant(
            "a timer stays pending after it has fired",
            ONCE,
            Scenario.TIMERS,
            edit(
                "Applier",
                "runtime = runtime.withTimers(runtime.timers().without(timer.name()));",
                "")),
        mutant(
            "skips: a follower learns of the commit ahead of the skip",
            SKIPPED,
            Scenario.ANNOUNCED_COMMIT,
            edit("AnnouncedCommit", "skipped.isPresent() ?", "false ?")),
        mutant(
            "skips: a leader that expects skips announces entries that it has not applied",
            SKIPPED,
            Scenario.ANNOUNCED_COMMIT,
            edit("AnnouncedCommit", "if (expectsSkips) {", "if (false) {")),
        mutant(
            "skips: a read index ends between a command and its skip",
            SKIPPED,
            Scenario.ANNOUNCED_COMMIT,
            edit("LeaderReads", "state.log().firstSkippedLater(index).isPresent()", "false")),
        mutant(
            "skips: a follower answers a default read from a command that may be skipped",
            SKIPPED,
            Scenario.ANNOUNCED_COMMIT,
            edit("FollowerReads", "replies.setAppliedByLeader(reply);", "")),
        mutant(
            "the first timer of a class clears all subtypes",
            "own: a command that a member cannot read stays out of the log",
            Scenario.TIMER_WITH_NEW_SUBTYPE,
            edit("ReadableTimers", "context.codec().readBack(timer.command())", "null")),
        mutant(
            "each peer applies its own copy of a timer's command",
            "own: all peers apply the same command",
            Scenario.TIMER_RULES,
            edit(
                "Applier",
                "TimerEntry.commandOf(entry).orElse(timer.command());",
                "timer.command();")),
        mutant(
            "a timer fires although it was cancelled",
            ONCE,
            Scenario.TIMERS,
            edit("TimerChanges", "timers = timers.without(change.name());", "")),
        mutant(
            "an entry fires a timer that was restarted meanwhile",
            ONCE,
            Scenario.TIMER_RESTARTED_UNDER_WAY,
            edit(
                "TimerTable", ".filter(timer -> timer.startedAt().equals(entry.startedAt()))", "")),
        mutant(
            "the timers in a snapshot are not restored",
            ONCE,
            Scenario.TIMER_IN_SNAPSHOTS,
            edit("RuntimeStateFormat", "TimerTable::with", "(timers, timer) -> timers")),
        mutant(
            "a leader does not schedule the check for its next timer",
            ONCE,
            Scenario.TIMER_IN_IDLE_GROUP,
            edit("LeaderTimers", "if (millis < checkAtMillis) {", "if (millis < 0) {")),
        mutant(
            "timers count by the wall clock",
            NEVER_EARLY,
            Scenario.JUMPING_WALL_CLOCKS,
            edit(
                "PeerState",
                "new ElapsedClock(setup.environment().nanoTime())",
                "new ElapsedClock(() -> setup.environment().wallMillis().getAsLong() *"
                    + " 1_000_000)")),
        mutant(
            "a follower's clock for timers is never set back",
            NEVER_EARLY,
            Scenario.SUCCESSOR_WITH_LATER_CLOCK,
            edit(
                "ElapsedClock",
                "stampMillis = elapsedMillis;",
                "stampMillis = Math.max(elapsedMillis, nowMillis());")),
        mutant(
            "a batch of timers includes those that are not due",
            NEVER_EARLY,
            Scenario.TIMERS,
            edit("TimerTable", ".takeWhile(timer -> timer.isDue(now))", "")),
        mutant(
            "a timer ignores that its stamp was rounded down",
            NEVER_EARLY,
            Scenario.TIMER_RULES,
            edit("Timer", "return deadlineMillis + 1;", "return deadlineMillis;")),
        mutant(
            "an election loses the time of timers since the last stamp",
            NOT_POSTPONED,
            Scenario.FREQUENT_ELECTIONS,
            edit(
                "Replicator",
                "this.lastBatchedIndex = state.log().lastIndex();",
                "this.lastBatchedIndex = state.log().lastIndex();"
                    + " state.log().lastStamp().ifPresent(last ->"
                    + " state.clock().continueFrom(last.elapsedMillis()));")),
        mutant(
            "a restart loses the time of timers since the last snapshot",
            NOT_POSTPONED,
            Scenario.FREQUENT_RESTARTS,
            edit(
                "PeerState", "log.lastStamp().orElse(EntryTimestamp.ZERO)", "EntryTimestamp.ZERO")),
        mutant(
            "an idle leader appends no stamps for its timers",
            NOT_POSTPONED,
            Scenario.TIMER_IN_SNAPSHOTS,
            edit(
                "LeaderTimers",
                "var nextEntryAt = Math.min(dueAt, nextStampAt(dueAt));",
                "var nextEntryAt = dueAt;")),
        mutant(
            "all timers that are due fire in one batch",
            "own: timers do not hold clients up",
            Scenario.MANY_TIMERS,
            edit(
                "LeaderTimers",
                "Math.max(MIN_BATCH, commands.pendingCount())",
                "Integer.MAX_VALUE")));
  }

  private static Stream<Mutant> instants() {
    var rule = "own: a timer with an instant follows the leader's wall clock";
    return Stream.of(
        mutant(
            "an instant is converted to a delay when its timer starts",
            rule,
            Scenario.INSTANT_AND_JUMPS,
            edit(
                "TimerChanges",
                "Timer.Clock.WALL, deadline",
                "Timer.Clock.ELAPSED, deadline - before.stamp().wallMillis() +"
                    + " before.stamp().elapsedMillis()")),
        mutant(
            "a leader does not notice that its wall clock has jumped past an instant",
            rule,
            Scenario.INSTANT_AND_JUMPS,
            edit("LeaderTimers", "Math.min(millis, WALL_CLOCK_CHECK_MILLIS)", "millis")),
        mutant(
            "a snapshot forgets that the deadline of a timer is an instant",
            rule,
            Scenario.INSTANT_AND_DOWNTIME,
            edit("RuntimeStateFormat", " | clockBit", "")),
        mutant(
            "a timer with an instant gets the timestamp of an earlier entry",
            rule,
            Scenario.TIMERS,
            edit("LeaderTimers", "entry.withStamp(now)", "entry")));
  }

  private static Stream<Mutant> failures() {
    var moves = "own: leadership moves away from a failing leader's actor, and stays away";
    var transfer = "FailingActorTransfer";
    return Stream.of(
        mutant(
            "a failed timer is reported although it was started again",
            "own: the status names failed timers",
            Scenario.FAILING_TIMER,
            edit("TimerTable", "failures.without(name)", "failures")),
        mutant(
            "leadership returns to a preferred leader whose actor has failed",
            moves,
            Scenario.ACTOR_FAILS_ON_PREFERRED,
            edit("TransferTargets", ".filter(this::isWelcome)", "")),
        mutant(
            "leadership rotates if its actor fails on every node",
            moves,
            Scenario.ACTOR_FAILS_EVERYWHERE,
            edit(transfer, "!avoidsAsLeader(follower)", "true")));
  }

  private static Stream<Mutant> versions() {
    return Stream.of(
        mutant(
            "a handler gets its peer's own machine version",
            VERSION,
            Scenario.ROLLING_DEPLOYMENT,
            edit(
                "Applier",
                "runtime.contextOf(index, term)",
                "runtime.contextOf(index, term).withVersion(supportedVersion)")),
        mutant(
            "the machine version is raised without the learners",
            VERSION,
            Scenario.ROLLING_DEPLOYMENT,
            edit(
                "LeaderVersion",
                "followers.all().keySet().stream().mapToInt",
                "state.otherVoters().stream().mapToInt")),
        mutant(
            "the machine version of a member that is down counts",
            VERSION,
            Scenario.EARLY_ROLLBACK,
            edit("LeaderVersion", "answering.contains(follower)", "true")),
        mutant(
            "a peer goes on applying after its machine version is exceeded",
            VERSION,
            Scenario.OUTDATED_APPLIER,
            edit("Applier", "if (version > supportedVersion) {", "if (version < 0) {")),
        mutant(
            "a peer loads a snapshot of a newer machine version",
            VERSION,
            Scenario.NEWER_SNAPSHOT,
            edit(
                "SnapshotContent",
                "runtime.version() > supportedVersion",
                "runtime.version() < 0")),
        mutant(
            "a peer with an old machine version becomes a voter",
            VERSION,
            Scenario.OUTDATED_VOTER,
            edit("LeaderMembership", "catchingUp.keySet().forEach(this::requireFit);", "")),
        mutant(
            "a new group begins with machine version 1",
            VERSION,
            Scenario.VERSION_OF_NEW_GROUP,
            edit("LeaderVersion", "return isFounding &&", "return false &&")));
  }
}
