package io.pekkoraft.internal.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.group.NewGroup;
import io.pekkoraft.internal.group.OfflineNode;
import io.pekkoraft.internal.raft.rules.log.NewStart;
import java.io.IOException;
import java.time.Instant;

/**
 * The snapshot with which a restored plain group or machine group begins. It has the saved state,
 * timers and version, but no sessions, and its position is a {@link NewStart}.
 *
 * @param file of the backup, with the content of the saved snapshot
 */
record RestoredSnapshot(String group, BackupDirectory backup, String file, LogIndex start) {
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
    // The backup was made in the past, whatever the clock of this machine says.
    var nowMillis =
        Math.max(
            System.currentTimeMillis(), Instant.parse(backup.manifest().time()).toEpochMilli());
    return new RestoredSnapshot(group, backup, file, NewStart.after(highestKnown, nowMillis));
  }

  void addFounder(OfflineNode node, NewGroup founded, PeerId peer) throws IOException {
    node.addFounder(
        founded, peer, NewStart.positionAt(start), out -> backup.copyAsRestored(file, start, out));
  }
}
