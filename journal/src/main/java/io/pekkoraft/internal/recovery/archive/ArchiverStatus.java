package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreDrill;
import java.util.Optional;

/**
 * An immutable snapshot of what a node's {@link Archiver} has found out about the archive (the
 * continuous backup). The {@code Archiver} can block for minutes when it accesses the
 * <em>location</em>, where the archive is stored. It therefore publishes this value for threads
 * that must not wait. Every node has an {@code Archiver}, but normally only one node at a time, the
 * <em>uploading node</em>, uploads segments.
 *
 * <p>A segment (an uploaded object with writes) starts with a catalog, the table of contents of the
 * archive. A node <em>confirms</em> a segment (records it as archived) only after it has
 * successfully read the segment, or at least its catalog, from the location.
 *
 * @param confirmed the catalog of the newest confirmed segment. Empty until this node has read a
 *     catalog, and whenever {@code refusal} is present
 * @param confirmedNanos the monotonic time at which this node last confirmed a segment, or at which
 *     the node started
 * @param isWriting true if this node uploaded the last confirmed segment and, as far as the node
 *     knows, its {@link ArchiveGeneration} (a period in which one node writes the archive) has not
 *     ended since
 * @param archiverId the ID of the last archive generation that this process has started. The ID is
 *     kept after the generation has ended, so that the {@link OwnershipCheck} can tell that this
 *     cluster, and not a clone of it, wrote the generation
 * @param problem the reason why this node's last attempt to write failed. Empty after a success,
 *     and on all nodes except the uploading node
 * @param refusal the reason why the cluster must not write to the location, for example because the
 *     location belongs to another cluster. It is kept until the next segment is confirmed, even if
 *     another node becomes the uploading node in the meantime
 * @param lastDrill the newest result of a restore drill (a test restore). It is kept even if the
 *     catalog no longer contains a result, for example because the location was emptied, so that
 *     the alert for a failed drill stays active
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
