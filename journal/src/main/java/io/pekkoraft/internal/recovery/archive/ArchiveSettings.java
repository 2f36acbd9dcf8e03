package io.pekkoraft.internal.recovery.archive;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The settings of the archive (the continuous backup for point-in-time recovery). They are read
 * from the configuration section {@code pekko-raft.archive}, which reference.conf documents. The
 * exception is {@code scrubInterval}, which comes from {@link InternalLimits} and determines how
 * often the whole archive is read to detect corruption.
 */
public record ArchiveSettings(
    String location,
    Duration interval,
    Duration baseInterval,
    Duration retention,
    Duration scrubInterval,
    Duration machineInterval) {
  /**
   * The maximum disk space, in bytes, in which a node keeps writes that have not been archived yet,
   * for example while the archive is unreachable. This is enough for 17 minutes at 1 MiB/s. The
   * space is divided equally among the node's replicas. A replica that exceeds its share normally
   * drops its copies of the unarchived writes, although the writes stay in its database. If no
   * other replica has such copies, the archive records a gap (a period that cannot be restored) and
   * continues with a new base backup (a full backup).
   */
  public static final long MAX_BACKLOG_BYTES = 1 << 30;

  public ArchiveSettings {
    require(
        !location.matches("on|true|false|yes|no"),
        "location must be a directory, s3://BUCKET/PREFIX, or off");
    require(interval.toMillis() >= 100, "interval must be at least 100 ms");
    require(
        baseInterval.compareTo(interval) >= 0,
        "base-interval must not be shorter than pekko-raft.archive.interval");
    require(
        retention.compareTo(interval) >= 0,
        "retention must not be shorter than pekko-raft.archive.interval");

    require(machineInterval.toMillis() >= 100, "machine-interval must be at least 100 ms");
  }

  /**
   * Returns the minimum age at which a base backup counts as outdated, which means that a new one
   * is due. A base backup can become outdated before {@link #baseInterval} has passed, for example
   * if much data has been written since. Without this minimum, a small store with many overwrites
   * would get thousands of base backups, all of which are listed in the {@link ArchiveCatalog} that
   * is part of every segment (an upload of new writes).
   */
  Duration minBaseInterval() {
    return Collections.min(List.of(baseInterval, Duration.ofDays(1)));
  }

  /**
   * Reads and validates the archive settings of an actor system. Returns empty if the archive is
   * disabled.
   *
   * @throws IllegalArgumentException if the location is invalid, or a duration is too short
   * @throws IllegalStateException if the location is in S3 and the AWS SDK is not on the class path
   */
  public static Optional<ArchiveSettings> of(ActorSystem<?> system) {
    var config = DataDirectory.settingsOf(system);
    var settings = read(config);
    if (settings.location().isEmpty() || settings.location().equals("off")) {
      return Optional.empty();
    }
    try (var store = ObjectStores.at(settings.location())) {
      require(
          !(store instanceof DirectoryStore directory
              && directory.overlaps(config.getString("data-dir"))),
          "location must not overlap with pekko-raft.data-dir, or both are lost together");
    }
    return Optional.of(settings);
  }

  /**
   * Reads the archive settings from a configuration.
   *
   * @param raft the configuration section {@code pekko-raft}
   */
  static ArchiveSettings read(Config raft) {
    var archive = raft.getConfig("archive");
    return new ArchiveSettings(
        archive.getString("location"),
        archive.getDuration("interval"),
        archive.getDuration("base-interval"),
        archive.getDuration("retention"),
        InternalLimits.of(raft).node().archiveScrubInterval(),
        archive.getDuration("machine-interval"));
  }

  private static void require(boolean isValid, String rule) {
    if (!isValid) {
      throw new IllegalArgumentException("pekko-raft.archive." + rule + ".");
    }
  }
}
