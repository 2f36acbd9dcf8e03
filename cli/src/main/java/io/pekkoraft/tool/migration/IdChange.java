package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.SourceIndex.Range;
import java.util.List;

/**
 * The fingerprints that one persistence id has in the target and in the source of a {@link
 * JournalImport}, which copies another journal (the source) into this library's event store (the
 * target). A fingerprint is a compact summary of the id's rows: its events, snapshots and durable
 * state. The difference between the two fingerprints determines which rows must be copied. A side
 * that does not contain the id has {@link Fingerprint#NONE}.
 *
 * @param inTarget the fingerprint of the rows in the target. If the {@link ImportPlan} decides to
 *     remove rows from the target and to copy them again, the plan replaces this value with the
 *     fingerprint of the rows that remain (see {@link #keeping})
 * @param inSource the fingerprint of the rows that the scan of the source has found
 */
record IdChange(String id, Fingerprint inTarget, Fingerprint inSource) {
  static IdChange decode(DiskTables.Entry entry) {
    var in = new RecordInput(entry.value());
    return new IdChange(in.text(), Fingerprint.read(in), Fingerprint.read(in));
  }

  byte[] encode() {
    return inSource.write(inTarget.write(new RecordOutput().text(id))).toArray();
  }

  /**
   * Returns a copy of this change in which the target keeps only the rows with the given
   * fingerprint.
   */
  IdChange keeping(Fingerprint rows) {
    return new IdChange(id, rows, inSource);
  }

  long missingEvents() {
    return inSource.events().count() - inTarget.events().count();
  }

  /**
   * Returns the ranges of rows to read from the source for one part (events, snapshots or durable
   * state). There is one range for each id whose two fingerprints differ in that part. The range
   * starts after the last row that the target has.
   */
  static List<Range> missingRows(Part part, List<IdChange> changes) {
    return changes.stream()
        .filter(it -> !it.inTarget.of(part).equals(it.inSource.of(part)))
        .map(it -> new Range(it.id, it.inTarget.of(part).last(), it.inSource.of(part)))
        .toList();
  }
}
