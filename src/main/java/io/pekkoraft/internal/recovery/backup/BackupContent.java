package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.store.replica.BatchPosition;
import java.util.List;

/**
 * The data of all groups at one instant, which the archive stores as a base backup. {@link
 * BackupSource} implements it, and the archive's tests use a model.
 */
public interface BackupContent extends BackupFiles, AutoCloseable {

  /** The last batch that it has of each event group. */
  List<BatchPosition> positions();

  /** Tells the nodes that the backup is complete. */
  void stored(BackupInfo backup);

  @Override
  void close();
}
