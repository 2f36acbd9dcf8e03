package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the rebuild of a view
 * (a read model that a projection fills), and in the rules for what an older and a newer release of
 * an application may write to the same view.
 */
final class ReleaseMutants {
  private static final String KEPT = "own: an older release drops nothing that a newer has written";
  private static final String SWITCH = "own: after a rebuild, a reader never sees less than before";
  private static final String SWEPT = "own: exactly the generations that have ended are deleted";
  private static final String COMMITS = "CommitRules";
  private static final String REGISTRATION = "RegistrationRules";
  private static final String RULES = "ProjectionRules";
  private static final String BUILD_RULES = "BuildRules";
  private static final String REBUILD_RULES = "RebuildRules";
  private static final String SWITCHOVER = "RebuildSwitchover";

  private ReleaseMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "release: an older release overwrites the row of a newer one",
            KEPT,
            JournalScenario.BUILD_RULES,
            edit(COMMITS, "highestVersion > version", "false")),
        mutant(
            "release: the only writer does not look at the version of a row",
            KEPT,
            JournalScenario.BUILD_RULES,
            edit(COMMITS, "view.newest().version() > transaction.version()", "false")),
        mutant(
            "release: rows with other fields keep their version",
            KEPT,
            JournalScenario.BUILD_RULES,
            edit(REGISTRATION, "!own.equals(newest)", "false")),
        mutant(
            "release: the start of an older release lowers the view's version",
            KEPT,
            JournalScenario.BUILD_RULES,
            edit(REGISTRATION, "own.version() > newest.version() ? own : newest", "own")),
        mutant(
            "release: a late rollback unprotects a later release",
            KEPT,
            JournalScenario.BUILD_RULES,
            edit(REGISTRATION, "view.newest().version() > request.version()", "false")),
        mutant(
            "rebuild: a frozen generation takes commits",
            SWITCH,
            JournalScenario.BUILD_RULES,
            edit(RULES, "build.header().isFrozen() && !commit.offsets().isEmpty()", "false")),
        mutant(
            "rebuild: the readers switch although the old generation is not frozen",
            SWITCH,
            JournalScenario.BUILD_RULES,
            edit(BUILD_RULES, "header.isFrozen() ? switched", "true ? switched")),
        mutant(
            "rebuild: the readers switch without a look at the backlog after the freeze",
            SWITCH,
            JournalScenario.SWITCHOVER,
            edit(SWITCHOVER, "hasCaughtUp ? switchReaders", "true ? switchReaders")),
        mutant(
            "rebuild: a check from an earlier freeze switches the readers",
            SWITCH,
            JournalScenario.SWITCHOVER,
            edit(BUILD_RULES, "request.thaws() == header.rebuild().thaws()", "true")),
        mutant(
            "rebuild: the old rows stay frozen although the rebuild does not catch up",
            "own: work beside the events never stops the events",
            JournalScenario.SWITCHOVER,
            edit(SWITCHOVER, "!RebuildRules.canRunBesideRebuild(frozen)", "true")),
        mutant(
            "rebuild: the old rows of a view of Kafka are thawed",
            SWITCH,
            JournalScenario.SWITCHOVER,
            edit(SWITCHOVER, "!RebuildRules.canRunBesideRebuild(frozen)", "false")),
        mutant(
            "rebuild: the readers switch although the rebuild waits for something",
            SWITCH,
            JournalScenario.SWITCHOVER,
            edit(SWITCHOVER, "RebuildRules.obstacle(state).isEmpty()", "true")),
        mutant(
            "rebuild: its target moves on with the source",
            "own: a rebuild ends under load",
            JournalScenario.SWITCHOVER,
            edit(SWITCHOVER, "upTo == SourceBacklog.NOW ? backlog.end() : upTo", "upTo")),
        mutant(
            "rebuild: a tag whose instance has not started is not waited for",
            SWITCH,
            JournalScenario.REBUILD_RULES,
            edit(REBUILD_RULES, "!unreadParts(served).isEmpty()", "false")),
        mutant(
            "rebuild: slices that no instance reads are not waited for",
            SWITCH,
            JournalScenario.REBUILD_RULES,
            edit(REBUILD_RULES, "it.instance().isEmpty()", "false")),
        mutant(
            "rebuild: an index that is still being filled is not waited for",
            SWITCH,
            JournalScenario.REBUILD_RULES,
            edit(REBUILD_RULES, "!own.usable().contains(id)", "false")),
        mutant(
            "rebuild: the number of a cancelled generation is used again",
            SWEPT,
            JournalScenario.BUILD_RULES,
            edit(
                "ProjectionState",
                "Math.max(buildNumber, rebuild.buildNumber()) + 1",
                "buildNumber + 1")),
        mutant(
            "rebuild: a cancelled generation is not swept",
            SWEPT,
            JournalScenario.BUILD_RULES,
            edit(BUILD_RULES, "if (!garbage.hasMore())", "if (false)")));
  }
}
