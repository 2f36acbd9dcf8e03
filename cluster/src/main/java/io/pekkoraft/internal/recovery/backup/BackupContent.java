package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.util.List;

/**
 * The data for a full backup of the cluster, which the archive (the continuous backup) uploads as a
 * base backup. {@link BackupSource} implements this interface, and the archive's tests use a
 * simulated implementation.
 */
public interface BackupContent extends BackupFiles, AutoCloseable {

  /**
   * Returns the last batch of writes that the backup contains for each event group (a Raft group
   * that stores a share of the event store's entities).
   */
  List<BatchPosition> positions();

  /**
   * Notifies the nodes that the backup has been stored completely, so that they can report it as
   * the last backup.
   */
  void stored(BackupInfo backup);

  @Override
  void close();
}
