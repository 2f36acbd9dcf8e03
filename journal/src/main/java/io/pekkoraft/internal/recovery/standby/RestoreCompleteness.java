package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ErasureRecord;
import io.pekkoraft.internal.recovery.archive.ErasureRecords;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.RestorePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Rejects a restore that could do only a part of its job, unless the operator has excluded the
 * other part. The methods throw a {@link io.pekkoraft.admin.backup.BackupException}.
 */
final class RestoreCompleteness {
  private RestoreCompleteness() {}

  static void require(RestoreSource source, ArchivedState state, RestoreTarget target) {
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
      var records = new ErasureRecords(new Archive(source.store()));
      requireRepeatable(records.after(state.cut().offset()), target);
    }
  }

  /** A restore runs no handlers, so it can't tell which rows of a view belong to an entity. */
  static void requireRepeatable(List<ErasureRecord> erasures, RestoreTarget target) {
    var parts = new ArrayList<String>();
    var views = erasures.stream().flatMap(it -> it.views().stream()).distinct().sorted().toList();
    if (!views.isEmpty()) {
      parts.add(
          "Rows of erased entities may return in these views, which you would have to rebuild: "
              + String.join(", ", views)
              + ".");
    }
    if (erasures.stream().anyMatch(it -> it.entity().isEmpty())) {
      parts.add(
          "An erasure named no entity, or its record is damaged, so you would have to repeat the"
              + " deletions that preceded it.");
    }
    RestorePlan.require(
        parts.isEmpty() || target.acceptsErasedData(),
        "Data was erased after the requested time, and the restore can't erase all of it again. "
            + String.join(" ", parts)
            + " Choose a later time. Or add --even-if-erased (RestoreTarget.evenIfErased), remove"
            + " that data from the new cluster, and run `pekko-raft ctl erase`.");
  }
}
