package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.PipelineStage;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Fills the replicas in {@link NewStore}s with sorted pages. It builds each table once, and the
 * other replicas of the group get copies of the file. While the caller reads a page, one thread
 * adds the previous page to a table, and another copies the previous table. For one caller at a
 * time.
 */
public final class TableLoader implements AutoCloseable {
  /** Before compression. The files are then about as large as those of a compaction. */
  public static final int TABLE_BYTES = 64 << 20;

  private final Function<String, List<NewStore>> replicasOf;
  private final int tableBytes;
  private final PipelineStage building = new PipelineStage("restore-build");
  private final PipelineStage ingesting = new PipelineStage("restore-ingest");

  /** By group. A restore into other groups divides each page among several. */
  private final Map<String, OpenTable> open = new TreeMap<>();

  /**
   * @param replicasOf by the name of their group; the pages of a group without one are ignored
   */
  public TableLoader(Function<String, List<NewStore>> replicasOf, int tableBytes) {
    this.replicasOf = replicasOf;
    this.tableBytes = tableBytes;
  }

  /**
   * Adds a page.
   *
   * @param puts follow all keys that the group has got since the last {@link #finish}
   */
  public void add(String group, Mutations puts) {
    if (replicasOf.apply(group).isEmpty()) {
      return;
    }
    building.start(
        () -> {
          var table = open.computeIfAbsent(group, OpenTable::new);
          table.add(puts);
          if (table.bytes >= tableBytes) {
            ingesting.start(open.remove(group)::ingest);
          }
        });
  }

  /** Blocks until all pages so far are durable in all replicas, and throws if any has failed. */
  public void finish() {
    building.await();
    open.values().forEach(table -> ingesting.start(table::ingest));
    open.clear();
    ingesting.await();
  }

  /** The stores delete the unfinished tables when they close. */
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
