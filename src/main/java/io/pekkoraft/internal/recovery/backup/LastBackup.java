package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last complete backup that this node knows of, kept in its data directory. Thread-safe. */
final class LastBackup {
  private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

  private final Path dataDirectory;
  private final NodeFile<BackupInfo> file;
  private final ClusterClock clock;
  private volatile Optional<BackupInfo> last = Optional.empty();

  /** Blocks. */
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

  /** A backup from the future would hide all later ones, and silence the alert about their age. */
  private boolean isPossible(BackupInfo backup) {
    return !backup.time().isAfter(clock.read().instant().plus(ClusterClock.MAX_SKEW));
  }

  /** Keeps a backup unless a later one is known. Blocks. */
  synchronized void offer(BackupInfo backup) {
    if (!isPossible(backup)
        || get().filter(known -> !backup.time().isAfter(known.time())).isPresent()) {
      return;
    }
    last = Optional.of(backup);
    try {
      if (Files.isDirectory(dataDirectory)) { // A node without replicas has none.
        file.write(backup);
      }
    } catch (IOException e) {
      LOG.warn("The last backup can't be noted in [{}]: {}", file, e.toString());
    }
  }
}
