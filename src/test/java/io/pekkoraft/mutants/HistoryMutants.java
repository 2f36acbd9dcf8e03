package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) that cause a new release
 * to change the outcome of commands that are already in the Raft log, or to use its format too
 * early.
 */
final class HistoryMutants {
  private static final String RULE = "own: a release does not change an acknowledged result";
  private static final String APPLIER = "Applier";

  private static final String ROLLBACK = "own: only finalizing an upgrade prevents its rollback";
  private static final String FORMAT = "LeaderFormat";

  private HistoryMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "upgrade: a group is finalized although a member is old or silent",
            ROLLBACK,
            Scenario.ROLLING_UPGRADE,
            edit(
                FORMAT,
                "status.obstacle().or(() -> whyLeftToPlacement(target))",
                "whyLeftToPlacement(target)")),
        mutant(
            "upgrade: a new group considers only the data on its leader's node",
            ROLLBACK,
            Scenario.FORMAT_OF_NEW_GROUP,
            edit(FORMAT, "forNewGroup(member)", "forNewGroup(state.id())")),
        mutant(
            "upgrade: a node of an old release joins a finalized group",
            ROLLBACK,
            Scenario.OLD_NEWCOMER,
            edit(FORMAT, "orElse(version) < version", "orElse(version) < 0")),
        mutant(
            "history: a notification without a serializer fails its command",
            RULE,
            Scenario.NOTIFICATION_SERIALIZER_ADDED,
            edit(APPLIER, "runtime.hasLegacyRules() && canUndo", "canUndo")),
        mutant(
            "history: a timer without a serializer fails its command",
            RULE,
            Scenario.TIMER_SERIALIZER_ADDED,
            edit(
                "TimerChanges",
                "before.hasLegacyRules() && e.isDeterministic() && canUndo.getAsBoolean()",
                "before != RuntimeState.INITIAL")),
        mutant(
            "history: a timer without a serializer stops the group",
            RULE,
            Scenario.TIMER_SERIALIZER_ADDED,
            edit("TimerChanges", "|| reason.startsWith(UNSERIALIZABLE_COMMAND)", "")),
        mutant(
            "history: other requests fail while a timer without a serializer is being skipped",
            RULE,
            Scenario.TIMER_SERIALIZER_ADDED,
            edit("CommandAdmission", "&& !mayReject(failed.get())", "")),
        mutant(
            "history: a leader skips an earlier leader's command whose timer has no serializer",
            RULE,
            Scenario.TIMER_SERIALIZER_REMOVED,
            edit(
                "CommandAdmission",
                "&& state.log().entry(failed.index()).term().equals(state.term())",
                "")),
        mutant(
            "history: the size of cached replies expires sessions",
            RULE,
            Scenario.LARGE_REPLIES,
            edit("SessionTable", "if (!hasLegacyRules) {", "if (hasLegacyRules) {")),
        mutant(
            "history: a notification that 0.3.0 has refused takes effect",
            RULE,
            Scenario.PUBLISHING,
            edit(APPLIER, "runtime.hasLegacyRules() && canUndo", "false && canUndo")),
        mutant(
            "history: a negative delay that 0.3.0 has refused takes effect",
            RULE,
            Scenario.LEGACY_DELAY,
            edit(
                APPLIER,
                "LegacyRules.call(() -> handle(context, command))",
                "handle(context, command)")),
        mutant(
            "history: no snapshot follows a raise of the version",
            RULE,
            Scenario.VERSION_DROPPED,
            edit(APPLIER, "rulesChangedAt = index;", "")),
        mutant(
            "history: a peer replays a version that it has dropped",
            RULE,
            Scenario.RELEASE_SKIPPED,
            edit(APPLIER, "if (isVersionInEffectDropped()) {", "if (false) {")),
        mutant(
            "history: a peer that cannot replay its log requests no snapshot",
            RULE,
            Scenario.RELEASE_SKIPPED,
            edit("VersionMismatch", "state.requireSnapshot();", "")),
        mutant(
            "history: a leader accepts commands under a version that it has dropped",
            RULE,
            Scenario.VERSION_IN_EFFECT_DROPPED,
            edit("LeaderVersion", "awaitsFounders() || hasDroppedRequired()", "awaitsFounders()")),
        mutant(
            "history: a leader fires timers under a version that it has dropped",
            RULE,
            Scenario.VERSION_IN_EFFECT_DROPPED,
            edit("LeaderTimers", "|| applier.isVersionInEffectDropped()", "")));
  }
}
