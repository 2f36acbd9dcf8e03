package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.recovery.export.LineOrigin;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Decides which snapshots of an export file are imported.
 *
 * <p>If an operator changes a deposit from 900 to 9, a later snapshot still has the balance 900,
 * and the entity would recover that balance. An exported snapshot is therefore left out if it
 * covers an edited event. If earlier events were deleted, the entity may be unable to recover
 * without the snapshot, and the file is rejected instead.
 *
 * <p>A snapshot without an origin is the operator's own, and is always imported. The other
 * snapshots wait on disk until the whole file has been read, because their lines may precede the
 * events.
 */
final class SnapshotLines {
  private static final String LEFT_OUT =
      "These snapshots are not imported, because they cover edited events. The import requires"
          + " --accept-edits as confirmation.";
  private static final String NEEDED =
      "These snapshots cover edited events, but can't be left out, because they also cover deleted"
          + " events. Correct the state in the newest snapshot of each entity, and delete that"
          + " line's `origin`.";
  private static final String UNCHECKED =
      "Lines were removed or changed, and this export of an earlier version does not show whether"
          + " these snapshots cover such lines. Import the original file, export the data again,"
          + " and edit the new export.";
  private static final String MISSING =
      "No snapshot in the file includes the deleted events of these ids, so the entities recover"
          + " without the effect of those events. If an entity had such a snapshot, add it to the"
          + " file. Otherwise, a file that you have written or edited requires"
          + " --accept-missing-snapshots.";

  private final OffsetAssignment offsets;
  private final SourceFindings findings;
  private final ExportSource.Accepted accepted;
  private final DiskTables.Table exported;

  /** The ids that have an imported snapshot that includes all their deleted events. */
  private final DiskTables.Table covered;

  private long count;

  /**
   * A summary of the event lines of one entity.
   *
   * @param digests the sum of {@link LineOrigin#eventDigest}. It differs from the checksum of a
   *     snapshot if events were removed or renumbered
   * @param firstEdited the sequence number of the first event that was added or has other bytes, or
   *     0 if there is no such event
   */
  record Events(long digests, long firstEdited) {
    static final Events NONE = new Events(0, 0);

    Events plus(long sequenceNr, Optional<LineOrigin> origin, boolean isEdited) {
      return new Events(
          digests + origin.map(it -> it.eventDigest(sequenceNr)).orElse(0L),
          isEdited && firstEdited == 0 ? sequenceNr : firstEdited);
    }
  }

  SnapshotLines(OffsetAssignment offsets, ScanContext scan, ExportSource.Accepted accepted) {
    this.offsets = offsets;
    this.findings = scan.findings();
    this.accepted = accepted;
    this.exported = scan.table("exported-snapshots");
    this.covered = scan.table("with-snapshot");
  }

  void add(
      String id, EntityItem.Head head, EntityItem.Snapshot snapshot, Optional<LineOrigin> origin) {
    if (origin.isEmpty()) {
      keep(id, head, snapshot);
      return;
    }
    var checksum = origin.get().checksum();
    var value = new RecordOutput().flag(checksum.isPresent()).number(checksum.orElse(0L));
    exported.put(DiskTables.key(id, count++), snapshot.write(value).toArray());
  }

  private void keep(String id, EntityItem.Head head, EntityItem snapshot) {
    offsets.add(new SourceRow(id, snapshot, 0), id);
    if (snapshot.number() >= head.deletedTo()) {
      covered.put(DiskTables.key(id), new byte[0]);
    }
  }

  /**
   * Imports or reports the exported snapshots of one entity.
   *
   * @param mayHaveLackedSnapshot true if the entity was exported, and its origin does not show that
   *     a snapshot included its deleted events
   * @param isFileComplete true if the checksum of the whole file shows no removed or renumbered
   *     lines
   */
  void finish(
      String id,
      EntityItem.Head head,
      Events events,
      boolean mayHaveLackedSnapshot,
      boolean isFileComplete) {
    var outdated = new ArrayList<String>();
    exported
        .entries(DiskTables.key(id, 0), DiskTables.key(id, count))
        .forEach(entry -> {
          var in = new RecordInput(entry.value());
          var hasDigests = in.flag();
          var digests = in.number();
          var snapshot = EntityItem.read(in);
          var name = "Snapshot " + snapshot.number() + " of " + id;
          if (snapshot.number() <= head.deletedTo()) {
            keep(id, head, snapshot);
          } else if ((events.firstEdited != 0 && events.firstEdited <= snapshot.number())
              || (hasDigests && digests != events.digests)) {
            outdated.add(name);
          } else {
            if (!hasDigests && !isFileComplete) {
              findings.obstacle(UNCHECKED, name);
            }
            keep(id, head, snapshot);
          }
        });
    if (head.deletedTo() <= head.erasedAt() || covered.contains(DiskTables.key(id))) {
      outdated.forEach(name -> findings.ambiguity(accepted.edits(), LEFT_OUT, name));
    } else if (outdated.isEmpty()) {
      // An unedited entity had no such snapshot in the exported store either.
      var isUnedited = mayHaveLackedSnapshot && isFileComplete && events.firstEdited == 0;
      findings.ambiguity(isUnedited || accepted.missingSnapshots(), MISSING, id);
    } else {
      outdated.forEach(name -> findings.obstacle(NEEDED, name));
    }
  }
}
