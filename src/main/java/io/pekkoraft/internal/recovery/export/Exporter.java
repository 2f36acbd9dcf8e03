package io.pekkoraft.internal.recovery.export;

import io.pekkoraft.internal.recovery.export.ExportLine.Selection;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.GroupContent;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;

/** Turns restored event groups into the {@link ExportLine}s of an export. The methods block. */
public final class Exporter {
  private Exporter() {}

  /**
   * @param time the instant of the data
   * @param next see {@link ExportOffset}
   * @param groups all event groups, in the order of their numbers
   * @param progress gets the share of the entities that is done, from 0 to 1, and may throw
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
   * Decodes every entity and projection of one group, as a full export does, and discards them.
   *
   * @throws RuntimeException if a record is malformed, or refers to one that is missing
   */
  public static void readAll(ReadHandle group, DoubleConsumer progress) {
    var all = new Selection(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    write(all, Instant.EPOCH, 0, List.of(group), line -> {}, progress);
  }
}
