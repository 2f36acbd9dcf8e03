package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.core.common.values.RestoreDrillValue;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of a restore drill, in which an operator tests the archive (the continuous backup) by
 * restoring it into a temporary directory. The command-line tool stores the report in the archive
 * as the object {@code drills/N}. Only one node of the cluster writes the {@link ArchiveCatalog}
 * (the archive's table of contents), so a {@link DrillReportTask} on that node copies the result
 * from the object into the catalog. A drill therefore needs no connection to the cluster.
 *
 * <p>Reports are numbered consecutively from 1 and are never deleted, so that a reader can find
 * them without listing the archive's objects. A report contains none of the application's data, not
 * even a persistence ID.
 *
 * @param base the folder of the base backup (a full backup in the archive) that the drill restored,
 *     or empty if the drill found no base backup from which the newest writes can be restored
 * @param time the time at which the drill finished
 * @param failure the reason for the failure, as a message for an operator, or empty if the drill
 *     passed
 * @param damage the corrupt or missing object, if such an object caused the failure
 */
record DrillReport(
    Optional<String> base, Instant time, Optional<String> failure, Optional<ArchiveDamage> damage) {
  private static final Logger LOG = LoggerFactory.getLogger(DrillReport.class);

  static String objectOf(long number) {
    return "drills/" + number;
  }

  /** Returns the number of the newest report, or 0 if there is no report. */
  static long last(Archive archive) {
    return NewestSegment.lastExisting(number -> archive.has(objectOf(number)), 0);
  }

  /**
   * Reads the report with the given number. Returns empty instead of throwing if the report is
   * missing or corrupt, so that the other reports can still be processed.
   */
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

  /** Stores this report in the archive under the next unused number. */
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
