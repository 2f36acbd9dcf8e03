package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.PipelineStage;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Bulk-loads sorted pages of keys and values into the databases ({@link NewStore}s) that a restore
 * creates, one for each restored replica of a Raft group.
 *
 * <p>The loader writes the pages of each group into table files (RocksDB's SST files), which the
 * databases ingest as they are. It builds each table file only once, for the group's first replica,
 * and the other replicas receive copies of the file. The work is pipelined: while the caller reads
 * a page, one thread adds the previous page to a table file, and another thread copies the previous
 * table file into the databases.
 *
 * <p>Only one thread may use a loader at a time.
 */
public final class TableLoader implements AutoCloseable {
  /**
   * The default size of a table file before compression, in bytes. The compressed files are then
   * about as large as the files that a compaction produces.
   */
  public static final int TABLE_BYTES = 64 << 20;

  private final Function<String, List<NewStore>> replicasOf;
  private final int tableBytes;
  private final PipelineStage building = new PipelineStage("restore-build");
  private final PipelineStage ingesting = new PipelineStage("restore-ingest");

  /**
   * The table file that is being built for each group, keyed by group name. Several files can be
   * open at once, because a restore into a different set of groups than that of the backup may
   * divide a page of the backup among several groups.
   */
  private final Map<String, OpenTable> open = new TreeMap<>();

  /**
   * Creates a loader.
   *
   * @param replicasOf returns the databases to fill for a group name. The pages of a group without
   *     any database are ignored
   * @param tableBytes the uncompressed size, in bytes, at which a table file is complete and is
   *     ingested
   */
  public TableLoader(Function<String, List<NewStore>> replicasOf, int tableBytes) {
    this.replicasOf = replicasOf;
    this.tableBytes = tableBytes;
  }

  /**
   * Adds a page of keys and values to a group.
   *
   * @param puts the keys and values in ascending key order. The keys must be greater than all keys
   *     that have been added to the group since the last call to {@link #finish}
   */
  public void add(String group, Mutations puts) {
    if (replicasOf.apply(group).isEmpty()) {
      return;
    }
    building.start(() -> {
      var table = open.computeIfAbsent(group, OpenTable::new);
      table.add(puts);
      if (table.bytes >= tableBytes) {
        ingesting.start(open.remove(group)::ingest);
      }
    });
  }

  /**
   * Blocks until all pages added so far are durable in all replicas. Throws an exception if any
   * page could not be loaded.
   */
  public void finish() {
    building.await();
    open.values().forEach(table -> ingesting.start(table::ingest));
    open.clear();
    ingesting.await();
  }

  /**
   * Stops the loader's threads. Unfinished table files are deleted when their {@link NewStore} is
   * closed.
   */
  @Override
  public void close() {
    building.close();
    ingesting.close();
  }

  private final class OpenTable {
    private final List<NewStore> replicas;
    private final StorageEngine.Table table;
    private long bytes;

    OpenTable(String group) {
      this.replicas = replicasOf.apply(group);
      this.table = replicas.get(0).engine().newTable();
    }

    void add(Mutations puts) {
      bytes += puts.size();
      table.add(put -> puts.forEach(put::accept, deleted -> {}));
    }

    void ingest() {
      replicas.stream().skip(1).forEach(store -> table.copyTo(store.engine()));
      table.ingest();
    }
  }
}
