package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** How far a backup, a verification or a restore has come. */
@ApiMayChange
@DoNotInherit
public interface BackupProgress {
  /** The number of bytes that have been processed. */
  long bytes();

  /** From 0 to 1. While a backup is made, it is estimated from the groups so far. */
  double fraction();
}
