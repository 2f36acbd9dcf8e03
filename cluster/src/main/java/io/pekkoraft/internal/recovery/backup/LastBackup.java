package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the most recent complete backup that this node knows about, so that the age of the
 * backup can be reported and an alert can be raised when it is too old. {@link BackupNode} passes
 * in both the backups that this node takes and the backups that other nodes report. If the node has
 * a data directory (the directory in which it stores its data), the information is stored there, so
 * it survives a restart. This class is thread-safe.
 */
final class LastBackup {
  private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

  private final Path dataDirectory;
  private final NodeFile<BackupInfo> file;
  private final ClusterClock clock;
  private volatile Optional<BackupInfo> last = Optional.empty();

  /**
   * Reads the stored information from the data directory, and ignores the file if it is unreadable.
   * This constructor blocks.
   */
  LastBackup(Path dataDirectory, ClusterClock clock) {
    this.clock = clock;
    this.file = NodeFile.in(dataDirectory.toString(), "last-backup", BackupInfo.class);
    this.dataDirectory = dataDirectory;
    try {
      last = file.read();
    } catch (IOException e) {
      LOG.warn("[{}] is ignored, because it can't be read: {}", file, e.toString());
    }
  }

  Optional<BackupInfo> get() {
    return last.filter(this::isPossible);
  }

  /**
   * Returns false if the time of the backup is further in the future than clock skew can explain.
   * Such a backup must be ignored, because it would appear newer than later backups and would
   * suppress the alert about the age of the last backup.
   */
  private boolean isPossible(BackupInfo backup) {
    return !backup.time().isAfter(clock.read().instant().plus(ClusterClock.MAX_SKEW));
  }

  /**
   * Records {@code backup} as the last backup, unless its time is too far in the future (see {@link
   * #isPossible}) or a backup that is at least as recent is already known. This method blocks.
   */
  synchronized void offer(BackupInfo backup) {
    if (!isPossible(backup)
        || get().filter(known -> !backup.time().isAfter(known.time())).isPresent()) {
      return;
    }
    last = Optional.of(backup);
    try {
      // Not every node has a data directory.
      if (Files.isDirectory(dataDirectory)) {
        file.write(backup);
      }
    } catch (IOException e) {
      LOG.warn("The last backup can't be noted in [{}]: {}", file, e.toString());
    }
  }
}
