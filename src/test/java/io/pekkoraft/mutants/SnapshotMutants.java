package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/** Mutants that break the rules of snapshots and log compaction (§7). */
final class SnapshotMutants {
  private SnapshotMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(resources(), deleting(), content(), installing(), sending())
        .flatMap(List::stream);
  }

  private static List<Mutant> resources() {
    return List.of(
        mutant(
            "a leader may fill the whole memory budget",
            "own: one group leaves memory for the others",
            Scenario.SHARED_MEMORY,
            edit(
                "PeerSnapshots",
                "available() / 4 * (failedAtNanos.isPresent() ? 2 : 3)",
                "available()")),
        mutant(
            "a follower may fill the whole memory budget",
            "own: one group leaves memory for the others",
            Scenario.SHARED_MEMORY,
            edit(
                "PeerSnapshots",
                "available() / 32 * (cannotApply() ? 24 : failedAtNanos.isPresent() ? 25 : 28)",
                "available()")),
        mutant(
            "a small group has no minimum share of the memory budget",
            "own: one group leaves memory for the others",
            Scenario.SHARED_MEMORY,
            edit("MemoryBudget", "Math.max(sharePerPeer() / 2, MIN_CHANGE_BYTES)", "0")),
        mutant(
            "all voters take their snapshots at the same interval",
            "own: snapshots are staggered",
            Scenario.STAGGERED_SNAPSHOTS,
            edit(
                "PeerSnapshots",
                "SnapshotPolicy.intervalFactor(state.id(), configuration.voters())",
                "1")));
  }

  private static List<Mutant> deleting() {
    return List.of(
        mutant(
            "one event too many is deleted from the journal after a snapshot",
            "§7",
            Scenario.SNAPSHOTS,
            edit("EventRetention", "return count - oldest + 1;", "return count - oldest;")),
        mutant(
            "the round trip ignores the order of a collection that does not declare it",
            "§7",
            Scenario.ROUND_TRIP,
            edit("IterationOrder", "!IS_UNSPECIFIED.get(container.getClass()) || ", "")),
        mutant(
            "the round trip accepts a second instance of a singleton",
            "§7",
            Scenario.ROUND_TRIP,
            edit("ReadBackComparison", "IS_SINGLETON.get(written.getClass()) &&", "false &&")),
        mutant(
            "the round trip of a large state is repeated as often as that of a small one",
            "§7",
            Scenario.ROUND_TRIP_SCHEDULE,
            edit("StateRoundTrips", "stateBytes = result.bytes();", "")),
        mutant(
            "the cleanup of old snapshots deletes a new one that the peer does not use yet",
            "§7",
            Scenario.SNAPSHOT_FILES,
            edit("SnapshotWriter", "neededIds.addAll(newSnapshots);", "")),
        mutant(
            "the log is discarded beyond the snapshot",
            "§7",
            Scenario.COMPACTION,
            edit(
                "PeerSnapshots",
                "state.discardThrough(taken.meta().position().index());",
                "state.discardThrough(state.log().committed());")));
  }

  private static List<Mutant> content() {
    return List.of(
        mutant(
            "a snapshot is labeled with the last log index, not the last applied index",
            "§7",
            Scenario.SNAPSHOT_POSITION,
            edit(
                "PeerSnapshots",
                "this::write,",
                "frozen -> write(new CapturedState(state.log().last(),"
                    + " frozen.machineState(), frozen.sessions(), frozen.runtime())),")),
        mutant(
            "a snapshot does not contain the configuration",
            "§6",
            Scenario.RESTARTED_FROM_SNAPSHOTS,
            edit(
                "PeerSnapshots",
                "ConfigurationFormat.encode(state.groupId(), state.membership().at(index))",
                "ConfigurationFormat.encode(state.groupId(), "
                    + "io.pekkoraft.admin.VersionedConfiguration.initial(io.pekkoraft.admin.Configuration.NONE))")));
  }

  private static List<Mutant> installing() {
    return List.of(
        mutant(
            "a snapshot is acknowledged before the journal refers to it",
            "§7",
            Scenario.SNAPSHOT_ON_STALLED_DISK,
            edit(
                "SnapshotInstaller",
                "outbox.sendWhenDurable(to, reply(ack.get()))",
                "outbox.sendNow(to, reply(ack.get()))")),
        mutant(
            "a follower keeps conflicting entries after it installs a snapshot",
            "Figure 13, steps 6 and 7",
            Scenario.SNAPSHOT_OVER_CONFLICT,
            edit(
                "RaftLog",
                "if (contains(snapshot)) {",
                "if (lastIndex().isAtLeast(snapshot.index())) {")),
        mutant(
            "a snapshot truncates the whole log instead of its conflicting tail",
            "§7",
            Scenario.SNAPSHOT_OVER_CONFLICT,
            edit(
                "PeerState",
                "new LogTruncated(position.index().next())",
                "new LogTruncated(log.firstIndex())")),
        mutant(
            "a follower replies to its leader before the installation of a snapshot is durable",
            "thesis §10.2.1",
            Scenario.ROUND_AFTER_SNAPSHOT,
            edit("PeerState", "compact(snapshot); raiseReplyBarrier();", "compact(snapshot);")),
        mutant(
            "a snapshot replaces the log but not the state",
            "§7",
            Scenario.INSTALLED_SNAPSHOT,
            edit("PeerSnapshots", "applier.restore(loaded.at(meta.position()));", "")));
  }

  private static List<Mutant> sending() {
    return List.of(
        mutant(
            "a leader sends no snapshot in place of entries that it has deleted",
            "§7",
            Scenario.DISCARDED_ENTRIES,
            edit(
                "FollowerCatchUp",
                "if (result instanceof EntriesNotRead &&"
                    + " request.index().equals(progress.next())) {",
                "if (result instanceof EntriesNotRead) { return Optional.empty(); } if (false)"
                    + " {")),
        mutant(
            "a leader sends truncated entries from its journal",
            "§5.3",
            Scenario.JOURNAL_PAGE,
            edit("PageReader", "if (slot < entries.size()) {", "if (false) {")),
        mutant(
            "a leader discards entries that a follower needs after its snapshot transfer",
            "§7",
            Scenario.SNAPSHOT_UNDER_LOAD,
            edit("FollowerCatchUp", "retention.pin(follower);", "")),
        mutant(
            "a log at its size limit does not trigger a snapshot",
            "§7",
            Scenario.CRASHED_FOLLOWER,
            edit(
                "SnapshotPolicy",
                "(mustFreeMemory ? 1 : minEntriesFor(applied, intervalFactor))",
                "minEntries"),
            edit("SnapshotPolicy", "return mustFreeMemory || elapsed", "return elapsed")),
        mutant(
            "a leader's resend timeout runs while the leader still reads the chunks from disk",
            "§7",
            Scenario.SLOW_DISKS,
            edit(
                "LeaderSnapshots",
                "if (pendingReads.getOrDefault(sender.transfer(), 0) == 0) {",
                "if (true) {")),
        mutant(
            "lost chunks of a snapshot are never sent again",
            "§7",
            Scenario.LOST_CHUNKS,
            edit(
                "SnapshotSender",
                "if (ticksWithoutReply % limits.resendAfterHeartbeats() == 0 && !isInstalled())"
                    + " {",
                "if (false) {")));
  }
}
