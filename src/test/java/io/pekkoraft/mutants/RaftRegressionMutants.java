package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s that reintroduce bugs of the Raft library that a search with new seeds
 * has found. A seed produces a different run after any change to the code, so each of these mutants
 * is caught by a test that needs no particular seed.
 */
final class RaftRegressionMutants {

  private RaftRegressionMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a client opens its next session at once, although the last one served no command",
            "own: clients do not keep ending each other's sessions",
            Scenario.UNUSED_SESSION,
            edit(
                "ClientSession",
                "requests.addAfter(pauseNanos(), request);",
                "requests.addAfter(0, request);")),
        mutant(
            "a configuration of a deposed leader overrides the current leader's mismatch report",
            "own: a peer learns that it has lost its disk",
            Scenario.MISMATCH_REPORT,
            edit("IncarnationCheck", "byLeader && mayBeReplaced(ownVersion)", "false")),
        mutant(
            "a new peer that knows no configuration takes itself for the only voter",
            "own: lost data is repaired",
            Scenario.LOST_SNAPSHOT_OF_NEW_PEER,
            edit(
                "Recovering",
                ".allVoters().equals(Set.of(setup.id()))",
                ".allVoters().stream().allMatch(setup.id()::equals)")),
        mutant(
            "a peer that waits for a snapshot counts as caught up",
            "own: a ready node can help a quorum",
            Scenario.AWAITED_SNAPSHOT,
            edit("PeerInspector", ".max(ofSnapshot)", "")),
        mutant(
            "the WAL reuses a segment that a crash has left unlisted",
            "own: a crash never makes an intact log unreadable",
            Scenario.INTERRUPTED_SEGMENT_STARTS,
            edit("SegmentFiles", "file.compareTo(newest) > 0", "false")));
  }
}
