package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.core.common.values.RestoreDrillValue;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of a restore drill, which the command line stores in the archive as the object {@code
 * drills/N}. Only the archiver writes catalogs, so its {@link DrillReportTask} copies the result
 * from there. A drill therefore needs no connection to the cluster.
 *
 * <p>Reports are numbered from 1 and never deleted, so that a reader finds them without a listing.
 * They contain none of the application's data, not even a persistence id.
 *
 * @param base the folder of the base backup that the drill has restored; empty if it found none
 * @param time when the drill ended
 * @param failure the reason, for an operator; empty if the drill has passed
 * @param damage the object that was damaged or missing, if that was the reason
 */
record DrillReport(
    Optional<String> base, Instant time, Optional<String> failure, Optional<ArchiveDamage> damage) {
  private static final Logger LOG = LoggerFactory.getLogger(DrillReport.class);

  static String objectOf(long number) {
    return "drills/" + number;
  }

  /** The number of the newest report; 0 if there is none. */
  static long last(Archive archive) {
    return NewestSegment.lastExisting(number -> archive.has(objectOf(number)), 0);
  }

  /** Empty if the report is missing or corrupt, which must not hide the reports after it. */
  static Optional<DrillReport> read(Archive archive, long number) {
    try {
      return archive
          .store()
          .get(objectOf(number))
          .map(it -> RecordJson.read(it, DrillReport.class));
    } catch (IllegalArgumentException e) {
      LOG.warn(
          "The archive's object {} is corrupt, and is ignored. Repeat the restore drill.",
          objectOf(number));
      return Optional.empty();
    }
  }

  /** Stores this report under the next free number. */
  void appendTo(Archive archive) {
    var number = last(archive) + 1;
    while (!archive.store().create(objectOf(number), RecordJson.write(this))) {
      number++;
    }
  }

  RestoreDrill result() {
    return new RestoreDrillValue(time, failure);
  }
}
