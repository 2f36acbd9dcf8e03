package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveCut;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import io.pekkoraft.internal.recovery.archive.ErasureRecords;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.RestorePlan;
import java.util.List;
import java.util.TreeSet;

/**
 * Rejects a restore that could do only a part of its job, unless the operator has excluded the
 * other part. The methods throw a {@link BackupException}.
 */
final class RestoreCompleteness {
  private RestoreCompleteness() {}

  /**
   * Checks a restore before it begins.
   *
   * @param isShared true if other commands restore the other directories
   */
  static void require(
      RestoreSource source, ArchivedState state, RestoreTarget target, boolean isShared) {
    var missing = new TreeSet<>(state.snapshots().missing());
    target.omittedGroups().forEach(missing::remove);
    RestorePlan.require(
        missing.isEmpty(),
        "The archive has no usable snapshot of these machine groups for the requested time: "
            + String.join(", ", missing)
            + ". Choose another time. To let the groups start without data, add --without-group "
            + String.join(",", missing)
            + " (RestoreTarget.withoutGroups).");
    if (source instanceof ArchiveTail) {
      erasuresAfter(state.cut(), source, target, isShared);
    }
  }

  /** Returns the erasures that the restore must repeat, or throws if it can't repeat them all. */
  static List<ErasureRecord> erasuresAfter(
      ArchiveCut cut, RestoreSource archive, RestoreTarget target, boolean isShared) {
    var records = new ErasureRecords(new Archive(archive.store()));
    try {
      records.confirmAllVisible();
    } catch (BackupException e) {
      if (!target.acceptsErasedData()) {
        throw new BackupException(
            e.reason(),
            e.getMessage()
                + " Or add --even-if-erased (RestoreTarget.evenIfErased), and repeat recent"
                + " erasures on the new cluster.");
      }
    }
    var erasures = records.after(cut.offset());
    RestorePlan.require(
        !isShared
            || erasures.stream().allMatch(it -> it.entity().isEmpty())
            || excludesOlderTools(endOf(archive)),
        "Entities were erased after the requested time, and the archive is that of an upgrade which"
            + " is not finalized. Another node could run version 0.4.0, and bring them back."
            + " Restore all directories with one command, without --nodes, or choose a later"
            + " time.");
    requireRepeatable(erasures, target);
    return erasures;
  }

  /** Version 0.4.0 ignores the records, so its replicas would differ from the other replicas. */
  static boolean excludesOlderTools(ArchiveCut cut) {
    return cut.format() >= FormatVersions.OF_0_5_0;
  }

  private static ArchiveCut endOf(RestoreSource archive) {
    archive.refresh();
    return archive.end();
  }

  private static void requireRepeatable(List<ErasureRecord> erasures, RestoreTarget target) {
    var parts = ReturnedData.unrepeatable(erasures);
    RestorePlan.require(
        parts.isEmpty() || target.acceptsErasedData(),
        "Data was erased after the requested time, and the restore can't erase all of it again. "
            + String.join(" ", parts)
            + " Choose a later time. Or add --even-if-erased (RestoreTarget.evenIfErased), remove"
            + " that data from the new cluster, and run `pekko-raft ctl erase`.");
  }
}
