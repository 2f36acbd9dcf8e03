package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** The progress of a running backup, verification or restore. */
@ApiMayChange
@DoNotInherit
public interface BackupProgress {
  /** The number of bytes that have been processed. */
  long bytes();

  /**
   * The completed fraction of the operation, from 0 to 1. While a backup is being created, the
   * fraction is an estimate, based on the bytes written so far and the expected size of the backup.
   */
  double fraction();
}
