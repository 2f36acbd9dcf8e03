package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.List;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * Describes a completed backup: when it was made, where it is stored, and which Raft groups it
 * contains.
 */
@ApiMayChange
@DoNotInherit
public interface BackupInfo {
  /** A random string that uniquely identifies the backup. */
  String id();

  /**
   * The time at which the backup started. The backup contains every write that was acknowledged
   * before this time.
   *
   * <p>In the result of a restore from the archive (the continuous backup), this is instead the
   * time to which the event store was restored. The state of a machine group may then be older; see
   * {@link RestoreResult#machineGroups}.
   */
  Instant time();

  /** The total size of the backup's data files, in bytes. */
  long bytes();

  /**
   * Where the backup is stored: normally its host and directory, such as {@code
   * ops-1:/backups/monday}. For a backup in the archive (the continuous backup), this is its
   * location in the archive.
   */
  String location();

  /**
   * The number of event groups (the Raft groups among which the event store's entities are
   * divided), or 0 if the backup contains no event store.
   */
  int eventGroups();

  /**
   * The names of the plain groups in the backup. A plain group is a Raft group whose members the
   * application spawns itself.
   */
  List<String> plainGroups();

  /**
   * The names of the machine groups in the backup. A machine group is a Raft group that {@code
   * ClusterRaft} runs for a state machine of the application.
   */
  List<String> machineGroups();
}
