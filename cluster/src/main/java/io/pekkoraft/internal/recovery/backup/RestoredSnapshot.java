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
 * The first snapshot of a Raft group that is restored from a backup. The group runs an
 * application's state machine. It is a <em>plain group</em> if the application spawns its peers,
 * and a <em>machine group</em> if the library does.
 *
 * <p>The snapshot contains the saved state, the replicated timers that the state machine has
 * started, and the state machine version, but no client sessions. {@link NewStart} chooses its term
 * and index, so that the restored group does not reuse the terms and indexes of the <em>former
 * group</em> (the group that was backed up). This matters because applications use terms and
 * indexes as fencing tokens.
 *
 * @param file the name of the file in {@code backup} that contains the saved snapshot
 * @param highestSaved the term or the index of the saved snapshot, whichever is higher
 */
public record RestoredSnapshot(BackupDirectory backup, String file, long highestSaved) {

  /**
   * Reads the whole file once to verify its checksum, so that corruption is reported as a damaged
   * backup rather than as a snapshot that cannot be parsed.
   */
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
   * Stores {@code peer} in {@code node} as a founding member of the new group, that is, as one of
   * the peers with which the group is first started. The peer's log starts with this snapshot.
   *
   * @param now the time from which the first term and index are derived. It must be the same for
   *     all founding members of the group
   * @param isFinal true only if the snapshot includes every command of the former group. If false,
   *     the snapshot also records the index at which the restored group begins. That index tells
   *     the state machine that commands of the former group, such as the grant of a lock, may have
   *     been lost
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
