package io.pekkoraft.internal.recovery.export;

import io.pekkoraft.internal.recovery.export.ExportLine.Selection;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.GroupContent;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;

/**
 * Converts the data of the event groups (the Raft groups that store the event store's entities)
 * into the {@link ExportLine}s of an export. The export reads a local copy of the groups' databases
 * rather than the running cluster. The methods block.
 */
public final class Exporter {
  private Exporter() {}

  /**
   * Passes each line of an export to {@code out}, from the header to the end line.
   *
   * @param time the instant as of which the groups contain the data
   * @param next the offset from which the next incremental export continues; see {@link
   *     ExportOffset}
   * @param groups the read handles of all event groups, in the order of the group numbers
   * @param progress is called with the estimated fraction of the entities that has been exported,
   *     from 0 to 1. It may throw to cancel the export
   */
  public static void write(
      Selection selection,
      Instant time,
      long next,
      List<ReadHandle> groups,
      Consumer<ExportLine> out,
      DoubleConsumer progress) {
    new ExportLines(selection, next, out)
        .write(time, () -> groups.stream().map(GroupContent::new), progress);
  }

  /**
   * Checks that the data of one group is readable, by decoding every entity and projection as a
   * full export does and discarding the lines.
   *
   * @throws RuntimeException if a record is malformed or refers to a missing record
   */
  public static void readAll(ReadHandle group, DoubleConsumer progress) {
    var all = new Selection(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    write(all, Instant.EPOCH, 0, List.of(group), line -> {}, progress);
  }
}
