package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreDrill;
import java.util.Optional;

/**
 * What the rounds of a node have found so far. A step can hang for minutes on the location, so the
 * {@link Archiver} publishes this immutable value for the threads that must not wait.
 *
 * @param confirmed the newest catalog that this node has read from the location. Empty before the
 *     first one, and whenever {@code refusal} is present
 * @param confirmedNanos the monotonic time at which the archive last advanced on this node, or at
 *     which the node started
 * @param isWriting whether this node has uploaded the last confirmed segment, and has not lost its
 *     generation since
 * @param archiverId the id of the last generation that this process has begun. It stays after that
 *     generation has ended, as proof that this cluster wrote it
 * @param problem why this node's last attempt to write has failed; empty after a success, and on a
 *     node that is not the archiver
 * @param refusal why the cluster must not write to the location. It stays until the next segment is
 *     confirmed, whichever node leads meanwhile
 * @param lastDrill the newest result of a restore drill. It stays when the location is lost, so
 *     that the alert for a failed drill does not end
 */
record ArchiverStatus(
    Optional<ArchiveCatalog> confirmed,
    long confirmedNanos,
    boolean isWriting,
    Optional<String> archiverId,
    Optional<ArchiveReport.Problem> problem,
    Optional<BackupException> refusal,
    Optional<RestoreDrill> lastDrill) {

  static ArchiverStatus atStart(long nanos) {
    return new ArchiverStatus(
        Optional.empty(),
        nanos,
        /* isWriting= */ false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  Optional<ArchiveCatalog> catalogIfWriting() {
    return confirmed.filter(it -> isWriting);
  }

  ArchiverStatus withConfirmed(ArchiveCatalog catalog, long nanos) {
    var drill = catalog.inventory().lastDrill().or(() -> lastDrill);
    return new ArchiverStatus(
        Optional.of(catalog), nanos, isWriting, archiverId, problem, Optional.empty(), drill);
  }

  ArchiverStatus withRefusal(BackupException error) {
    return new ArchiverStatus(
        Optional.empty(),
        confirmedNanos,
        isWriting,
        archiverId,
        problem,
        Optional.of(error),
        lastDrill);
  }

  ArchiverStatus withWriting(boolean writes) {
    return new ArchiverStatus(
        confirmed, confirmedNanos, writes, archiverId, problem, refusal, lastDrill);
  }

  ArchiverStatus withArchiverId(String id) {
    return new ArchiverStatus(
        confirmed, confirmedNanos, isWriting, Optional.of(id), problem, refusal, lastDrill);
  }

  ArchiverStatus withProblem(Optional<ArchiveReport.Problem> latest) {
    return new ArchiverStatus(
        confirmed, confirmedNanos, isWriting, archiverId, latest, refusal, lastDrill);
  }
}
