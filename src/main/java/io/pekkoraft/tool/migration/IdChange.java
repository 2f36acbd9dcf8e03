package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.SourceIndex.Range;
import java.util.List;

/**
 * How one persistence id differs between the target and the source. A side that lacks the id has
 * {@link Fingerprint#NONE}.
 *
 * @param inTarget the rows that the target has, or, once an {@link ImportPlan} is complete, keeps
 * @param inSource the rows that the scan of the source has found
 */
record IdChange(String id, Fingerprint inTarget, Fingerprint inSource) {
  static IdChange decode(DiskTables.Entry entry) {
    var in = new RecordInput(entry.value());
    return new IdChange(in.text(), Fingerprint.read(in), Fingerprint.read(in));
  }

  byte[] encode() {
    return inSource.write(inTarget.write(new RecordOutput().text(id))).toArray();
  }

  /** The change that remains if the target keeps only these rows. */
  IdChange keeping(Fingerprint rows) {
    return new IdChange(id, rows, inSource);
  }

  long missingEvents() {
    return inSource.events().count() - inTarget.events().count();
  }

  /** For each id that differs in a part, the rows after the last one that the target has. */
  static List<Range> missingRows(Part part, List<IdChange> changes) {
    return changes.stream()
        .filter(it -> !it.inTarget.of(part).equals(it.inSource.of(part)))
        .map(it -> new Range(it.id, it.inTarget.of(part).last(), it.inSource.of(part)))
        .toList();
  }
}
