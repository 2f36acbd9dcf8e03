package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import java.util.List;

/**
 * The data for a full backup of the cluster, which the archive (the continuous backup) uploads as a
 * base backup. {@link BackupSource} implements this interface, and the archive's tests use a
 * simulated implementation.
 */
public interface BackupContent extends BackupFiles, AutoCloseable {

  /**
   * Notifies the nodes that the backup has been stored completely, so that they can report it as
   * the last backup.
   */
  void stored(BackupInfo backup);

  /** Returns the nodes that did not answer, so that the backup may lack their plain groups. */
  default List<String> silentNodes() {
    return List.of();
  }

  @Override
  void close();
}
