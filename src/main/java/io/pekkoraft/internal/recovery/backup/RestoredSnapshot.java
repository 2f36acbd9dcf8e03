package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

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
   * @param isFinal whether the snapshot has every command of the former group. The state machine
   *     then sees no restore, because none of its grants is in doubt. The indexes still jump ahead
   */
  void addFounder(FounderStorage node, NewGroup founded, PeerId peer, Instant now, boolean isFinal)
      throws IOException {
    var saved = Instant.parse(backup.manifest().time()).minus(SavedSnapshots.CLOCK_TOLERANCE);
    var start = NewStart.afterBackup(highestSaved, saved.toEpochMilli(), now.toEpochMilli());
    var restoredAt = isFinal ? Optional.<LogIndex>empty() : Optional.of(start);
    node.addFounder(
        founded,
        peer,
        NewStart.positionAt(start),
        out -> backup.copyAsRestored(file, restoredAt, out));
  }
}
