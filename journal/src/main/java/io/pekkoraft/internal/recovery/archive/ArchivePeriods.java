package io.pekkoraft.internal.recovery.archive;

import com.typesafe.config.Config;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The settings of one node that determine how long data is kept, in milliseconds. */
@NullMarked
record ArchivePeriods(long retentionMillis, long baseIntervalMillis, long eraseWithinMillis) {
  static ArchivePeriods of(ArchiveSettings settings, Duration eraseWithin) {
    return new ArchivePeriods(
        settings.retention().toMillis(),
        settings.baseInterval().toMillis(),
        eraseWithin.toMillis());
  }

  static ArchivePeriods of(Config config) {
    return of(
        ArchiveSettings.read(config.getConfig("pekko-raft")),
        config.getDuration("pekko-raft.event-store.erase-within"));
  }
}
