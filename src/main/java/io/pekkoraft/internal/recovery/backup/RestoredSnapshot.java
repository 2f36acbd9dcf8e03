package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import java.io.IOException;
import java.time.Instant;

/**
 * The snapshot with which a restored plain group or machine group begins. It has the saved state,
 * timers and version, but no sessions, and its position is a {@link NewStart}.
 *
 * @param file of the backup, with the content of the saved snapshot
 * @param highestSaved the higher of its term and index
 */
public record RestoredSnapshot(BackupDirectory backup, String file, long highestSaved) {

  /** Reads the file once, so that damage is reported as such, and not as an unreadable content. */
  public RestoredSnapshot {
    backup.readChunks(file, chunk -> {});
  }

  static RestoredSnapshot of(BackupDirectory backup, BackupManifest.PlainGroup saved) {
    return new RestoredSnapshot(backup, saved.file(), Math.max(saved.term(), saved.index()));
  }

  static RestoredSnapshot of(BackupDirectory backup, BackupManifest.MachineGroup saved) {
    return new RestoredSnapshot(backup, saved.file(), Math.max(saved.term(), saved.index()));
  }

  /**
   * @param now must be equal for all founders of the group
   */
  void addFounder(OfflineNode node, NewGroup founded, PeerId peer, Instant now) throws IOException {
    var saved = Instant.parse(backup.manifest().time()).minus(SavedSnapshots.CLOCK_TOLERANCE);
    var start = NewStart.afterBackup(highestSaved, saved.toEpochMilli(), now.toEpochMilli());
    node.addFounder(
        founded, peer, NewStart.positionAt(start), out -> backup.copyAsRestored(file, start, out));
  }
}
