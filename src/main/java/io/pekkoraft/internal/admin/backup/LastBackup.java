package io.pekkoraft.internal.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.common.files.ChecksummedFile;
import io.pekkoraft.internal.common.util.ClusterClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last complete backup that this node knows of, kept in its data directory. Thread-safe. */
final class LastBackup {
  private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

  private final ChecksummedFile file;
  private final ClusterClock clock;
  private volatile Optional<BackupInfo> last = Optional.empty();

  /** Blocks. */
  LastBackup(Path dataDirectory, ClusterClock clock) {
    this.clock = clock;
    this.file = new ChecksummedFile(dataDirectory.resolve("last-backup"));
    try {
      last = file.read().map(text -> AdminJson.read(text.getBytes(UTF_8), BackupInfo.class));
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("[{}] is ignored, because it can't be read: {}", file.path(), e.toString());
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
      if (Files.isDirectory(file.path().getParent())) { // A node without replicas has none.
        file.write(AdminJson.tree(backup).toString());
      }
    } catch (IOException e) {
      LOG.warn("The last backup can't be noted in [{}]: {}", file.path(), e.toString());
    }
  }
}
