package io.pekkoraft.internal.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.group.NewGroup;
import io.pekkoraft.internal.group.OfflineNode;
import io.pekkoraft.internal.raft.rules.log.NewStart;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/**
 * The snapshot with which a restored plain group or machine group begins. It has the saved state,
 * timers and version, but no sessions, and its position is a {@link NewStart}.
 *
 * @param file of the backup, with the content of the saved snapshot
 */
record RestoredSnapshot(String group, BackupDirectory backup, String file, LogIndex start) {
  /** By how much the clock of the backup may have been ahead of this machine's. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(1);

  static RestoredSnapshot of(BackupDirectory backup, BackupManifest.PlainGroup saved) {
    return verified(saved.name(), backup, saved.file(), Math.max(saved.term(), saved.index()));
  }

  static RestoredSnapshot of(SavedMachines.Saved saved) {
    var group = saved.group();
    return verified(
        group.name(), saved.backup(), group.file(), Math.max(group.term(), group.index()));
  }

  /** Reads the file once, so that damage is reported as such, and not as an unreadable content. */
  private static RestoredSnapshot verified(
      String group, BackupDirectory backup, String file, long highestKnown) {
    backup.readChunks(file, chunk -> {});
    var saved = Instant.parse(backup.manifest().time());
    requireClockAfter(saved);
    var start =
        NewStart.afterBackup(
            highestKnown, saved.minus(CLOCK_TOLERANCE).toEpochMilli(), System.currentTimeMillis());
    return new RestoredSnapshot(group, backup, file, start);
  }

  /**
   * @throws BackupException if the wall clock is certainly wrong, or the one of the backup was
   */
  static void requireClockAfter(Instant saved) {
    var now = Instant.now();
    RestorePlan.require(
        !now.isBefore(saved.minus(CLOCK_TOLERANCE)),
        "The clock of this machine shows "
            + now
            + ", which is before the time of the backup, "
            + saved
            + ". Restored groups take their terms and indexes from this clock, so fencing tokens"
            + " could repeat. Correct the clock. If the time of the backup is wrong, wait for it,"
            + " or set the clock ahead for the restore.");
  }

  void addFounder(OfflineNode node, NewGroup founded, PeerId peer) throws IOException {
    node.addFounder(
        founded, peer, NewStart.positionAt(start), out -> backup.copyAsRestored(file, start, out));
  }
}
