package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Bugs in the state of a {@code DiskStateMachine}. */
final class DiskStateMutants {
  private static final String ONCE = "own: a state on disk has each command exactly once";
  private static final String LOSS = "own: a lost or outdated store is replaced";
  private static final String BOUNDED = "own: a state on disk needs bounded memory and space";
  private static final String SNAPSHOTS = "StoredSnapshots";

  private DiskStateMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "disk state: the log is discarded before the store is synced",
            ONCE,
            Scenario.DISK_STATE_GROWTH,
            edit("StoreLayout", "store.sync();", "")),
        mutant(
            "disk state: the log is replayed onto a store that is ahead",
            ONCE,
            Scenario.STORE_AHEAD,
            edit(
                "ReferencedStore",
                "throw new Superseded(store.orElseThrow(), flushed.get());",
                "return LayeredMap.of(store.orElseThrow().content(), flushed.get().sum());")),
        mutant(
            "disk state: a batch of a killed process is trusted without a sync",
            ONCE,
            Scenario.STORE_AHEAD,
            edit("StoreDirectories", "store.content().sync();", "")),
        mutant(
            "disk state: a store that is ahead loses the sessions",
            ONCE,
            Scenario.STORE_AHEAD,
            edit(
                SNAPSHOTS,
                "return new Loaded(writeFile(later.store.number(), metadata), laterState);",
                "return new Loaded(writeFile(later.store.number(), metadata), new"
                    + " State(laterState.machineState(), new"
                    + " io.pekkoraft.internal.core.raft.rules.session.SessionTable().encode(),"
                    + " laterState.runtime()));")),
        mutant(
            "disk state: a store that is ahead loses the timers",
            ONCE,
            Scenario.STORE_AHEAD,
            edit(
                SNAPSHOTS,
                "return new Loaded(writeFile(later.store.number(), metadata), laterState);",
                "return new Loaded(writeFile(later.store.number(), metadata), new"
                    + " State(laterState.machineState(), laterState.sessions(),"
                    + " laterState.runtime().withTimers("
                    + "io.pekkoraft.internal.core.raft.rules.time.TimerTable.EMPTY)));")),
        mutant(
            "disk state: an outdated store is accepted",
            LOSS,
            Scenario.LOST_STORE,
            edit(
                "ReferencedStore",
                "!position.equals(meta.position()) || !flushed.get().sum().equals(reference.sum())",
                "false")),
        mutant(
            "disk state: the leader sends its snapshot instead of an export",
            LOSS,
            Scenario.FOLLOWER_NEEDS_EXPORT,
            edit(
                "persistence.StoredState",
                "isExported() { return true;",
                "isExported() { return false;")),
        mutant(
            "disk state: a flush drops the changes that were made meanwhile",
            ONCE,
            Scenario.DISK_MAP,
            edit(
                "LayeredMap", "dropsFlushed ? changesAfter(flushed)", "dropsFlushed ? NO_CHANGES")),
        mutant(
            "disk state: a flush closes the view of a frozen map",
            ONCE,
            Scenario.DISK_MAP,
            edit("MapStore", "!isPinned(older, views.higherKey(older))", "true")),
        mutant(
            "disk state: large changes wait for the next regular snapshot",
            BOUNDED,
            Scenario.DISK_STATE_GROWTH,
            edit("persistence.StoredState", "? bytes : 1", "? Long.MAX_VALUE : 1")),
        mutant(
            "disk state: the scrub accepts any content",
            LOSS,
            Scenario.CORRUPT_STORE,
            edit("StoreScrub", "found.require(content.sum());", "")),
        mutant(
            "disk state: a restart forgets the scrub's finding",
            LOSS,
            Scenario.CORRUPT_STORE,
            edit(
                SNAPSHOTS,
                "stores.setSuspect(store.number(), true);",
                "stores.setSuspect(store.number(), false);")),
        mutant(
            "disk state: a failed export does not start the scrub",
            LOSS,
            Scenario.CORRUPT_EXPORT,
            edit("MapStream", "map.store().suspect();", "")),
        mutant(
            "disk state: a lost snapshot file is not rewritten from the store",
            LOSS,
            Scenario.LOST_SNAPSHOT_FILE,
            edit(SNAPSHOTS, "isSame || isLater", "isLater")),
        mutant(
            "disk state: nearly full disks accept all commands",
            BOUNDED,
            Scenario.NEARLY_FULL_STORES,
            edit("CommandAdmission", "requireDiskSpace(payload.size());", "")),
        mutant(
            "disk state: a transfer may fill the disk",
            BOUNDED,
            Scenario.TRANSFER_WITHOUT_ROOM,
            edit("persistence.StoredState", "missing > 0", "false")),
        mutant(
            "disk state: a replaced store is never deleted",
            BOUNDED,
            Scenario.FOLLOWER_NEEDS_EXPORT,
            edit(SNAPSHOTS, "stores.retain(needed);", "")));
  }
}
