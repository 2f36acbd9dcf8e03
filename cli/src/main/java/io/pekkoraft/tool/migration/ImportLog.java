package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.UUID;

/**
 * Records what the earlier runs of a {@link JournalImport} have copied from another journal (the
 * source) into this library's event store (the target), so that a later run copies only the
 * changes. The log is stored on the disk of the node that performs the copy. If the log of an
 * unfinished import is lost, everything is copied again.
 *
 * <p>The log describes one particular target in one particular state, and would be wrong for a
 * target that has since been replaced or written to. To detect this case, an unfinished import
 * stores a random identifier, the <em>mark</em>, both in the log and in the target. A finished
 * import has no mark in the target. Instead, the log records the offset of the last write in each
 * of the target's Raft groups. The log is valid while the mark or these offsets match.
 *
 * <p>The final run finishes in three steps: it records the offsets, removes the mark, and records
 * the offsets again, because the removal is itself a write. If the run is killed between the second
 * and the third step, neither the mark nor the offsets match. The next run still uses the log if
 * the target's current offsets suggest that the removal was the only write since the first step.
 * The offsets cannot prove that no application has written too. That run therefore fails if it
 * would have to change the data of any persistence id.
 *
 * @param store the durable tables that contain the log
 * @param mark the identifier of this import, which the target contains while the import is
 *     unfinished (see {@link RaftStorage#mark})
 * @param source the {@link MigrationSource#identity} of the journal that is being copied
 * @param server the database server from which the current run reads that journal. The server may
 *     change between the runs of an unfinished import; see {@link MigrationSource#server}
 * @param isEndInDoubt true if the previous run appears to have been killed after it removed the
 *     mark, but before it recorded the offsets again
 */
record ImportLog(
    DiskTables store, String mark, String source, String server, boolean isEndInDoubt) {
  static final String USED =
      "The target has data that an application may have written. It must be empty, or hold an"
          + " unused copy that this node has made. Check the data directory and the namespace.";

  private static final String HEADERS = "headers";

  /**
   * Returns the log of the earlier runs into the target if that log is still valid. Otherwise
   * returns a new log, provided that the target is empty or is marked as an unfinished import.
   *
   * @throws IllegalStateException if a new log is needed but the target contains data and is not
   *     marked, or if the log shows that the target contains a copy of a different source
   */
  static ImportLog of(DiskTables store, RaftStorage target, MigrationSource source) {
    var mark = target.mark();
    var header = store.table(HEADERS).get(DiskTables.key(target.name())).map(RecordInput::new);
    if (header.isPresent()) {
      var lastMark = header.get().text();
      var lastSource = header.get().text();
      var lastServer = header.get().text();
      var finishedAt = header.get().list(RecordInput::number);
      var isEndInDoubt = mark.isEmpty() && target.mayHaveOnlyRemovedMarkSince(finishedAt);
      var earlier = new ImportLog(store, lastMark, lastSource, source.server(), isEndInDoubt);
      if (isEndInDoubt
          || mark.map(earlier.mark::equals)
              .orElseGet(() -> finishedAt.equals(target.lastOffsets()))) {
        CopyFailures.require(
            earlier.source.equals(source.identity()),
            "The target holds a copy of "
                + earlier.source
                + ", but the source is "
                + source.identity()
                + ". Check the source, or use empty data directories.");
        CopyFailures.require(
            mark.isPresent() || lastServer.equals(earlier.server),
            "The target holds a finished copy from "
                + lastServer
                + ", but the source is on "
                + earlier.server
                + ". If the source belongs to another tenant, copy it with its own --namespace."
                + " Otherwise use empty data directories.");
        return earlier;
      }
    }
    CopyFailures.require(mark.isPresent() || target.isEmpty(), USED);
    return new ImportLog(
        store, UUID.randomUUID().toString(), source.identity(), source.server(), false);
  }

  /**
   * Returns a {@link Fingerprint} for each persistence id that has been copied. A fingerprint
   * summarizes the id's events, snapshots and durable state by counts and hashes, so that a later
   * run can detect whether they have changed. Invariant: if an id is both in this table and in the
   * target, the target contains a copy of exactly the data that the id's fingerprint summarizes.
   */
  FingerprintTable copied() {
    return new FingerprintTable(store.table(mark));
  }

  /**
   * Makes the log durable, including all changes to the table of copied ids.
   *
   * @param finishedAt the last offset of each of the target's Raft groups if the copy is complete,
   *     and otherwise an empty list
   */
  void save(RaftStorage target, List<Long> finishedAt) {
    var header =
        new RecordOutput()
            .text(mark)
            .text(source)
            .text(server)
            .list(finishedAt, RecordOutput::number);
    store.table(HEADERS).put(DiskTables.key(target.name()), header.toArray());
    store.sync();
  }
}
