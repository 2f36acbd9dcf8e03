package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.UUID;

/**
 * What the earlier runs of an import have copied, on the disk of the copying node. Without it,
 * everything is copied again.
 *
 * <p>The log describes one target in one state, and would be wrong for a store that was replaced or
 * written since. So an unfinished import puts a random mark into both, and a finished one records
 * the last offsets of the store. The log counts only while one of them matches.
 *
 * @param mark is in the event store while the import is unfinished: see {@link RaftStorage#mark}
 * @param source see {@link MigrationSource#identity}
 * @param isEndInDoubt whether the last run seems to have been killed right after it removed the
 *     mark. That write might also be an application's, so the next run must not change any id
 */
record ImportLog(
    DiskTables store, String mark, String source, String server, boolean isEndInDoubt) {
  static final String USED =
      "The target has data that an application may have written. It must be empty, or hold an"
          + " unused copy that this node has made. Check the data directory and the namespace.";

  private static final String HEADERS = "headers";

  /**
   * Returns the log of the earlier runs into a target, or a new one.
   *
   * @throws IllegalStateException if the target has other data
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
                + ". Give another tenant its own --namespace, or use empty data directories.");
        return earlier;
      }
    }
    CopyFailures.require(mark.isPresent() || target.isEmpty(), USED);
    return new ImportLog(
        store, UUID.randomUUID().toString(), source.identity(), source.server(), false);
  }

  /** Invariant: if an id is in the event store, it has exactly the rows of its fingerprint. */
  FingerprintTable copied() {
    return new FingerprintTable(store.table(mark));
  }

  /**
   * Makes the log durable, with all changes of its tables.
   *
   * @param finishedAt the last offsets of the groups if all is copied; otherwise empty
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
